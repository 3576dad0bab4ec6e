using Cloud.Execution.State.Tries;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Rocks;

namespace Cloud.Execution.State;

/// <summary>A state's folder: leaves, code, old values and branches. Thread-safe, with one writer.</summary>
internal sealed class DiskState : IDisposable
{
    // About 5 MB.
    private const int BranchesPerCommit = 8192;

    private static int s_opened;

    private readonly int _id = Interlocked.Increment(ref s_opened);
    private readonly bool _isReadOnly;
    private volatile StateExtent? _extent;
    private volatile bool _isWriting;
    private long _commits;

    /// <exception cref="StorageException">The folder is in use or damaged.</exception>
    public DiskState(string directory, WorldStateOptions options)
    {
        (Branches, _isReadOnly) = (options.Branches, options.IsReadOnly);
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
        LeafCache.Version version = new(_id, Commits, block);
        if (LeafCache.Find(in version, in key) is { } known)
        {
            return known;
        }

        // The head needs no snapshot, if no commit has begun by the end of the read.
        byte[] value = Store.Get(StateLayout.Leaves, LeafKey.AsSpan(in key)) ?? [];
        if (!_isWriting && block == (_extent?.Head.BlockNumber ?? 0))
        {
            LeafCache.Put(in version, in key, value);
            return value;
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
                Cache(in place, branch, isOnDisk: branch.IsUpper || batch.HasLowerBranches);
            }

            node.Release();
        }
    }

    public void Cache(in LeafKey place, TrieBranch branch, bool isOnDisk) =>
        Branches.Put(PlaceOf(in place, branch.From), branch, place.Owner, isOnDisk || _isReadOnly ? 0 : _id);

    /// <summary>Stores the cached lower branches, so that the next start need not make them from leaves.</summary>
    public void Dispose()
    {
        try
        {
            foreach ((Hash256, TrieBranch)[] some in Branches.TakeMissing(_id).Chunk(BranchesPerCommit))
            {
                using StateBatch batch = new(this);
                Array.ForEach(some, one => batch.PutBranch(one.Item1, one.Item2));
                batch.Commit(null);
            }
        }
        catch (Exception failure) when (failure is StorageException or ObjectDisposedException)
        {
            // The leaves give them again.
        }

        Store.Dispose();
    }
}
