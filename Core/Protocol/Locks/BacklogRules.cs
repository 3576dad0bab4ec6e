namespace Cloud.Protocol.Locks;

/// <summary>How far a chain may run ahead of L1 on locked checkpoints. The deployment fixes both values.</summary>
/// <param name="MaxSlots">Most slots from the oldest that L1 lacks to the one being built, both counted.</param>
/// <param name="ForcedAfter">Slots after its own in which the contract lets a message from L1 be left behind.</param>
public sealed record BacklogRules(ulong MaxSlots, ulong ForcedAfter)
{
    /// <summary>The largest bound. A node keeps the headers and the lock of each slot of a backlog in memory.</summary>
    public const ulong MostSlots = 1024;

    /// <summary>Slots beyond the bound for which committees must be known and a message must not be forced.</summary>
    /// <remarks>A slot is built during the one before it, and a committee is drawn a little into an epoch.</remarks>
    public const ulong Margin = 2;

    /// <summary>The share of the bound for which a checkpoint may wait. The rest is for a slow L1.</summary>
    public const double WaitingShare = 0.75;

    /// <summary>The slots for which a checkpoint waits for a posting batch by default.</summary>
    /// <param name="bound">Slots that the chain may run ahead of L1.</param>
    /// <returns>At least 0. It leaves <see cref="Margin"/> for the lock and the posting.</returns>
    public static double DefaultWait(double bound) => Math.Max(0, Math.Min(bound * WaitingShare, bound - Margin));

    /// <summary>Checks the values.</summary>
    /// <returns>The broken rule; null where both hold.</returns>
    public string? Check() =>
        MaxSlots is < 1 or > MostSlots ? $"The backlog's bound is {MaxSlots} slots; it is from 1 to {MostSlots}."
        : MaxSlots + Margin > ForcedAfter
            ? $"The backlog's bound is {MaxSlots} slots, and a message from L1 is forced after {ForcedAfter}. "
            + $"The deadline of forced inclusion must be at least {Margin} slots longer than the bound."
        : null;
}
