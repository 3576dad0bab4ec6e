using System.Collections.Immutable;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Execution.State.Tries;

/// <summary>Collects the nodes between a root and a key.</summary>
internal static class TrieProver
{
    public static AccountProof Prove(INodeSource source, in TrieSlot root, in Hash256 stateRoot, in Address address, ReadOnlySpan<UInt256> slots)
    {
        Hash256 key = StateKeys.OfAddress(in address);
        ImmutableArray<Bytes> nodes = Walk(source, null, in root, in key, out TrieLeaf? leaf);
        AccountRecord? record = (leaf as AccountLeaf)?.ToRecord();
        Hash256 storageRoot = record?.StorageRoot ?? Keccak256.OfEmptyRlpString;
        ImmutableArray<StorageProof>.Builder storage = ImmutableArray.CreateBuilder<StorageProof>(slots.Length);
        TrieSlot storageSlot = StorageOf(leaf as AccountLeaf);
        foreach (UInt256 slot in slots)
        {
            Hash256 slotKey = StateKeys.OfSlot(in slot);
            ImmutableArray<Bytes> slotNodes = Walk(source, key, in storageSlot, in slotKey, out TrieLeaf? slotLeaf);
            storage.Add(new StorageProof(slot, (slotLeaf as SlotLeaf)?.Value ?? UInt256.Zero, slotNodes));
        }

        return new AccountProof(address, record?.Account, storageRoot, nodes, storage.DrainToImmutable());
    }

    /// <summary>The root of an account's storage; empty for no account.</summary>
    internal static TrieSlot StorageOf(AccountLeaf? account)
    {
        if (account is null || account.StorageRoot == Keccak256.OfEmptyRlpString)
        {
            return default;
        }

        TrieNode? node = account.Contract!.Storage;
        TrieSlotKind kind = node is null ? TrieSlotKind.Unknown
            : node is TrieLeaf ? TrieSlotKind.Leaf
            : TrieSlotKind.Branch;
        return new TrieSlot(kind, node, account.StorageRoot, isInline: false);
    }

    /// <summary>Adds the extension above a branch, if it has one, and returns the branch.</summary>
    internal static TrieBranch AddExtension(
        ICollection<Bytes> nodes, INodeSource source, Hash256? owner, in TrieSlot slot, in NibblePath path)
    {
        TrieBranch branch = (TrieBranch?)slot.Node ?? source.LoadBranch(owner, in path) ?? throw Missing(in path);
        if (branch.Prefix.Length > 0)
        {
            Span<byte> buffer = stackalloc byte[TrieEncoding.MaxBranchLength];
            Hash256 bare = TrieEncoding.BareReference(branch, out bool isInline);
            Add(nodes, buffer[..TrieEncoding.WriteExtension(buffer, branch.Prefix, in bare, isInline)], slot.IsInline);
        }

        return branch;
    }

    /// <summary>Adds a branch without its extension.</summary>
    internal static void AddBranch(ICollection<Bytes> nodes, TrieBranch branch, in TrieSlot slot)
    {
        Span<byte> buffer = stackalloc byte[TrieEncoding.MaxBranchLength];
        int length = TrieEncoding.WriteBranch(buffer, branch);
        Add(nodes, buffer[..length], branch.Prefix.Length > 0 ? length < Hash256.Length : slot.IsInline);
    }

    internal static TrieLeaf AddLeaf(
        ICollection<Bytes> nodes, INodeSource source, Hash256? owner, in TrieSlot slot, in NibblePath path)
    {
        TrieLeaf leaf =
            (TrieLeaf?)slot.Node ?? source.LoadLeaf(owner, in path)?.At(path.Length) ?? throw Missing(in path);
        byte[] encoded = new byte[TrieEncoding.MaxLeafLength(leaf)];
        Add(nodes, encoded.AsSpan(0, TrieEncoding.WriteLeaf(encoded, leaf)), slot.IsInline);
        return leaf;
    }

    /// <summary>Whether a key passes the extension of a branch that hangs so many nibbles deep.</summary>
    internal static bool Reaches(in Hash256 key, TrieBranch branch, int depth)
    {
        for (int i = 0; i < branch.Prefix.Length; i++)
        {
            if (NibblePath.NibbleAt(in key, depth + i) != branch.Prefix[i])
            {
                return false;
            }
        }

        return true;
    }

    private static ImmutableArray<Bytes> Walk(INodeSource source, Hash256? owner, in TrieSlot root, in Hash256 key, out TrieLeaf? found)
    {
        found = null;
        TrieSlot slot = TrieUpdate.LoadRoot(source, owner, in root);
        ImmutableArray<Bytes>.Builder nodes = ImmutableArray.CreateBuilder<Bytes>();
        NibblePath path = default;
        while (slot.Kind == TrieSlotKind.Branch)
        {
            TrieBranch branch = AddExtension(nodes, source, owner, in slot, in path);
            if (!Reaches(in key, branch, path.Length))
            {
                return nodes.DrainToImmutable();
            }

            AddBranch(nodes, branch, in slot);
            path = path.Append(branch.Prefix);
            int nibble = NibblePath.NibbleAt(in key, path.Length);
            path = path.Append(nibble);
            slot = branch.Child(nibble);
        }

        if (slot.Kind == TrieSlotKind.Leaf)
        {
            TrieLeaf leaf = AddLeaf(nodes, source, owner, in slot, in path);
            found = leaf.Key == key ? leaf : null;
        }

        return nodes.DrainToImmutable();
    }

    // An inline node stands in its parent.
    private static void Add(ICollection<Bytes> nodes, ReadOnlySpan<byte> encoded, bool isInline)
    {
        if (!isInline)
        {
            nodes.Add(Bytes.CopyOf(encoded));
        }
    }

    private static StateCorruptException Missing(in NibblePath path) => new($"The node at {path.Bits} ({path.Length} nibbles) is missing.");
}
