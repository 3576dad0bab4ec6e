using Cloud.Execution.State.Tries;
using Cloud.Protocol.Primitives;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.State;

/// <summary>The state on disk as it is at one moment, whatever is flattened meanwhile. For one thread, and not for long: it keeps freed pages from being used again.</summary>
/// <param name="disk">The disk.</param>
internal sealed class DiskSnapshot(DiskState disk) : INodeSource, IDisposable
{
    private readonly LmdbReadTransaction _transaction = disk.Environment.BeginRead();

    /// <summary>The newest flattened block; null before the first one.</summary>
    public StateHead? Head => disk.ReadHead(_transaction);

    /// <summary>The state root of a block in the history; null where there is none.</summary>
    public Hash256? RootOf(ulong blockNumber) => disk.TryReadBlock(_transaction, blockNumber, out Hash256 root, out _) ? root : null;

    /// <inheritdoc cref="DiskState.CollectChanges"/>
    public int CollectChanges(
        ulong blockNumber, HashSet<Hash256> accounts, Dictionary<Hash256, HashSet<Hash256>> slots) =>
        disk.CollectChanges(_transaction, blockNumber, accounts, slots);

    /// <summary>An account after a block in the history, by its hashed address; null where it did not exist.</summary>
    public AccountRecord? AccountAt(ulong blockNumber, in Hash256 key) => disk.TryGetAccount(_transaction, blockNumber, in key, out AccountRecord record) ? record : null;

    /// <summary>An account after the newest block; null where it does not exist.</summary>
    public AccountRecord? AccountNow(in Hash256 key) => Head is { } head ? AccountAt(head.BlockNumber, in key) : null;

    /// <summary>A slot after a block in the history, by its hashed key.</summary>
    public UInt256 SlotAt(ulong blockNumber, in Hash256 owner, in Hash256 slot) => disk.GetStorage(_transaction, blockNumber, in owner, in slot);

    /// <inheritdoc/>
    public TrieBranch? LoadBranch(Hash256? owner, in NibblePath path) => disk.LoadBranch(_transaction, owner, in path);

    /// <inheritdoc/>
    public TrieLeaf? LoadLeaf(Hash256? owner, in NibblePath path) => disk.LoadLeaf(_transaction, owner, in path);

    /// <inheritdoc/>
    public void Dispose() => _transaction.Dispose();
}
