using static System.FormattableString;

namespace Cloud.Protocol.Proposing;

/// <summary>Why a slot is neither built nor attested until L1 goes on.</summary>
public abstract record RunAheadStop
{
    private RunAheadStop()
    {
    }

    /// <summary>The cause as one sentence, without a full stop.</summary>
    public abstract string Cause { get; }

    /// <summary>The backlog has reached its bound.</summary>
    /// <param name="OldestSlot">The slot of the oldest locked checkpoint that is not on L1.</param>
    /// <param name="MaxSlots">The bound.</param>
    public sealed record BacklogFull(ulong OldestSlot, ulong MaxSlots) : RunAheadStop
    {
        /// <inheritdoc/>
        public override string Cause =>
            Invariant($"L1 does not have the blocks of slot {OldestSlot} yet, and the chain may run at most ")
            + Invariant($"{MaxSlots} slots ahead of L1 (--max-backlog)");
    }

    /// <summary>L1 blocks that the node has not seen may have a message that the slot must consume.</summary>
    /// <param name="ForcedAfter">The deadline of forced inclusion, in slots.</param>
    public sealed record L1Unseen(ulong ForcedAfter) : RunAheadStop
    {
        /// <inheritdoc/>
        public override string Cause =>
            Invariant($"This node has seen no L1 block of the last {ForcedAfter} slots, the deadline of forced ")
            + "inclusion, so L1 could refuse the next checkpoint";
    }

    /// <summary>The chain consumes messages that L1 does not show to this node.</summary>
    public sealed record MessagesUnknown : RunAheadStop
    {
        /// <inheritdoc/>
        public override string Cause => "The chain consumes messages that L1 does not show to this node";
    }

    /// <summary>The slot leaves out a message that is due, although it has room for it.</summary>
    /// <param name="Index">The message's place in the inbox.</param>
    public sealed record MessageLeftBehind(ulong Index) : RunAheadStop
    {
        /// <inheritdoc/>
        public override string Cause =>
            Invariant($"The slot leaves out message {Index} from L1, whose deadline of forced inclusion has passed");
    }
}
