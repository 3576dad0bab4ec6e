using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Blocks;
using Cloud.Storage.Lmdb;
using LogFilter = Cloud.Execution.Blocks.LogFilter;

namespace Cloud.Replica.Blocks;

/// <summary>The settled blocks on disk, read as one chain. Safe for use by several threads.</summary>
/// <remarks>
/// Earlier releases deleted old blocks. These are restored into a second store, from block 0 on. Readers see that store
/// once its newest block is the parent of the main store's first one: the hashes then prove all of it.
/// </remarks>
internal sealed class BlockHistory : IDisposable
{
    private const int BacklogBlocks = 256;

    // A withdrawal is paid against what its receipt says, at any age.
    private static readonly LogFilter Withdrawals = new([Withdrawal.MessagePasser], []);

    private readonly string _earlierFolder;
    private readonly LmdbSyncMode _syncMode;
    private readonly Part _main;
    private BlockStore? _earlier;

    // Oldest first.
    private volatile Part[] _parts;

    /// <summary>Opens the stores in a folder.</summary>
    internal BlockHistory(string directory, LmdbSyncMode syncMode)
    {
        _earlierFolder = Path.Combine(directory, ReplicaFolder.EarlierBlocksName);
        _syncMode = syncMode;
        _main = new Part(BlockStore.Open(Path.Combine(directory, "blocks"), syncMode));
        _parts = [_main];
        try
        {
            if (Missing > 0 && Directory.Exists(_earlierFolder))
            {
                _earlier = BlockStore.Open(_earlierFolder, syncMode);
                Link(_earlier);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The store that new blocks are appended to.</summary>
    internal BlockStore Main => _main.Store;

    /// <summary>How many blocks, from block 0 on, have not even a header here.</summary>
    internal ulong Missing => _parts[0].Store.First ?? 0;

    /// <summary>The block from which on none is pruned.</summary>
    internal ulong Oldest => _parts is [var earlier, _] && Main.Oldest == Main.First
        ? earlier.Store.Oldest ?? 0
        : Main.Oldest ?? 0;

    internal Block? FindBlock(ulong number) => PartOf(number).Decoded.Find(number);

    internal BlockHeader? FindHeader(ulong number) => PartOf(number).Store.TryGetHeader(number);

    internal ImmutableArray<Receipt> FindReceipts(ulong number) => PartOf(number).Decoded.FindReceipts(number);

    internal bool TryFindBlock(in Hash256 hash, out ulong number) => Main.TryFindBlock(in hash, out number)
        || (_parts is [var earlier, _] && earlier.Store.TryFindBlock(in hash, out number));

    internal bool TryFindTransaction(in Hash256 hash, out TransactionPlace place) =>
        Main.TryFindTransaction(in hash, out place)
        || (_parts is [var earlier, _] && earlier.Store.TryFindTransaction(in hash, out place));

    internal LogSearch FindLogs(LogFilter filter, ulong from, ulong to, int limit, CancellationToken cancellationToken)
    {
        ImmutableArray<StoredLog> logs = [];
        foreach (Part part in _parts)
        {
            LogSearch search = part.Store.FindLogs(filter, from, to, limit - logs.Length, cancellationToken);
            if (search is LogSearch.TooMany tooMany)
            {
                return tooMany with { Limit = limit };
            }

            logs = logs.AddRange(((LogSearch.Found)search).Logs);
        }

        return new LogSearch.Found(logs);
    }

    /// <summary>Does a bounded share of pruning and of merging the index.</summary>
    /// <param name="pruneBefore">Blocks below it are to be pruned.</param>
    /// <param name="added">How many blocks were added since the last call; the share grows with it.</param>
    internal void Maintain(ulong pruneBefore, int added)
    {
        // More than what was added, so that a backlog shrinks.
        foreach (Part part in _parts)
        {
            if (part.Store.Oldest is { } oldest && oldest < pruneBefore)
            {
                part.Store.RemoveBefore(Math.Min(pruneBefore, oldest + (ulong)added + BacklogBlocks), Withdrawals);
            }

            part.Store.MergeIndex(added);
        }
    }

    /// <summary>Takes missing blocks in order, from one thread. A later fork replaces an earlier one.</summary>
    /// <param name="block">The block.</param>
    /// <param name="receipts">Its receipts.</param>
    /// <param name="kept">How many blocks stay whole; 0 for all.</param>
    internal void Restore(Block block, IReadOnlyList<Receipt> receipts, ulong kept)
    {
        ulong number = block.Header.Number;
        if (number >= Missing)
        {
            return;
        }

        _earlier ??= BlockStore.Open(_earlierFolder, _syncMode);
        if (_earlier.TryFindBlock(block.Hash, out _))
        {
            return;
        }

        if (_earlier.Head >= number)
        {
            _earlier.RemoveFrom(number);
        }

        _earlier.Append(block, receipts);

        // A node that prunes may have no room for all blocks, even for a while.
        if (kept > 0 && Missing > kept && number % Math.Min(kept, BacklogBlocks) == 0)
        {
            _earlier.RemoveBefore(Missing - kept, Withdrawals);
        }

        Link(_earlier);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Main.Dispose();
        _earlier?.Dispose();
    }

    private void Link(BlockStore earlier)
    {
        if (earlier.Head + 1 == Missing && earlier.TryFindBlock(Main.TryGetHeader(Missing)!.ParentHash, out _))
        {
            _parts = [new Part(earlier), _main];
        }
    }

    private Part PartOf(ulong number) => _parts is [var earlier, _] && number < Main.First ? earlier : _main;

    private sealed class Part(BlockStore store)
    {
        internal BlockStore Store => store;

        internal DecodedBlocks Decoded { get; } = new(store);
    }
}
