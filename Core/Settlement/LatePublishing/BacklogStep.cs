namespace Cloud.Settlement.LatePublishing;

/// <summary>What a <see cref="BacklogPoster"/> has done or seen.</summary>
public abstract record BacklogStep
{
    private BacklogStep()
    {
    }

    /// <summary>Locked checkpoints are in the publisher's queue.</summary>
    /// <param name="FirstSlot">The first one's slot.</param>
    /// <param name="LastSlot">The last one's slot.</param>
    /// <param name="Checkpoints">How many; more than one are a batch.</param>
    public sealed record Queued(ulong FirstSlot, ulong LastSlot, int Checkpoints) : BacklogStep;

    /// <summary>Locked checkpoints that were queued here are on L1.</summary>
    /// <param name="LastSlot">The last one's slot.</param>
    /// <param name="Checkpoints">How many; more than one are a batch.</param>
    /// <param name="Blobs">The blobs of the transaction that posted them.</param>
    public sealed record Posted(ulong LastSlot, int Checkpoints, int Blobs) : BacklogStep;

    /// <summary>A batch has failed, so its checkpoints go one by one.</summary>
    /// <param name="FirstSlot">The first one's slot.</param>
    /// <param name="LastSlot">The last one's slot.</param>
    /// <param name="Reason">Why, such as the members' refusals.</param>
    public sealed record Unbatched(ulong FirstSlot, ulong LastSlot, string Reason) : BacklogStep;

    /// <summary>A checkpoint is due and cannot be queued. It is tried again.</summary>
    /// <param name="Slot">Its slot.</param>
    /// <param name="Reason">Why, such as the contract's rule.</param>
    /// <param name="Wait">Time until the next attempt.</param>
    public sealed record Delayed(ulong Slot, string Reason, TimeSpan Wait) : BacklogStep;
}
