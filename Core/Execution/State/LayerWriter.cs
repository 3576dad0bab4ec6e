namespace Cloud.Execution.State;

/// <summary>Turns the layers above the disk into the leaves, the code and the history of one commit.</summary>
internal static class LayerWriter
{
    /// <param name="disk">The state below the layers.</param>
    /// <param name="batch">Gets the records.</param>
    /// <param name="layers">In order, from the one above the disk.</param>
    /// <param name="extent">What the disk has afterwards.</param>
    public static void Write(
        DiskState disk, StateBatch batch, List<(StateLayer Layer, LayerContent Content)> layers, StateExtent extent)
    {
        // A leaf that several blocks change is written once.
        Dictionary<LeafKey, byte[]> after = [];
        foreach (IGrouping<ulong, (StateLayer Layer, LayerContent Content)> block in
            layers.GroupBy(static part => part.Layer.BlockNumber))
        {
            Dictionary<LeafKey, byte[]> before = [];
            foreach (LeafChange leaf in block.SelectMany(static part => part.Content.Update.Leaves)
                .SelectMany(one => one.Before is null ? Clear(disk, one.Key.Owner, after) : [one]))
            {
                _ = before.TryAdd(leaf.Key, leaf.Before!);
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

    /// <summary>Deletes each slot that an account has on disk, or after the changes so far.</summary>
    private static LeafChange[] Clear(DiskState disk, Hash256 owner, Dictionary<LeafKey, byte[]> after) =>
    [
        .. after.Where(one => one.Key.Owner == owner).Select(static one => new LeafChange(one.Key, one.Value, []))
            .Concat(disk.Scan(disk.Extent?.Head.BlockNumber ?? 0, owner)
                .Select(slot => new LeafChange(new LeafKey(owner, slot.Key), slot.Value.ToArray(), [])))
            .DistinctBy(static one => one.Key),
    ];
}
