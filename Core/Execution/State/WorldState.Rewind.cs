using Cloud.Execution.State.Tries;
using Cloud.Storage;

namespace Cloud.Execution.State;

/// <summary>For an owner who writes blocks that may be taken back. It must be the only user of the state.</summary>
public sealed partial class WorldState
{
    // The nodes above so many keys take some 10 MB.
    private const int ChangesOfCommit = 5_000;

    private StateHead? _settled;

    /// <summary>The block that <see cref="Settle"/> has named, or else the flattened one.</summary>
    internal StateHead Settled => _settled ?? _head;

    /// <summary>Stores at which flattened block the owner resumes after a restart. It stays in the history.</summary>
    internal void Settle(ulong number, in Hash256 stateRoot, in Hash256 hash)
    {
        StateHead block = new(number, stateRoot, hash, 0);
        if (_settled != block)
        {
            using StateBatch batch = new(Disk);
            batch.Put(StateLayout.Settled, block.ToStored());
            Disk.Commit(batch, null);
            _settled = block;
        }
    }

    /// <summary>Undoes the flattened blocks above one of the history, and discards all layers in memory.</summary>
    /// <remarks>It takes several commits. After an interruption the head is between the two, without a hash.</remarks>
    /// <param name="number">The block; not below the one that <see cref="Settle"/> has named.</param>
    /// <param name="hash">Its hash.</param>
    /// <param name="token">Ends it between two commits.</param>
    /// <exception cref="StorageException">The disk cannot be written, or the history is damaged.</exception>
    internal void Rewind(ulong number, Hash256 hash, CancellationToken token)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(number, Math.Max(OldestBlock, _settled?.BlockNumber ?? 0));
        try
        {
            while (_head.BlockNumber > number)
            {
                token.ThrowIfCancellationRequested();
                using DiskSnapshot snapshot = new(Disk);
                using StateBatch batch = new(Disk);
                (ulong block, Hash256 root) = PastTrie.StepBack(snapshot, batch, number, ChangesOfCommit);
                StateHead head = new(block, root, block == number ? hash : default, OldestBlock);
                Disk.Commit(batch, snapshot.Extent.RewoundTo(head));
                _head = head;
                _flattened.DropTrie();
                _flattened = new(this, block, in root, new TrieRoot(null), content: null);
            }
        }
        catch (StateCorruptException damage)
        {
            throw Report(damage);
        }
    }
}
