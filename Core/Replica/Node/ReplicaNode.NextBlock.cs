using Cloud.Replica.Views;

namespace Cloud.Replica.Node;

// Where the chain goes on.
public sealed partial class ReplicaNode
{
    /// <summary>The earliest place of the block after a view's newest one, if a transaction came now.</summary>
    /// <remarks>A block's time follows from its place, and a slot that starts late still starts with chunk 0.</remarks>
    /// <param name="view">The chain.</param>
    /// <returns>The slot, and the chunk's index in it.</returns>
    public (ulong Slot, uint Index) NextPlace(ReplicaView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        (ulong Slot, uint Index) after = (view.Pending, view.Latest.Proposal?.Header) switch
        {
            ({ } shown, _) => After(shown.Slot, shown.Chunk, shown.Chunk + 1 >= Timetable.ChunksPerSlot),
            (_, { } chunk) => After(chunk.Slot, chunk.Index, chunk.IsLast),
            _ => (view.SettledSlot + 1 ?? 0, 0),
        };
        ulong building = Timetable.Consensus.BuildingSlotAt(_time.GetUtcNow()) ?? 0;
        return after.Slot >= building ? after : (building, 0);

        static (ulong, uint) After(ulong slot, uint index, bool isLast) => isLast ? (slot + 1, 0u) : (slot, index + 1);
    }
}
