using System.Runtime.CompilerServices;
using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Rocks;

namespace Cloud.Replica.Snapshots;

/// <summary>Creates a node's replica from the history in one that it has set aside.</summary>
/// <remarks>
/// After a prune or a revocation all nodes rebuild at once, and from block 0 that could outlast the close delay. The
/// oldest state is taken, so that the node can go back to it again, and its prover can check the later proofs. The
/// folders are trusted no more than a snapshot.
/// </remarks>
/// <param name="dataFolder">The data folder, in which no state is open.</param>
/// <param name="watcher">The node's watcher, which need not be polled; null if it is lost.</param>
/// <param name="l1">Asked for the checkpoints if the watcher has none that fits.</param>
/// <param name="skipped">Told why a folder is of no use.</param>
internal sealed class OwnState(string dataFolder, StoredWatcher? watcher, ProvenCheckpoints l1, Action<string> skipped)
{
    /// <summary>For an archive: gives the checkpoint to go back to from a proven one. Null for others.</summary>
    internal Func<ulong, Task<ulong>>? ArchiveUpTo { get; init; }

    /// <summary>Set if L1 was asked, and has not given all checkpoints. A later start may then find a state.</summary>
    internal SnapshotException? Unanswered { get; private set; }

    private bool IsArchive => ArchiveUpTo is not null;

    /// <summary>Does it, unless the chain is so short that the history still begins with block 0.</summary>
    /// <param name="setAside">Former folders of the replica, newest first.</param>
    /// <param name="token">Ends the work.</param>
    /// <returns>The number of the checkpoint that the new folder begins with; null if none was created.</returns>
    /// <exception cref="StorageException">The new folder cannot be written.</exception>
    internal async Task<ulong?> TryInstallAsync(IEnumerable<string> setAside, CancellationToken token)
    {
        foreach (string replica in setAside)
        {
            string state = ReplicaFolder.StateOf(replica);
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

        return null;
    }

    private async Task<StartPoint?> TryInstallAsync(string state, string blocks, CancellationToken token)
    {
        if (!RocksStore.Exists(state) || !LmdbEnvironment.Exists(blocks))
        {
            return null;
        }

        using WorldState world = WorldState.Open(state, new WorldStateOptions { IsReadOnly = true });
        if (IsArchive)
        {
            // The state root covers one block's records, and the copy would keep the damage of all others.
            _ = world.CheckRecords();
        }

        if (world.OldestBlock == 0 && !IsArchive)
        {
            return null;
        }

        using SalvagedBlocks store = new(blocks);
        await foreach (StartPoint start in ListAsync(world, token).ConfigureAwait(false))
        {
            if (SnapshotBlocks.Read(store, start.LastBlock) is { } last && last.BelongTo(start.Header.BlockHash))
            {
                IAsyncEnumerable<byte[]> parts = world.Export(start.LastBlock, SnapshotWriter.UsualPartLength)
                    .ToAsyncEnumerable()
                    .Select(part => token.IsCancellationRequested ? throw new OperationCanceledException(token) : part);
                StartFolder folder = StartFolder.OfNode(dataFolder) with { Archive = IsArchive ? state : null };
                await folder.CreateAsync(start.Posted, start.Header, last, parts).ConfigureAwait(false);
                return start;
            }
        }

        skipped($"The state in {state} has no checkpoint with a final proof in its history.");
        return null;
    }

    /// <summary>The checkpoints in a state's history, best first: by the watcher, and then by L1.</summary>
    private IAsyncEnumerable<StartPoint> ListAsync(WorldState world, CancellationToken token)
    {
        IEnumerable<StartPoint> stored =
            watcher is null ? [] : StartPoint.DownFrom(watcher, StartPoint.FindLastFinal(watcher));
        return Within(stored.ToAsyncEnumerable()).Concat(Within(AskL1Async(token)));

        IAsyncEnumerable<StartPoint> Within(IAsyncEnumerable<StartPoint> newestFirst)
        {
            IAsyncEnumerable<StartPoint> kept = newestFirst
                .SkipWhile(one => one.LastBlock > world.Flattened.BlockNumber)
                .TakeWhile(one => one.LastBlock >= world.OldestBlock);
            ulong? safe = null;
            return ArchiveUpTo is null ? kept.Reverse() : kept.SkipWhile(async (one, _) =>
                one.Posted.Number > (safe ??= await ArchiveUpTo(one.Posted.Number).ConfigureAwait(false)));
        }
    }

    /// <summary>Ends where L1 fails, since a newer checkpoint is better than none.</summary>
    private async IAsyncEnumerable<StartPoint> AskL1Async([EnumeratorCancellation] CancellationToken token)
    {
        IAsyncEnumerator<StartPoint> proven = l1.ListAsync(watcher, token).GetAsyncEnumerator(token);
        await using (proven.ConfigureAwait(false))
        {
            while (await TryMoveAsync().ConfigureAwait(false))
            {
                yield return proven.Current;
            }
        }

        async Task<bool> TryMoveAsync()
        {
            try
            {
                return await proven.MoveNextAsync().ConfigureAwait(false);
            }
            catch (SnapshotException failure)
            {
                Unanswered = failure;
                return false;
            }
        }
    }
}
