using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Deployment;

/// <summary>
/// An operator rehearses on a testnet with the keys, nonces and chain id of the L2 that mainnet gets.
/// </summary>
[Trait("Category", "EndToEnd")]
public sealed class RehearsalTests
{
    private const ulong Testnet = 11_155_111;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(2, true, Traits = ["Contract", "2"])]
    [InlineData(3, false, Traits = ["Contract", "3"])]
    public async Task A_signature_from_another_L1_is_evidence_only_in_version_2(int version, bool isEvidence)
    {
        await using Anvil mainnet = await Anvil.StartAsync();
        TestRollup rollup = await TestRollup.StartAsync(mainnet, committee: 1, version: version);
        Address rehearsed = await RehearseAsync(rollup);

        byte[] key = rollup.ValidatorKeys[0];
        Duty duty = Duty.Flashblock(1, 0, 0);
        Bytes evidence = RollupCalls.SlashEquivocation(
            EquivocationPosition.Of(duty), Sign(rollup.Address, 1), Sign(rehearsed, 2));
        Assert.Equal(isEvidence, (await mainnet.SendAsync(rollup.Address, evidence)).Succeeded);

        EquivocatingMessage Sign(Address contract, byte payload)
        {
            Statement statement = new(duty, Keccak256.Hash([payload]));
            Hash256 digest = new SigningDomains(new SigningContext(TestRollup.L2ChainId, contract)).Digest(statement);
            return new(Keccak256.Hash([payload]), CompactSignature.From(Secp256k1.Sign(key, digest)));
        }
    }

    /// <summary>The rollup's address after the same payer has made the same deployment on the testnet.</summary>
    private static async Task<Address> RehearseAsync(TestRollup rollup)
    {
        await using AnvilProcess testnet = await AnvilProcess.StartAsync(["--chain-id", $"{Testnet}"], Cancel);
        L1Sender payer = new(
            testnet.Client, LocalL1.Rich, Testnet, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(2),
            TimeProvider.System);
        RollupDeployer deployer = new(payer);
        Assert.Equal(
            rollup.Parameters.Verifier, Created(await deployer.DeployVerifierAsync([payer.Address], 1, Cancel)));
        return Created(await (rollup.Version == 2
            ? payer.SendAsync(new L1Request(null, ReleasedContracts.CreationData(2, rollup.Parameters)), Cancel)
            : deployer.DeployAsync(rollup.Parameters, Cancel)));

        static Address Created(SenderOutcome outcome) =>
            Assert.IsType<SenderOutcome.Mined>(outcome).Receipt.ContractAddress!.Value;
    }
}
