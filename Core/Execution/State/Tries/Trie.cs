using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;

namespace Cloud.Execution.State.Tries;

/// <summary>Makes the new leaf of a key. The old one has an empty value if there is none.</summary>
internal delegate Leaf LeafEdit(in TrieItem item, in Leaf old);

/// <summary>Reads and changes Ethereum's trie over sorted leaves. Not thread-safe.</summary>
/// <remarks>
/// A change copies the nodes above it, so the old trie stays as it is. Whatever is not in memory has not changed since
/// the disk's block, and is read from there. It must have the hash that its parent names.
/// </remarks>
/// <param name="disk">Null for a trie that begins empty.</param>
/// <param name="owner">The hashed address whose storage it is; zero for the accounts.</param>
internal sealed class Trie(DiskSnapshot? disk, Hash256 owner)
{
    private readonly List<Leaf> _old = [];
    private readonly List<Leaf> _merged = [];

    public bool IsAccounts => owner.IsZero;

    public static Hash256 HashOf(TrieNode? root) => root?.Reference.Hash ?? Keccak256.OfEmptyRlpString;

    /// <summary>Makes the nodes of some leaves, without their references.</summary>
    /// <param name="leaves">In key order.</param>
    /// <param name="depth">How many nibbles lead to them.</param>
    /// <param name="most">How many leaves a range may have.</param>
    public static TrieNode? Build(ReadOnlySpan<Leaf> leaves, int depth, int most = LeafRange.Most)
    {
        if (leaves.Length <= most)
        {
            return leaves.IsEmpty ? null : new LeafRange(depth, leaves);
        }

        int split = Nibbles.Shared(leaves[0].Key, leaves[^1].Key);
        TrieBranch branch = new(depth, new BranchRecord { Path = leaves[0].Key, Depth = (byte)split });
        for (int count; !leaves.IsEmpty; leaves = leaves[count..])
        {
            int nibble = Nibbles.At(leaves[0].Key, split);
            for (count = 1; count < leaves.Length && Nibbles.At(leaves[count].Key, split) == nibble;)
            {
                count++;
            }

            branch.Set(nibble, Build(leaves[..count], split + 1, most));
        }

        return branch;
    }

    /// <summary>Reads the root node; null for the empty trie.</summary>
    /// <exception cref="StateCorruptException">The disk has another trie. The methods below say so too.</exception>
    public TrieNode? RootOf(in Hash256 hash) =>
        hash == Keccak256.OfEmptyRlpString ? null : Load(default, 0, NodeReference.Of(in hash), mayBranch: true);

    public TrieNode? ChildOf(TrieBranch branch, int nibble) =>
        branch.Nodes[nibble] ?? (branch.Record.Children[nibble].IsEmpty ? null : Load(
            Nibbles.Below(in branch.Record.Path, branch.Depth, nibble),
            branch.Depth + 1,
            in branch.Record.Children[nibble],
            (branch.Record.Branches & (1 << nibble)) != 0));

    /// <summary>Finds a leaf. Its value is empty if there is none.</summary>
    public Leaf Find(TrieNode? node, Hash256 key)
    {
        while (node is TrieBranch branch)
        {
            node = ChildOf(branch, Nibbles.At(in key, branch.Depth));
        }

        return (node as LeafRange)?.Fill(_old).Find(leaf => leaf.Key == key) ?? default;
    }

    /// <summary>Reads all leaves below a node, in key order.</summary>
    public IEnumerable<Leaf> LeavesOf(TrieNode? node) => node is TrieBranch branch
        ? Enumerable.Range(0, 16).SelectMany(nibble => LeavesOf(ChildOf(branch, nibble)))
        : (node as LeafRange)?.Fill([]) ?? [];

    /// <summary>Gives the hashed trie with some leaves, each key once. An empty value deletes.</summary>
    public TrieNode? With(TrieNode? root, IReadOnlyList<Leaf> leaves)
    {
        TrieItem[] items = [.. leaves.Select(static (leaf, index) => new TrieItem(leaf.Key, index))];
        items.AsSpan().Sort();
        return With(root, items, (in item, in _) => leaves[item.Index]);
    }

    /// <summary>The same for keys in their order, whose values depend on the old ones.</summary>
    public TrieNode? With(TrieNode? root, ReadOnlySpan<TrieItem> items, LeafEdit edit)
    {
        root = items.IsEmpty ? root : Update(root, 0, items, edit);
        TrieHasher.Hash(root, IsAccounts);
        return root;
    }

