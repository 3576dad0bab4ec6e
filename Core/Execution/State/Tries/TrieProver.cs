using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.State.Tries;

/// <summary>Collects the RLP of the nodes between a root and some keys.</summary>
internal static class TrieProver
{
    /// <summary>Proves an account and some of its slots.</summary>
    public static AccountProof Prove(DiskSnapshot disk, TrieNode? root, in Address address, UInt256[] slots)
    {
        Hash256 key = StateKeys.OfAddress(in address);
        (ImmutableArray<Bytes> nodes, Leaf leaf) = Walk(new Trie(disk, default), root, key);
        AccountRecord? record = leaf.Value.IsEmpty ? null : AccountRecord.FromStored(leaf.Value.Span);
        Hash256 storageRoot = record?.StorageRoot ?? Keccak256.OfEmptyRlpString;
        Trie trie = new(disk, key);
        TrieNode? storage = slots.Length == 0 ? null : leaf.Storage ?? trie.RootOf(in storageRoot);
        return new AccountProof(address, record?.Account, storageRoot, nodes, [.. slots.Select(ProveSlot)]);

        StorageProof ProveSlot(UInt256 slot)
        {
            (ImmutableArray<Bytes> path, Leaf found) = Walk(trie, storage, StateKeys.OfSlot(in slot));
            return new StorageProof(slot, SlotValue.Read(found.Value.Span), path);
        }
    }

    /// <summary>The nodes with which some keys can be read, written and deleted in any order, each once.</summary>
    /// <param name="disk">Has what is not in memory.</param>
    /// <param name="root">The accounts.</param>
    /// <param name="slots">The hashed slots of each hashed address.</param>
    public static Bytes[] Witness(DiskSnapshot disk, TrieNode? root, Dictionary<Hash256, Hash256[]> slots)
    {
        List<Bytes> nodes = [];
        Add(new Trie(disk, default), root, [.. slots.Keys]);
        return [.. nodes.Distinct()];

        void Add(Trie trie, TrieNode? node, Hash256[] keys)
        {
            node = Unfold(trie, node);

            // Also for a key that leaves the extension: its insertion splits that, and its deletion joins it again.
            nodes.AddRange(node is null ? [] : TrieHasher.EncodingsOf(node, trie.IsAccounts));
            if (node is TrieBranch branch)
            {
                ILookup<int, Hash256> used =
                    keys.Where(key => Reaches(in key, branch)).ToLookup(key => Nibbles.At(in key, branch.Depth));
                int[] children = [.. Enumerable.Range(0, 16).Where(branch.Has)];

                // If all other children are deleted, the last one takes the branch's place.
                bool mayMerge = children.Count(nibble => !used.Contains(nibble)) == 1;
                foreach (int nibble in children.Where(nibble => mayMerge || used.Contains(nibble)))
                {
                    Add(trie, trie.ChildOf(branch, nibble), [.. used[nibble]]);
                }
            }
            else if (trie.IsAccounts && (node as LeafRange)?.Fill([]) is [var account]
                && slots.GetValueOrDefault(account.Key) is [_, ..] used)
            {
                Trie storage = new(disk, account.Key);
                Hash256 hash = AccountRecord.FromStored(account.Value.Span).StorageRoot;
                Add(storage, account.Storage ?? storage.RootOf(in hash), used);
            }
        }
    }

    /// <returns>The nodes, and the leaf, whose value is empty if there is none.</returns>
    private static (ImmutableArray<Bytes> Nodes, Leaf Leaf) Walk(Trie trie, TrieNode? node, Hash256 key)
    {
        List<Bytes> nodes = [];
        while ((node = Unfold(trie, node)) is not null)
        {
            Bytes[] encodings = TrieHasher.EncodingsOf(node, trie.IsAccounts);
            if (node is not TrieBranch branch)
            {
                return ([.. nodes, .. encodings], trie.Find(node, key));
            }

            bool reaches = Reaches(in key, branch);
            nodes.AddRange(reaches ? encodings : encodings.Take(1));
            node = reaches ? trie.ChildOf(branch, Nibbles.At(in key, branch.Depth)) : null;
        }

        return ([.. nodes], default);
    }

    /// <summary>Turns a range into the trie's own nodes, with one leaf in each range.</summary>
    private static TrieNode? Unfold(Trie trie, TrieNode? node)
    {
        if ((node as LeafRange)?.Fill([]) is [_, _, ..] leaves)
        {
            node = Trie.Build([.. leaves], node!.From, most: 1);
            TrieHasher.Hash(node, trie.IsAccounts);
        }

        return node;
    }

    private static bool Reaches(in Hash256 key, TrieBranch branch) =>
        Nibbles.Shared(in key, in branch.Record.Path) >= branch.Depth;
}
