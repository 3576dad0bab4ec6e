using Cloud.Execution.State.Tries;
using Cloud.Protocol.Primitives;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Rocks;

namespace Cloud.Execution.State;

/// <summary>A state's folder: leaves, code, old values and upper branches. Thread-safe, with one writer.</summary>
internal sealed class DiskState : IDisposable
{
    private static int s_opened;

    private readonly int _id = Interlocked.Increment(ref s_opened);
    private volatile StateExtent? _extent;
    private volatile bool _isWriting;
    private long _commits;

    /// <exception cref="StorageException">The folder is in use or damaged.</exception>
    public DiskState(string directory, WorldStateOptions options)
    {
        Branches = options.Branches;
        bool syncs = options.SyncMode != LmdbSyncMode.None;
        Store = new RocksStore(directory, StateLayout.Options with { IsReadOnly = options.IsReadOnly, Syncs = syncs });
        try
        {
            _extent = StateExtent.Read(Store.Get(StateLayout.Rest, StateLayout.Head));
        }
        catch
        {
            Store.Dispose();
            throw;
        }
    }

    public RocksStore Store { get; }

    public BranchCache Branches { get; }

    /// <summary>Null before the first block.</summary>
    public StateExtent? Extent => _extent;

    /// <summary>It rises after a commit, and before the nodes of that commit are let go of.</summary>
    public long Commits => Volatile.Read(ref _commits);

    /// <summary>What <see cref="Branches"/> knows a place by.</summary>
    public int PlaceOf(in LeafKey place, int depth) => HashCode.Combine(_id, place, depth);

    /// <summary>Reads a leaf as it was after a block; empty for none.</summary>
    /// <exception cref="StateUnavailableException">The block is not in the history.</exception>
    public byte[] Read(ulong block, in LeafKey key)
    {
        // The head needs no snapshot, if no commit has begun by the end of the read.
        byte[]? value = Store.Get(StateLayout.Leaves, LeafKey.AsSpan(in key));
        if (!_isWriting && block == (_extent?.Head.BlockNumber ?? 0))
        {
            return value ?? [];
        }

        using DiskSnapshot snapshot = new(this);
        return snapshot.Read(block, in key);
    }

    /// <summary>Reads an account after a block; null for none.</summary>
    public AccountRecord? FindAccount(ulong block, in Address address) =>
        Read(block, new LeafKey(default, StateKeys.OfAddress(in address))) is [_, ..] stored
            ? AccountRecord.FromStored(stored)
            : null;

    public byte[] GetCode(in Hash256 hash) => Store.Get(StateLayout.Rest, StateLayout.Code(Hash256.AsSpan(in hash)))
        ?? throw new StateCorruptException($"The code {hash} is missing.");

    /// <summary>The leaves of an owner after a block, in key order. No snapshot stays open meanwhile.</summary>
    public IEnumerable<Leaf> Scan(ulong block, Hash256 owner)
    {
        const int PageLength = 4096;
        for (List<Leaf>? page = null; page is null or { Count: PageLength };)
        {
            using (DiskSnapshot snapshot = new(this))
            {
                page = snapshot.ReadPage(block, in owner, page?[^1].Key, PageLength);
            }

            foreach (Leaf leaf in page.Where(static leaf => !leaf.Value.IsEmpty))
            {
                yield return leaf;
            }
        }
    }

    /// <summary>Writes a batch.</summary>
    /// <param name="batch">The changes.</param>
    /// <param name="extent">What the folder has afterwards; null if that stays.</param>
    /// <exception cref="StorageException">It shows what it had before.</exception>
    public void Commit(StateBatch batch, StateExtent? extent)
    {
        _isWriting = true;
        batch.Commit(extent);
        _extent = extent ?? _extent;
        _isWriting = false;
        Interlocked.Increment(ref _commits);
        foreach ((LeafKey place, TrieNode node) in batch.Nodes)
        {
            if (node is TrieBranch branch)
            {
                Branches.Put(PlaceOf(in place, node.From), branch);
            }

            node.Release();
        }
    }

    public void Dispose() => Store.Dispose();
}
