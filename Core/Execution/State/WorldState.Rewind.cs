using Cloud.Execution.State.Tries;
using Cloud.Protocol.Primitives;
using Cloud.Storage;

namespace Cloud.Execution.State;

/// <summary>For an owner who writes blocks that may be taken back. It must be the only user of the state.</summary>
public sealed partial class WorldState
{
    // LMDB keeps the memory of its largest commit. So many keys change some 40 MB of a large state's pages.
    private const int ChangesOfCommit = 2_000;

    private StateHead? _settled;

    /// <summary>The block that <see cref="Settle"/> has named, or else the flattened one.</summary>
    internal StateHead Settled => _settled ?? _head;

    /// <summary>Stores at which flattened block the owner resumes after a restart. It stays in the history.</summary>
    internal void Settle(ulong number, in Hash256 stateRoot, in Hash256 hash)
    {
        StateHead block = new(number, stateRoot, hash, 0);
        if (_settled != block)
        {
            Disk.WriteSettled(block);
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
                (StateHead head, TrieSlot root, StaleNodes stale) = StepBack(number, in hash);
                Disk.Rewind(head, root, stale);
                _head = head;
                _flattened.DropTrie();
                _flattened = new(this, head.BlockNumber, head.StateRoot, new TrieRoot(VerifiedRoot()), content: null);
            }
        }
        catch (StateCorruptException damage)
        {
            throw StorageDamage.Report(Disk.Environment.Directory, damage.Rule, StorageRemedy.Rebuild);
        }
    }

    private (StateHead Head, TrieSlot Root, StaleNodes Stale) StepBack(ulong target, in Hash256 hash)
    {
        using DiskSnapshot snapshot = new(Disk);
        PastTrie past = new(snapshot);
        (ulong number, TrieSlot root) = past.StepBack(target, ChangesOfCommit);
        StateHead head = new(number, TrieEncoding.RootOf(in root), number == target ? hash : default, OldestBlock);
        return head.StateRoot == snapshot.RootOf(number)
            ? (head, root, past.Stale)
            : throw new StateCorruptException($"The history does not give the state root of block {number}.");
    }
}
