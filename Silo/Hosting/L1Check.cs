using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Blocks;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;

namespace Cloud.Silo.Hosting;

/// <summary>Asks an L1 whether it can carry a rollup of this process, and says what to do where it cannot.</summary>
/// <param name="client">L1.</param>
internal sealed class L1Check(IL1Client client)
{
    internal Task<ulong> ChainIdAsync(CancellationToken cancellationToken) => AskAsync(
        client.GetChainIdAsync(cancellationToken),
        "L1 does not answer",
        "Start the L1 node, or correct --l1; without --l1 a local L1 is started.");

    internal async Task<DateTimeOffset> HeadTimeAsync(CancellationToken cancellationToken)
    {
        L1Block head = await AskAsync(
            client.GetHeadAsync(cancellationToken),
            "L1 gives no newest block",
            "Wait until the L1 node is in sync, then start again.").ConfigureAwait(false);
        return DateTimeOffset.FromUnixTimeSeconds((long)head.Timestamp);
    }

    /// <summary>The time of L1's newest block; null if L1 does not give one.</summary>
    internal async Task<DateTimeOffset?> FindHeadTimeAsync(CancellationToken cancellationToken) =>
        await client.GetHeadAsync(cancellationToken).OrDefaultAsync().ConfigureAwait(false) is { } head
            ? DateTimeOffset.FromUnixTimeSeconds((long)head.Timestamp)
            : null;

    /// <summary>The deadline of forced inclusion, in slots. Only a rollup with a portal has one.</summary>
    internal async Task<ulong> ForcedAfterAsync(Address rollup)
    {
        const string What = "L1 does not give the rollup's deadline of forced inclusion";
        const string Remedy = "Check the L1 node, then start again.";
        Task<ulong?> read = client.ViewAsync(rollup, RollupAbi.ForcedAfter, CancellationToken.None);
        return await AskAsync(read, What, Remedy).ConfigureAwait(false)
            ?? throw new RollupStartException($"{What}: the call reverts", Remedy);
    }

    /// <summary>Whether the node can start from a snapshot, which needs no L1 block as old as the deployment.</summary>
    internal bool HasSnapshots { get; init; }

    /// <summary>Finds an outage through which a node can start: it runs ahead of L1 from what it has stored.</summary>
    /// <returns>The cause; null if L1 answers, or if the start needs it.</returns>
    internal async Task<string?> FindBearableOutageAsync(
        RollupDeployment? deployment, string dataFolder, CancellationToken cancellationToken) =>
        deployment?.Genesis.Backlog is not null
        && Directory.Exists(Path.Combine(dataFolder, StoredWatcher.FolderName))
        && Directory.Exists(Path.Combine(dataFolder, ReplicaFolder.Name))
        && await client.GetChainIdAsync(cancellationToken).FailureAsync().ConfigureAwait(false) is { } failure
        && failure is { IsTransient: true } or L1Failure.Refused { Code: >= 500 and < 600 }
            ? failure.Message
            : null;

    /// <summary>Whether it is the L1 of a data folder's rollup.</summary>
    internal async Task HasAsync(RollupDeployment deployment, string dataFolder, Uri address, CancellationToken cancellationToken)
    {
        ulong chainId = await ChainIdAsync(cancellationToken).ConfigureAwait(false);
        if (chainId != deployment.L1ChainId)
        {
            throw new RollupStartException(
                $"The data folder {dataFolder} holds a rollup on L1 chain {deployment.L1ChainId}, but {address} is chain {chainId}.",
                $"Give the L1 endpoint of chain {deployment.L1ChainId}, or another data folder for a new rollup.");
        }

        // Not by block 0: anvil makes another one each time it starts.
        Task<L1Block?> first = client.GetBlockAsync(BlockTag.Of(deployment.DeploymentBlock), cancellationToken);
        L1Block? block = await first.OrDefaultAsync().ConfigureAwait(false);
        bool startsLater = HasSnapshots
            || Directory.Exists(Path.Combine(dataFolder, StoredWatcher.FolderName))
            || Directory.Exists(Path.Combine(dataFolder, ReplicaFolder.Name));
        if (block is null && startsLater
            && await HasContractAsync(deployment, cancellationToken).ConfigureAwait(false))
        {
            // L1 has expired the block. The watcher checks that L1's chain continues the stored one.
            return;
        }

        _ = await AskAsync(first, "L1 does not answer", "Check the L1 node, then start again.").ConfigureAwait(false);
        if (block?.Hash != deployment.DeploymentHash)
        {
            throw new RollupStartException(
                $"The rollup contract {deployment.Genesis.Rollup} of the data folder {dataFolder} is not on this L1, which has the same chain id but is another chain or was reset.",
                "Give the L1 endpoint that the folder was made with, or another data folder for a new rollup.");
        }
    }

