using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;

namespace Cloud.Settlement.Joining;

/// <summary>Makes a rollup's files from what its contract has recorded.</summary>
internal static class PublishedRollup
{
    /// <summary>Reads the deployment; null where L1 does not have the genesis file.</summary>
    /// <exception cref="IOException">L1 does not answer, or the address is no rollup's.</exception>
    internal static async Task<RollupDeployment?> ReadAsync(IL1Client l1, Address rollup, CancellationToken token)
    {
        DeployedRollup deployed = await DeployedRollup.ReadAsync(l1, rollup, token).ConfigureAwait(false);
        if (deployed.GenesisRecord is not { } record
            || await record.FetchAsync(l1, token).ConfigureAwait(false) is not { } genesis)
        {
            return null;
        }

        // Otherwise a deployer could send its users to another rollup's contract.
        if (genesis.Rollup != rollup)
        {
            throw new IOException($"The genesis file of {rollup} names the rollup {genesis.Rollup}.");
        }

        L1Block created = await l1.GetBlockAsync(BlockTag.Of(record.CreatedIn), token).ConfigureAwait(false)
            ?? throw new IOException($"L1 lacks block {record.CreatedIn}. Add an endpoint with full history to --l1.");
        GovernanceState? governance =
            await new GovernanceReader(l1, rollup).ReadAsync(token).ConfigureAwait(false);
        return new RollupDeployment(
            await l1.GetChainIdAsync(token).ConfigureAwait(false),
            created.Number,
            created.Hash,
            deployed.Verifier,
            Prover: default,
            deployed.Clock.ProofWindow,
            GenesisWorld.RootOf(genesis),
            genesis)
        {
            Version = deployed.Version,
            Portal = await WithdrawalGuide.FindPortalAsync(l1, rollup, token).ConfigureAwait(false),
            Governor = governance?.Calls.Governor,
            IsAdopted = true,
        };
    }
}
