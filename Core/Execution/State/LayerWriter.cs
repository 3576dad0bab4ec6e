using Cloud.Protocol.Primitives;

namespace Cloud.Execution.State;

/// <summary>Turns the layers above the disk into the leaves, the code and the history of one commit.</summary>
internal static class LayerWriter
{
    /// <param name="batch">Gets the records.</param>
    /// <param name="layers">In order, from the one above the disk.</param>
    /// <param name="extent">What the disk has afterwards.</param>
    public static void Write(
        StateBatch batch, List<(StateLayer Layer, LayerContent Content)> layers, StateExtent extent)
    {
        // A leaf that several blocks change is written once.
        Dictionary<LeafKey, byte[]> after = [];
        foreach (IGrouping<ulong, (StateLayer Layer, LayerContent Content)> block in
            layers.GroupBy(static part => part.Layer.BlockNumber))
        {
            Dictionary<LeafKey, byte[]> before = [];
            foreach (LeafChange leaf in block.SelectMany(static part => part.Content.Update.Leaves))
            {
                _ = before.TryAdd(leaf.Key, leaf.Before);
                after[leaf.Key] = leaf.After;
            }

            foreach ((Hash256 hash, ReadOnlyMemory<byte> code) in block.SelectMany(part => part.Content.Changes.Code))
            {
                batch.PutCode(in hash, code.Span);
            }

            // Nobody reads what the oldest block has replaced, and a genesis block can be large.
            if (block.Key >= extent.Head.OldestBlock)
            {
                Dictionary<LeafKey, byte[]> kept = block.Key > extent.Head.OldestBlock ? before : [];
                batch.PutBlock(extent.SegmentOf(block.Key), block.Key, block.Last().Layer.StateRoot, kept);
            }
        }

        LeafKey[] keys = [.. after.Keys];
        keys.AsSpan().Sort();
        foreach (LeafKey key in keys)
        {
            batch.PutLeaf(in key, after[key]);
        }
    }
}
