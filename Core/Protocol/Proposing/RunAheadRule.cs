using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Proposing;

/// <summary>How far the chain runs ahead of L1 (docs/internals/backlog.md), for proposers and validators.</summary>
/// <param name="bounds">The rollup's bounds.</param>
/// <param name="timetable">Its timetable.</param>
public sealed class RunAheadRule(BacklogRules bounds, ConsensusTimetable timetable)
{
    private readonly ForcedInclusion _forced = new(timetable, bounds.ForcedAfter);

    /// <summary>The rollup's bounds.</summary>
    public BacklogRules Bounds => bounds;

    /// <summary>The backlog's length in slots. Slots without a checkpoint count too.</summary>
    /// <param name="slot">The slot that is being built.</param>
    /// <param name="oldest">The slot of the oldest locked checkpoint that is not on L1; null for none.</param>
    /// <returns>0 without a backlog.</returns>
    public static ulong LengthAt(ulong slot, ulong? oldest) => oldest < slot ? slot - oldest.Value : 0;

    /// <summary>Checks that a slot is not too far ahead of what L1 has, and of what the node has seen of L1.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="parentSlot">The slot of its checkpoint's parent; 0 for genesis.</param>
    /// <param name="oldest">The slot of the oldest locked checkpoint that is not on L1; null for none.</param>
    /// <param name="seenUntil">The node knows every message that L1 has queued before this time.</param>
    /// <returns>Null if it is not.</returns>
    public RunAheadStop? CheckDistance(ulong slot, ulong parentSlot, ulong? oldest, DateTimeOffset seenUntil) =>
        oldest is { } first && LengthAt(slot, first) >= bounds.MaxSlots
            ? new RunAheadStop.BacklogFull(first, bounds.MaxSlots)
            : _forced.IsDue(seenUntil, parentSlot) ? new RunAheadStop.L1Unseen(bounds.ForcedAfter) : null;

    /// <summary>Checks a slot's deposits against the messages that the node has seen.</summary>
    /// <param name="inbox">The messages that L1 shows.</param>
    /// <param name="parentSlot">The slot of the checkpoint's parent; 0 for genesis.</param>
    /// <param name="before">The inbox's running hash before the slot.</param>
    /// <param name="after">The running hash that the slot names.</param>
    /// <returns>Null if the contract accepts them.</returns>
    public RunAheadStop? CheckMessages(Inbox inbox, ulong parentSlot, in Hash256 before, in Hash256 after)
    {
        ArgumentNullException.ThrowIfNull(inbox);
        if (inbox.CountAt(in before) is not { } consumed || inbox.CountAt(in after) is not { } count)
        {
            return new RunAheadStop.MessagesUnknown();
        }

        return _forced.FindLeftBehind(inbox, parentSlot, consumed, count) is { } message
            ? new RunAheadStop.MessageLeftBehind(message.Index)
            : null;
    }
}
