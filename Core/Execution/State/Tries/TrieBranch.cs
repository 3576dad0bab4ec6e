using System.Runtime.CompilerServices;

namespace Cloud.Execution.State.Tries;

/// <summary>A node with two or more children, together with the extension above it.</summary>
internal sealed class TrieBranch(int from, in BranchRecord record) : TrieNode(from)
{
    public BranchRecord Record = record;

    /// <summary>Null where there is no child, or the disk has it.</summary>
    public InlineArray16<TrieNode?> Nodes;

    public int Depth => Record.Depth;

    /// <summary>Each commit stores these. Any other branch has at most 16 ranges, which give it again.</summary>
    public bool IsUpper => Record.Branches != 0;

    public bool Has(int nibble) => Nodes[nibble] is not null || !Record.Children[nibble].IsEmpty;

    /// <summary>Replaces a child of a branch that is not hashed yet; null removes it.</summary>
    public void Set(int nibble, TrieNode? child)
    {
        Nodes[nibble] = child;
        Record.Children[nibble] = child?.Reference ?? default;
        Record.Branches = (ushort)((Record.Branches & ~(1 << nibble)) | (child is TrieBranch ? 1 << nibble : 0));
    }

    public override TrieBranch CopyAt(int depth)
    {
        // Otherwise a branch that every block changes would keep its stored children on the heap.
        TrieBranch copy = new(depth, in Record);
        for (int nibble = 0; nibble < 16; nibble++)
        {
            copy.Nodes[nibble] = Nodes[nibble] is { IsStored: false } child ? child : null;
        }

        return copy;
    }

    public override void Release()
    {
        IsStored = true;
        for (int nibble = 0; nibble < 16; nibble++)
        {
            Nodes[nibble] = null;
        }
    }
}