    private static async Task<T> AskAsync<T>(Task<T> request, string what, string remedy)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            throw new RollupStartException($"{what}: {exception.Message}", remedy);
        }
    }

    private async Task<bool> HasContractAsync(RollupDeployment deployment, CancellationToken cancellationToken) =>
        await DeployedRollup.ReadAsync(client, deployment.Genesis.Rollup, cancellationToken).OrDefaultAsync()
            .ConfigureAwait(false) is { } deployed
        && deployed.Clock.GenesisTime == (ulong)deployment.Genesis.Timing.Genesis.ToUnixTimeSeconds();

    /// <summary>An endpoint of another chain would be found out only when it is needed. One that does not answer now may do so then.</summary>
    internal async Task AgreesWithAsync(IEnumerable<Uri> fallbacks, CancellationToken cancellationToken)
    {
        foreach (Uri fallback in fallbacks)
        {
            using FailoverJsonRpc alone = FailoverJsonRpc.Connect([fallback], TimeProvider.System, new L1Options { Attempts = 2 });
            if (await new L1Client(alone).GetChainIdAsync(cancellationToken).OrNullAsync()
                .ConfigureAwait(false) is { } other
                && await ChainIdAsync(cancellationToken).ConfigureAwait(false) is var first && other != first)
            {
                throw new RollupStartException($"The L1 endpoints are on different chains: {alone.Endpoint} is on chain {other}, and the first one on chain {first}.", "Name endpoints of one chain with --l1 or PRECONF_L1.");
            }
        }
    }

    /// <summary>Looks at L1's beacon node. One that does not work now may do so when blobs are needed; one of another network never will.</summary>
    /// <returns>What does not work yet; null for nothing.</returns>
    internal async Task<string?> FindFaultAsync(BeaconOptions beacon, CancellationToken cancellationToken)
    {
        using BeaconBlobSource source = new(beacon, TimeProvider.System);
        BeaconFault? fault = await source.FindFaultAsync(await ChainIdAsync(cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
        return fault is { IsLasting: true } ? throw new RollupStartException(fault.Message, "Correct --l1-beacon or --l1, and start again.") : fault?.Message;
    }

    /// <summary>Whether L1 makes blocks, by this machine's clock.</summary>
    internal async Task KeepsTimeAsync(TimeProvider clock, CancellationToken cancellationToken)
    {
        _ = await ChainIdAsync(cancellationToken).ConfigureAwait(false);
        TimeSpan ahead = clock.GetUtcNow() - await HeadTimeAsync(cancellationToken).ConfigureAwait(false);
        if (ahead > SteadyClock.MaxHeadAge || ahead < -SteadyClock.Tolerance)
        {
            throw new RollupStartException(
                ahead > TimeSpan.Zero
                    ? $"L1's newest block is {ahead.TotalSeconds:F0} s old by this machine's clock: the clock is ahead, or L1 makes no blocks."
                    : $"L1's newest block is {-ahead.TotalSeconds:F0} s in the future by this machine's clock: the clock is behind.",
                "Synchronise the clock (NTP), and check that L1 makes blocks.");
        }
    }
}
