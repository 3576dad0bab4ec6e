namespace Cloud.Execution.State;

/// <summary>What a layer changes.</summary>
/// <param name="Changes">The changes; nobody writes to them any more.</param>
/// <param name="StorageRoots">The new storage roots of the changed accounts that have storage, or had some.</param>
/// <param name="Leaves">The same changes as the disk takes them, in their order.</param>
internal sealed record LayerUpdate(
    StateChanges Changes, Dictionary<Address, Hash256> StorageRoots, List<LeafChange> Leaves)
{
    /// <summary>Joins the updates of layers, oldest first.</summary>
    public static LayerUpdate Join(IEnumerable<LayerUpdate> updates)
    {
        LayerUpdate joined = new(new StateChanges(), [], []);
        foreach (LayerUpdate update in updates)
        {
            joined.Changes.AppendShared(update.Changes);
            joined.Leaves.AddRange(update.Leaves);
            foreach ((Address address, Hash256 root) in update.StorageRoots)
            {
                joined.StorageRoots[address] = root;
            }
        }

        return joined;
    }
}

/// <summary>A leaf's values as they are stored; empty for none.</summary>
/// <param name="Key">The leaf.</param>
/// <param name="Before">Null clears all slots of the owner. A simulation may do that, so they are not listed.</param>
/// <param name="After">The new value.</param>
internal readonly record struct LeafChange(LeafKey Key, byte[]? Before, byte[] After);
