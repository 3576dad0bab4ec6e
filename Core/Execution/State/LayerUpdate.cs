using Cloud.Protocol.Primitives;

namespace Cloud.Execution.State;

/// <summary>What a layer changes.</summary>
/// <param name="Changes">The changes; nobody writes to them any more.</param>
/// <param name="StorageRoots">The new storage roots of the changed accounts that have storage, or had some.</param>
internal sealed record LayerUpdate(StateChanges Changes, Dictionary<Address, Hash256> StorageRoots)
{
    /// <summary>Joins the updates of layers, oldest first.</summary>
    public static LayerUpdate Join(IEnumerable<LayerUpdate> updates)
    {
        LayerUpdate joined = new(new StateChanges(), []);
        foreach (LayerUpdate update in updates)
        {
            joined.Changes.AppendShared(update.Changes);
            foreach ((Address address, Hash256 root) in update.StorageRoots)
            {
                joined.StorageRoots[address] = root;
            }
        }

        return joined;
    }
}