    private TrieNode? Update(TrieNode? node, int depth, ReadOnlySpan<TrieItem> items, LeafEdit edit)
    {
        if (node is not TrieBranch old)
        {
            return Merge((LeafRange?)node, depth, items, edit);
        }

        ref readonly Hash256 path = ref old.Record.Path;
        int shared = Math.Min(Nibbles.Shared(in path, items[0].Key), Nibbles.Shared(in path, items[^1].Key));
        if (shared < old.Depth)
        {
            // Some keys leave the extension, so a branch cuts it there.
            TrieBranch cut = new(depth, new BranchRecord { Path = path, Depth = (byte)shared });
            cut.Set(Nibbles.At(in path, shared), old.CopyAt(shared + 1));
            old = cut;
        }

        TrieBranch branch = old.CopyAt(depth);
        for (int count; !items.IsEmpty; items = items[count..])
        {
            int nibble = Nibbles.At(items[0].Key, branch.Depth);
            for (count = 1; count < items.Length && Nibbles.At(items[count].Key, branch.Depth) == nibble;)
            {
                count++;
            }

            branch.Set(nibble, Update(ChildOf(old, nibble), branch.Depth + 1, items[..count], edit));
        }

        return Collapse(branch);
    }

    /// <summary>A branch's only child takes its place.</summary>
    private TrieNode? Collapse(TrieBranch branch)
    {
        int? only = null;
        for (int nibble = 0; nibble < 16; nibble++)
        {
            if (branch.Has(nibble))
            {
                if (only is not null)
                {
                    return branch;
                }

                only = nibble;
            }
        }

        return only is { } last ? ChildOf(branch, last)!.CopyAt(branch.From) : null;
    }

    private TrieNode? Merge(LeafRange? range, int depth, ReadOnlySpan<TrieItem> items, LeafEdit edit)
    {
        ReadOnlySpan<Leaf> old = CollectionsMarshal.AsSpan(range?.Fill(_old));
        _merged.Clear();
        foreach (ref readonly TrieItem item in items)
        {
            for (; !old.IsEmpty && old[0].Key < item.Key; old = old[1..])
            {
                _merged.Add(old[0]);
            }

            bool exists = !old.IsEmpty && old[0].Key == item.Key;
            if (edit(in item, exists ? old[0] : default) is { Value.IsEmpty: false } leaf)
            {
                _merged.Add(leaf);
            }

            old = exists ? old[1..] : old;
        }

        _merged.AddRange(old);
        return Build(CollectionsMarshal.AsSpan(_merged), depth);
    }

    private TrieNode Load(in Hash256 path, int depth, in NodeReference reference, bool mayBranch)
    {
        LeafKey place = new(owner, path);
        if (mayBranch && disk!.FindCached(in place, depth, in reference) is { } cached)
        {
            return cached;
        }

        TrieNode? node = mayBranch ? FindStored(in place, depth, in reference) : null;
        bool isOnDisk = node is not null;
        if (!isOnDisk)
        {
            disk!.Fill(_old, in place, depth, most: 16 * LeafRange.Most);
            node = Build(CollectionsMarshal.AsSpan(_old), depth);
            if (!Has(node, in reference))
            {
                string whose = IsAccounts ? "accounts" : $"slots of {owner}";
                throw new StateCorruptException($"The {whose} below {path} ({depth} nibbles) have another hash.");
            }
        }

        if (node is TrieBranch branch)
        {
            foreach (TrieNode? child in branch.Nodes)
            {
                child?.IsStored = true;
            }

            disk!.Cache(in place, branch, isOnDisk);
        }

        node!.IsStored = true;
        return node;
    }

    /// <remarks>A stored branch is never deleted, so it may be of an earlier trie.</remarks>
    private TrieBranch? FindStored(in LeafKey place, int depth, in NodeReference reference)
    {
        TrieBranch? upper = disk!.FindBranch(in place, depth, isUpper: true);
        if (Has(upper, in reference))
        {
            return upper;
        }

        // A root of few accounts is made from its leaves, so that opening the state checks them.
        TrieBranch? lower = IsAccounts && depth == 0 ? null : disk.FindBranch(in place, depth, isUpper: false);
        return Has(lower, in reference) ? lower : null;
    }

    private bool Has(TrieNode? node, in NodeReference reference)
    {
        TrieHasher.Hash(node, IsAccounts);
        return node is not null && node.Reference.Is(in reference);
    }
}
