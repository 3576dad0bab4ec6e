using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.L1.Client;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Watching;

namespace Cloud.Replica.Snapshots;

/// <summary>Writes the state at the newest proven checkpoint to a store, and deletes needless older ones.</summary>
/// <remarks>It reads state, blocks and L1's events, so a store has no keys and no slashing protection.</remarks>
/// <param name="store">The store.</param>
/// <param name="deployment">The rollup.</param>
/// <param name="client">L1.</param>
/// <param name="time">The clock.</param>
public sealed class SnapshotWriter(
    SnapshotStore store, RollupDeployment deployment, IL1Client client, TimeProvider time)
{
    internal const int UsualPartLength = 8 << 20;

    // A reader that began with the older one can finish while the newer one is written.
    private const int Kept = 2;

    /// <summary>About how long a part is, in bytes. One part at a time is in memory.</summary>
    public int PartLength { get; init; } = UsualPartLength;

    /// <summary>Told when the node lacks L1's older events, so that the store gets the snapshot without them.</summary>
    public Action<string>? Warned { get; init; }

    /// <summary>Takes a snapshot of a data folder, whose node may be running in another process.</summary>
    /// <param name="dataFolder">The data folder.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>The snapshot; null where the folder has no checkpoint with a final proof yet.</returns>
    /// <exception cref="SnapshotException">It was not written.</exception>
    public async Task<SnapshotManifest?> CreateAsync(string dataFolder, CancellationToken cancellationToken = default)
    {
        string replica = Path.Combine(dataFolder, ReplicaFolder.Name);
        try
        {
            using WorldState world =
                WorldState.Open(ReplicaFolder.StateOf(replica), new WorldStateOptions { IsReadOnly = true });
            using BlockStore blocks = BlockStore.OpenReadOnly(ReplicaFolder.BlocksOf(replica));
            string events = Path.Combine(dataFolder, StoredWatcher.FolderName);
            using StoredWatcher? watcher = Directory.Exists(events)
                ? StoredWatcher.OpenReadOnly(events, client, RebuiltRollup.WatcherOptionsOf(deployment))
                : null;
            return await CreateAsync(world, blocks, watcher, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            throw SnapshotException.From(failure);
        }
    }

    /// <summary>Takes a snapshot of a node in this process, which goes on meanwhile.</summary>
    /// <param name="storage">The node's storage.</param>
    /// <param name="watcher">The node's watcher.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>The snapshot; null where the node has no checkpoint with a final proof yet.</returns>
    /// <exception cref="SnapshotException">It was not written.</exception>
    public Task<SnapshotManifest?> CreateAsync(
        DiskChainStorage storage, StoredWatcher watcher, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(storage);
        return CreateAsync(storage.World, storage.Blocks, watcher, cancellationToken);
    }

    private static SnapshotException Pruned(ulong block, Exception? cause = null) => new(
        $"The node has pruned block {block} or its state, which ends the newest proven checkpoint.",
        "Let the node run until the next proof is final, and try again.",
        cause);

    private async Task<SnapshotManifest?> CreateAsync(
        WorldState world, BlockStore blocks, StoredWatcher? watcher, CancellationToken token)
    {
        ImmutableArray<SnapshotManifest> older = await store.ListAsync(token).ConfigureAwait(false);
        await foreach (ProvenCheckpoints.Proven proven in
            new ProvenCheckpoints(client, deployment).ListAsync(watcher, token).ConfigureAwait(false))
        {
            if (proven.LastBlock <= world.Flattened.BlockNumber)
            {
                return await WriteAsync(proven, world, blocks, watcher, older, token).ConfigureAwait(false);
            }
        }

        return null;
    }

    private async Task<SnapshotManifest> WriteAsync(
        ProvenCheckpoints.Proven proven,
        WorldState world,
        BlockStore blocks,
        StoredWatcher? watcher,
        ImmutableArray<SnapshotManifest> older,
        CancellationToken token)
    {
        (ulong checkpoint, ulong number) = (proven.Posted.Number, proven.LastBlock);
        SnapshotBlocks first = SnapshotBlocks.Read(blocks, number) ?? throw Pruned(number);
        if (first.Block.Hash != proven.Header.BlockHash)
        {
            throw new SnapshotException(
                $"Block {number} of this node is not the one that L1 has proven.",
                "Start the node: it rebuilds its chain from L1.");
        }

        // The same checkpoint gives the same parts, so writing it again mends a damaged copy.
        List<string> parts = [];
        bool isListed = older.Any(other => other.Checkpoint == checkpoint);
        try
        {
            foreach (byte[] part in world.Export(number, PartLength).Prepend(first.Encode()))
            {
                parts.Add(await store.WritePartAsync(checkpoint, parts.Count, part, token).ConfigureAwait(false));
            }

            // Before the index, so that a failure is retried with the snapshot.
            if (watcher is null || !await store.Log.AppendAsync(watcher, proven.Posted, token).ConfigureAwait(false))
            {
                Warned?.Invoke(
                    "The node's folder watcher lacks older events of L1, so the store does not get them. Create a "
                    + "snapshot again once the node has restored its history.");
            }

            SnapshotManifest manifest = new(
                deployment.Genesis.Rollup.ToString(),
                checkpoint,
                number,
                proven.Posted.Block.Number,
                proven.ProvenIn,
                time.GetUtcNow(),
                [.. parts])
            {
                Header = Hex.Encode(proven.Header.Encode()),
            };
            SnapshotManifest[] all = [manifest, .. older.Where(other => other.Checkpoint != checkpoint)];
            List<SnapshotManifest> fallbacks = deployment.Contract.HasVetoes && all.Length > Kept
                ? await new ProvenCheckpoints(client, deployment).FindFallbacksAsync(all, token).ConfigureAwait(false)
                : [];
            SnapshotManifest[] kept = [.. all.Take(Kept).Union(fallbacks)];
            isListed = true;
            await store.WriteIndexAsync([.. kept], token).ConfigureAwait(false);
            foreach (SnapshotManifest old in all.Except(kept))
            {
                await store.DeletePartsAsync(old.Checkpoint, old.Parts.Length).ConfigureAwait(false);
            }

            return manifest;
        }
        catch (StateUnavailableException pruned)
        {
            throw Pruned(number, pruned);
        }
        catch (IOException failure)
        {
            throw SnapshotException.From(failure);
        }
        finally
        {
            await store.DeletePartsAsync(checkpoint, isListed ? 0 : parts.Count).ConfigureAwait(false);
        }
    }
}
