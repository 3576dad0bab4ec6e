namespace Cloud.Protocol.Batches;

/// <summary>A part of a slot, in which each producer may have one batch.</summary>
/// <param name="Slot">The slot, whose committee produces and signs.</param>
/// <param name="Index">Number of the round in the slot, from 0.</param>
public readonly record struct BatchRound(ulong Slot, uint Index)
{
    /// <summary>Whether it comes later than another one.</summary>
    public bool IsAfter(BatchRound other) => (Slot, Index).CompareTo((other.Slot, other.Index)) > 0;
}
