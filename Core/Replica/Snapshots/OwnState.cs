using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Replica.Chains;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Replica.Snapshots;

/// <summary>Creates a node's missing folders from the history in those that it has, or has set aside.</summary>
/// <remarks>
/// After a prune or a revocation all nodes rebuild at once, and from block 0 that could outlast the close delay. The
/// oldest state is taken, so that the node can go back to it again, and its prover can check the later proofs. The
/// folders are trusted no more than a snapshot.
/// </remarks>
/// <param name="dataFolder">The data folder, in which no state is open.</param>
/// <param name="watcher">The node's watcher, which need not be polled.</param>
/// <param name="skipped">Told why a folder is of no use.</param>
internal sealed class OwnState(string dataFolder, StoredWatcher watcher, Action<string> skipped)
{
    private const int PartLength = 8 << 20;

    private readonly StartFolders _folders = StartFolders.OfNode(dataFolder);

    /// <summary>For a replica that keeps all old states: the checkpoint to go back to. Null for others.</summary>
    internal ulong? ArchiveUpTo { get; init; }

    private bool IsArchive => ArchiveUpTo is not null;

    /// <summary>Does it, unless the chain is so short that the history still begins with block 0.</summary>
    /// <param name="setAside">Former folders of the replica, newest first.</param>
    /// <param name="token">Ends the work.</param>
    /// <returns>The number of the checkpoint that the new folders begin with; null if none were created.</returns>
    /// <exception cref="StorageException">The new folders cannot be written.</exception>
    internal async Task<ulong?> TryInstallAsync(IEnumerable<string> setAside, CancellationToken token)
    {
        foreach (string replica in setAside.Prepend(_folders.Replica!))
        {
            // The follower has no blocks, and its state may have survived what has damaged the replica's.
            foreach (string state in (string[])[ReplicaFolder.StateOf(replica), _folders.Follower])
            {
                try
                {
                    if (await TryInstallAsync(state, ReplicaFolder.BlocksOf(replica), token).ConfigureAwait(false)
                        is { } start)
                    {
                        return start.Posted.Number;
                    }
                }
                catch (Exception failure) when (failure is InvalidDataException or StateCorruptException
                    or StorageException { Fault: StorageFault.CorruptFile or StorageFault.VersionMismatch })
                {
                    string cause = failure is StorageException damage ? $"{damage.File}: {damage.Rule}"
                        : (failure as StateCorruptException)?.Rule ?? $"{failure.Message}.";
                    skipped($"The state in {state} cannot be used. {cause}");
                }
            }
        }

        return null;
    }

    private async Task<StartPoint?> TryInstallAsync(string state, string blocks, CancellationToken token)
    {
        if (!LmdbEnvironment.Exists(state) || !LmdbEnvironment.Exists(blocks))
        {
            return null;
        }

        LmdbEnvironment.CheckPages(state, StorageRemedy.Rebuild, long.MaxValue);
        using WorldState world = WorldState.Open(state, new WorldStateOptions { IsReadOnly = true });
        if (world.OldestBlock == 0 && !IsArchive)
        {
            return null;
        }

        LmdbEnvironment.CheckPages(blocks, StorageRemedy.Rebuild, long.MaxValue);
        using BlockStore store = BlockStore.OpenReadOnly(blocks);
        IEnumerable<StartPoint> kept = StartPoint.DownFrom(watcher, ArchiveUpTo ?? StartPoint.FindLastFinal(watcher))
            .SkipWhile(one => one.LastBlock > world.Flattened.BlockNumber)
            .TakeWhile(one => one.LastBlock >= world.OldestBlock);
        foreach (StartPoint start in IsArchive ? kept : kept.Reverse())
        {
            if (SnapshotBlocks.Read(store, start.LastBlock) is { } last && last.Block.Hash == start.Header.BlockHash)
            {
                IAsyncEnumerable<byte[]> parts = world.Export(start.LastBlock, PartLength).ToAsyncEnumerable()
                    .Select(part => token.IsCancellationRequested ? throw new OperationCanceledException(token) : part);
                StartFolders folders = _folders with { Archive = IsArchive ? state : null };
                await folders.CreateAsync(start.Posted, start.Header, last, parts).ConfigureAwait(false);
                return start;
            }
        }

        skipped($"The state in {state} has no checkpoint with a final proof in its history.");
        return null;
    }
}
