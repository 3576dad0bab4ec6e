using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Locks;

/// <summary>The slots between a checkpoint and its parent. The default is none.</summary>
/// <param name="From">The first slot above the parent's.</param>
/// <param name="Before">The checkpoint's slot.</param>
/// <param name="Lapsed">Slots before the checkpoint's that L1 has passed for good.</param>
public readonly record struct SkippedSlots(ulong From, ulong Before, LapsedSlots Lapsed)
{
    /// <summary>Whether all of them below a slot have lapsed.</summary>
    /// <param name="slot">The first slot that does not matter.</param>
    /// <returns>False while a reorganisation can still bring the checkpoint of one into its window.</returns>
    public bool HaveLapsedBelow(ulong slot) =>
        Math.Min(slot, Before) is var end && (end <= From || (Lapsed.Contains(From) && Lapsed.Contains(end - 1)));
}
