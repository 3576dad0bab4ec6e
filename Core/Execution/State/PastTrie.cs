using Cloud.Ethereum.Crypto;
using Cloud.Execution.State.Tries;

namespace Cloud.Execution.State;

/// <summary>The trie of an old block: the head's, with the old values of all keys that changed since.</summary>
internal static class PastTrie
{
    /// <summary>Most keys, and most blocks, to undo for a proof: so many take a few seconds.</summary>
    private const int MaxChanges = 250_000;

    /// <summary>Restores the accounts of a block, and the storage of some.</summary>
    /// <returns>Null where the history lacks the block with that root, or it is too many changes away.</returns>
    public static TrieRoot? Restore(DiskSnapshot disk, ulong block, in Hash256 stateRoot, HashSet<Hash256> owners)
    {
        ulong head = disk.Extent.Head.BlockNumber;
        if (disk.RootOf(block) != stateRoot || head - block > MaxChanges)
        {
            return null;
        }

        Dictionary<LeafKey, ulong> changed = [];
        for (ulong number = head; number > block && changed.Count <= MaxChanges; number--)
        {
            foreach (LeafKey key in disk.KeysOf(number).Where(key => key.Owner.IsZero || owners.Contains(key.Owner)))
            {
                changed[key] = number;
            }
        }

        return changed.Count > MaxChanges ? null : new TrieRoot(Undo(disk, block, changed, null));
    }

    /// <summary>Fills a batch that undoes blocks, from the head down towards one of the history.</summary>
    /// <param name="disk">The state.</param>
    /// <param name="batch">Gets the changes.</param>
    /// <param name="target">The block.</param>
    /// <param name="changes">It stops at the block with which so many keys are undone.</param>
    /// <returns>The block that was reached, and its root.</returns>
    public static (ulong Block, Hash256 Root) StepBack(DiskSnapshot disk, StateBatch batch, ulong target, int changes)
    {
        Dictionary<LeafKey, ulong> changed = [];
        ulong block = disk.Extent.Head.BlockNumber;
        for (; block > target && changes > 0; block--)
        {
            LeafKey[] keys = disk.KeysOf(block);
            batch.DeleteBlock(disk.Extent.SegmentOf(block), block, keys);
            Array.ForEach(keys, key => changed[key] = block);
            changes -= 1 + keys.Length;
        }

        return (block, Trie.HashOf(Undo(disk, block, changed, batch)));
    }

    /// <summary>Undoes some keys, each from the first later block that has changed it.</summary>
    /// <exception cref="StateCorruptException">The old values do not give the block's root.</exception>
    private static TrieNode? Undo(DiskSnapshot disk, ulong block, Dictionary<LeafKey, ulong> changed, StateBatch? batch)
    {
        StateHead head = disk.Extent.Head;
        ILookup<Hash256, Leaf> old = changed.ToLookup(
            static first => first.Key.Owner,
            first => new Leaf(first.Key.Key, disk.ValueBefore(first.Value, first.Key)));
        Dictionary<Hash256, TrieNode?> storage = [];
        foreach (Hash256 owner in old.Select(static slots => slots.Key).Where(static owner => !owner.IsZero))
        {
            storage[owner] = With(
                owner,
                disk.Read(head.BlockNumber, new LeafKey(default, owner)) is [_, ..] account
                    ? AccountRecord.FromStored(account).StorageRoot
                    : Keccak256.OfEmptyRlpString);
        }

        TrieNode? root = With(default, head.StateRoot);
        batch?.PutTrie(default, root);
        return Trie.HashOf(root) == disk.RootOf(block) ? root
            : disk.RootOf(block) is null ? throw new StateUnavailableException(block, block + 1)
            : throw new StateCorruptException($"The history does not give the state root of block {block}.");

        TrieNode? With(Hash256 owner, Hash256 present)
        {
            Leaf[] leaves = owner.IsZero
                ? [.. old[owner].Select(leaf => leaf with { Storage = storage.GetValueOrDefault(leaf.Key) })]
                : [.. old[owner]];
            Array.ForEach(leaves, leaf => batch?.PutLeaf(new LeafKey(owner, leaf.Key), leaf.Value.Span));
            Trie trie = new(disk, owner);
            return trie.With(trie.RootOf(in present), leaves);
        }
    }
}
