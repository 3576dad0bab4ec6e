using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;

namespace Cloud.Replica.ForkChoice;

/// <summary>A block in memory, and the chunks that stand on it in the order in which they came.</summary>
internal sealed class ChainNode(BlockId block, ulong? slot)
{
    internal BlockId Block => block;

    /// <summary>Null for genesis.</summary>
    internal ulong? Slot => slot;

    /// <summary>Null for the block at which memory starts.</summary>
    internal ChainChunk? Chunk { get; set; }

    internal ChainNode? Parent { get; set; }

    internal List<ChainNode> Children { get; } = [];

    internal ChunkCertificate? Certificate { get; private set; }

    /// <summary>Whether a checkpoint with it was on L1, so that a quorum stands behind it even where its own certificate never came here.</summary>
    internal bool WasOnL1 { get; set; }

    /// <summary>Whether it came after votes had passed it. It stays beside the chain unless it is adopted.</summary>
    internal bool IsPassed { get; set; }

    /// <summary>The block as a parent, for the rules about positions.</summary>
    internal ChunkParent Position => new(block.Number, block.Hash, slot, Chunk?.Header);

    /// <summary>This block or the ancestor with a number; null if none in memory has it.</summary>
    internal ChainNode? FindAncestor(ulong number)
    {
        ChainNode? node = this;
        while (node?.Block.Number > number)
        {
            node = node.Parent;
        }

        return node?.Block.Number == number ? node : null;
    }

    /// <summary>This block and its ancestors that are higher than another block, lowest first.</summary>
    internal List<ChainNode> PathAbove(ChainNode below)
    {
        List<ChainNode> path = [];
        for (ChainNode step = this; step.Block.Number > below.Block.Number; step = step.Parent!)
        {
            path.Add(step);
        }

        path.Reverse();
        return path;
    }

    internal void Certify(ChunkCertificate certificate)
    {
        // Before its rivals, behind those that were certified earlier: the first certificate decides.
        List<ChainNode> rivals = Parent!.Children;
        rivals.Remove(this);
        rivals.Insert(rivals.FindLastIndex(rival => rival.Certificate is not null) + 1, this);
        Certificate = certificate;
    }

    /// <summary>Puts it before all its rivals, because a lock or a certified proposal has it.</summary>
    internal void Hold()
    {
        IsPassed = false;
        Parent!.Children.Remove(this);
        Parent.Children.Insert(0, this);
    }
}
