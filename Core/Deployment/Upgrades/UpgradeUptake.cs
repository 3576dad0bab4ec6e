using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Storage;

namespace Cloud.Deployment.Upgrades;

/// <summary>Finds that governance has changed the two values of a deployment that a process starts with.</summary>
internal static class UpgradeUptake
{
    /// <summary>An endpoint whose newest block is older is still syncing, and may show the former code.</summary>
    private static readonly TimeSpan OldestHead = TimeSpan.FromMinutes(10);

    /// <summary>Reads the contract's version and proof window.</summary>
    /// <param name="client">L1.</param>
    /// <param name="known">What the process has.</param>
    /// <param name="time">The clock.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>The deployment with L1's values; null where it has them, or L1's are not settled or known.</returns>
    internal static async Task<RollupDeployment?> FindAsync(
        IL1Client client, RollupDeployment known, TimeProvider time, CancellationToken token)
    {
        L1Block head = await client.GetHeadAsync(token).ConfigureAwait(false);
        if (time.GetUtcNow() - GovernanceText.Instant(head.Timestamp) > OldestHead)
        {
            throw new L1Exception(new L1Failure.Unavailable("L1 is behind."));
        }

        PinnedViews views = At(head.Number);
        (ulong Version, uint Window) newest = await ReadAsync(views).ConfigureAwait(false);
        if (newest == (known.Version, known.ProofWindow)
            || FindFault(known, ContractVersions.Of(newest.Version), newest.Window) is not null)
        {
            return null;
        }

        // The change must be settled, because a node never takes one back.
        views = At(head.Number - Math.Min(head.Number, L1Depth.Settled));
        return await ReadAsync(views).ConfigureAwait(false) == newest
            ? known with { Version = newest.Version, ProofWindow = newest.Window }
            : null;

        PinnedViews At(ulong block) => new(client, known.Genesis.Rollup, BlockTag.Of(block), token);
    }

    /// <summary>Why a process does not take up the version and window that L1 shows; null for no reason.</summary>
    /// <remarks>Both only grow. With a false, shorter window the node would give up locks that L1 takes.</remarks>
    internal static string? FindFault(RollupDeployment known, IRollupContract contract, uint window) =>
        contract is not { IsGoverned: true, Version: <= RollupCalls.Version }
            ? $"this release does not know the contracts' version {contract.Version}: upgrade Preconf Cloud"
        : contract.Version < known.Version || window < known.ProofWindow
            ? $"L1 shows version {contract.Version} and a proof window of {window} epochs, but the node has version "
                + $"{known.Version} and {known.ProofWindow}: check the L1 endpoint, and if it is right, put its "
                + "values into rollup.json and restart"
        : null;

    /// <summary>Stores the new values. A folder that cannot take them is no reason to stop: L1 has them.</summary>
    /// <returns>What has changed, in sentences.</returns>
    internal static string Keep(RollupDeployment upgraded, string folder)
    {
        string news = $"the rollup's contracts are now of version {upgraded.Version}, with a proof window of "
            + $"{upgraded.ProofWindow} epochs";
        try
        {
            upgraded.SaveWithoutGenesis(folder);
            return news;
        }
        catch (StorageException unwritable)
        {
            return $"{news}; {unwritable.File} keeps the former values ({unwritable.Rule})";
        }
    }

    private static async Task<(ulong, uint)> ReadAsync(PinnedViews views) => (
        await views.ReadAsync(RollupAbi.Version).ConfigureAwait(false),
        (uint)await views.ReadAsync(RollupAbi.ProofWindow).ConfigureAwait(false));
}
