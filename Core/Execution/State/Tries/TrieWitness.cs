using Cloud.Protocol.Primitives;

namespace Cloud.Execution.State.Tries;

/// <summary>Collects the nodes with which some keys can be read, written and deleted in any order.</summary>
/// <param name="source">Loads what is not in memory.</param>
/// <param name="slots">The hashed slots of each hashed address.</param>
internal sealed class TrieWitness(INodeSource source, Dictionary<Hash256, Hash256[]> slots)
{
    private readonly List<Bytes> _nodes = [];

    /// <summary>The RLP of the nodes of a state, each once.</summary>
    internal Bytes[] Collect(in TrieSlot root)
    {
        Add(null, TrieUpdate.LoadRoot(source, null, in root), default, [.. slots.Keys]);
        return [.. _nodes.Distinct()];
    }

    private void Add(Hash256? owner, TrieSlot slot, NibblePath path, Hash256[] keys)
    {
        if (slot.Kind == TrieSlotKind.Branch)
        {
            AddBranch(owner, slot, path, keys);
        }
        else if (slot.Kind == TrieSlotKind.Leaf
            && TrieProver.AddLeaf(_nodes, source, owner, in slot, in path) is AccountLeaf account
            && slots.GetValueOrDefault(account.Key) is [_, ..] used)
        {
            Add(account.Key, TrieUpdate.LoadRoot(source, account.Key, TrieProver.StorageOf(account)), default, used);
        }
    }

    private void AddBranch(Hash256? owner, TrieSlot slot, NibblePath path, Hash256[] keys)
    {
        // Also for a key that leaves the extension: its insertion splits that, and its deletion joins it again.
        TrieBranch branch = TrieProver.AddExtension(_nodes, source, owner, in slot, in path);
        TrieProver.AddBranch(_nodes, branch, in slot);
        NibblePath below = path.Append(branch.Prefix);
        ILookup<int, Hash256> used = keys.Where(key => TrieProver.Reaches(in key, branch, path.Length))
            .ToLookup(key => NibblePath.NibbleAt(in key, below.Length));
        int[] children = [.. Enumerable.Range(0, 16).Where(branch.Has)];

        // If all other children are deleted, the last one takes the branch's place.
        bool mayMerge = children.Count(nibble => !used.Contains(nibble)) == 1;
        foreach (int nibble in children.Where(nibble => mayMerge || used.Contains(nibble)))
        {
            Add(owner, branch.Child(nibble), below.Append(nibble), [.. used[nibble]]);
        }
    }
}
