using Cloud.Protocol.Time;

namespace Cloud.Protocol.Deposits;

/// <summary>The contract's rule of forced inclusion: <c>_checkMessages</c> in contracts/src/InboxChecks.sol.</summary>
/// <remarks>It depends on the slot of the checkpoint's parent, and not on when the checkpoint is posted.</remarks>
/// <param name="timetable">The rollup's timetable.</param>
/// <param name="forcedAfter">Slots after its own in which a message may be left behind, from 1.</param>
public sealed class ForcedInclusion(ConsensusTimetable timetable, ulong forcedAfter)
{
    /// <summary>Whether a checkpoint must consume a message, if its slot has room for it.</summary>
    /// <param name="queuedAt">The time of the L1 block that has the message.</param>
    /// <param name="parentSlot">The slot of the checkpoint's parent; 0 for genesis.</param>
    /// <returns>True if the contract refuses a checkpoint that leaves it behind.</returns>
    public bool IsDue(DateTimeOffset queuedAt, ulong parentSlot) =>
        parentSlot > (timetable.SlotAt(queuedAt) ?? 0) + forcedAfter;

    /// <summary>Finds the message for which the contract refuses a checkpoint.</summary>
    /// <param name="inbox">The messages that L1 shows.</param>
    /// <param name="parentSlot">The slot of the checkpoint's parent; 0 for genesis.</param>
    /// <param name="before">Messages consumed before the checkpoint.</param>
    /// <param name="count">Messages consumed with it.</param>
    /// <returns>Null if none of this inbox is left behind.</returns>
    public InboxMessage? FindLeftBehind(Inbox inbox, ulong parentSlot, ulong before, ulong count) =>
        count < DepositRule.Choose(inbox, before, DepositLimits.Default)
        && inbox[count + 1] is var next
        && IsDue(DateTimeOffset.FromUnixTimeSeconds((long)next.Timestamp), parentSlot)
            ? next
            : null;
}
