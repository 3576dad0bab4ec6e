using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Tests.Support;

/// <summary>New code for a test rollup: by default this release's, with other fixed parameters.</summary>
internal static class Upgrades
{
    public static Task<Address> DeployCoreAsync(
        TestRollup rollup, RollupParameters parameters, int version = TestRollup.Newest) =>
        DeployAsync(rollup, parameters, RollupPart.ValidatorModule, RollupPart.Core, version);

    public static Task<Address> DeployPortalAsync(TestRollup rollup, RollupParameters parameters) =>
        DeployAsync(rollup, parameters, RollupPart.PortalCode, RollupPart.PortalCode, TestRollup.Newest);

    private static async Task<Address> DeployAsync(
        TestRollup rollup, RollupParameters parameters, RollupPart first, RollupPart last, int version)
    {
        RollupContracts contracts = rollup.Contracts with { Version = (ulong)version };
        foreach (RollupPart part in RollupContracts.Order.Where(part => part >= first && part <= last))
        {
            (Address? to, Bytes data) = contracts.Creation(part, parameters);
            L1Receipt receipt = await rollup.Anvil.SendAsync(to, data);
            Assert.True(receipt.Succeeded, $"{part} was not deployed");
            contracts = contracts.With(part, receipt);
        }

        return contracts.Addresses[last];
    }
}
