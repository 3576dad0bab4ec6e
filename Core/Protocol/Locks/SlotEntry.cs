namespace Cloud.Protocol.Locks;

/// <summary>What a member says on entering a slot. From then on it signs nothing for slots before.</summary>
/// <param name="Member">Place of the member in its committee.</param>
/// <param name="Slot">The slot that it enters.</param>
/// <param name="High">The highest certified point that it knows.</param>
public readonly record struct SlotEntry(int Member, ulong Slot, LockPoint High);
