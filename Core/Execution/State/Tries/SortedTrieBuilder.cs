using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Execution.State.Tries;

/// <summary>Builds a trie from leaves in key order. It holds only the path to the last leaf.</summary>
/// <param name="finished">Gets each branch, with its place, once no later leaf can change it.</param>
internal sealed class SortedTrieBuilder(Action<NibblePath, TrieBranch> finished)
{
    private readonly Stack<OpenBranch> _open = [];
    private TrieLeaf? _last;

    /// <summary>Adds the next leaf.</summary>
    /// <returns>False where its key is not above the last one.</returns>
    public bool TryAdd(TrieLeaf leaf)
    {
        if (_last is { } last)
        {
            if (leaf.Key <= last.Key)
            {
                return false;
            }

            _ = CloseBelow(last, NibblePath.SharedLength(in last.Key, in leaf.Key, 0));
        }

        _last = leaf;
        return true;
    }

    /// <summary>Finishes the trie. The builder is empty afterwards.</summary>
    /// <returns>The root hash.</returns>
    public Hash256 Finish()
    {
        Hash256 root = _last is { } last ? TrieEncoding.RootOf(CloseBelow(last, -1)) : Keccak256.OfEmptyRlpString;
        _last = null;
        return root;
    }

    /// <summary>Closes the branches below a depth, and hangs the result into the branch at that depth.</summary>
    private TrieSlot CloseBelow(TrieLeaf last, int depth)
    {
        for (OpenBranch? closed = null; ; closed = _open.Pop())
        {
            int deepest = _open.TryPeek(out OpenBranch? top) ? top.Depth : -1;
            int parent = Math.Max(deepest, depth);
            TrieSlot slot = closed is null ? TrieEncoding.SlotOf(last.At(parent + 1)) : Close(closed, last, parent + 1);
            if (parent > deepest)
            {
                _open.Push(new OpenBranch(parent));
            }

            if (parent >= 0)
            {
                _open.Peek().Add(NibblePath.NibbleAt(in last.Key, parent), in slot);
            }

            if (parent == depth)
            {
                return slot;
            }
        }
    }

    private TrieSlot Close(OpenBranch open, TrieLeaf last, int from)
    {
        byte[] prefix = new byte[open.Depth - from];
        for (int i = 0; i < prefix.Length; i++)
        {
            prefix[i] = (byte)NibblePath.NibbleAt(in last.Key, from + i);
        }

        TrieBranch branch = open.ToBranch(prefix);
        finished(NibblePath.Of(in last.Key, from), branch);
        return TrieEncoding.SlotOf(branch);
    }

    private sealed class OpenBranch(int depth)
    {
        private readonly List<Hash256> _references = [];
        private ushort _children;
        private ushort _leaves;
        private ushort _inlines;

        /// <summary>Index of the nibble by which it branches.</summary>
        public int Depth => depth;

        public void Add(int nibble, in TrieSlot child)
        {
            ushort bit = (ushort)(1 << nibble);
            _children |= bit;
            _leaves |= child.Kind == TrieSlotKind.Leaf ? bit : default;
            _inlines |= child.IsInline ? bit : default;
            _references.Add(child.Reference);
        }

        public TrieBranch ToBranch(byte[] prefix) =>
            new(prefix, _children, _leaves, _inlines, [.. _references], new TrieNode?[_references.Count]);
    }
}
