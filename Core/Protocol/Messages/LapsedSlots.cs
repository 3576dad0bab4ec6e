namespace Cloud.Protocol.Messages;

/// <summary>Slots without a checkpoint whose windows a settled L1 block has closed. The default is none.</summary>
/// <remarks>Attestations alone get nothing of them to L1 any more, not by a reorganisation either.</remarks>
/// <param name="From">The first one.</param>
/// <param name="Before">The one after the last.</param>
public readonly record struct LapsedSlots(ulong From, ulong Before)
{
    /// <summary>Whether a slot is one of them.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>False where its checkpoint is on L1, may still get there, or that is not known.</returns>
    public bool Contains(ulong slot) => slot >= From && slot < Before;
}
