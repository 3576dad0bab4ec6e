using Cloud.Consensus.Signing;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;

namespace Cloud.Consensus.Attesting;

/// <summary>What a <see cref="MemberMachine"/> is told: a request, or the result of its last effect.</summary>
internal abstract record MemberInput
{
    private MemberInput()
    {
    }

    /// <summary>A request begins.</summary>
    public sealed record Asked(MemberRequest Request) : MemberInput;

    /// <summary>The committee of the slot; null if it is not known here.</summary>
    public sealed record CommitteeFound(Committee? Committee) : MemberInput;

    /// <summary>What the block stands on, and why the validator's lock forbids it, if it does.</summary>
    public sealed record GroundFound(LockGround? Ground, LockRefusal? Refusal) : MemberInput
    {
        /// <summary>For a lock vote: whether the slot has its lock, or this member's vote, already.</summary>
        public bool IsBound { get; init; }
    }

    /// <summary>Whether the parent checkpoint is locked or deep in L1.</summary>
    public sealed record ParentChecked(bool IsHeld) : MemberInput;

    /// <summary>Whether <paramref name="Own"/> still binds, and whether the block is on one chain with it.</summary>
    public sealed record Compared(Hash256 Own, bool IsOpen, bool Agrees) : MemberInput;

    /// <summary>Whether no earlier slot can still get a certificate or a lock.</summary>
    public sealed record EarlierSlotsChecked(bool AreOver) : MemberInput;

    /// <summary>What the ledger said. Only a view-change message has <paramref name="UnlockedFrom"/>.</summary>
    public sealed record LedgerAnswered(LedgerOutcome Outcome, ulong UnlockedFrom = 0) : MemberInput
    {
        /// <summary>What it said about the prefix; null if it was not asked.</summary>
        public LedgerOutcome? Prefix { get; init; }
    }

    /// <summary>The effect threw an exception.</summary>
    public sealed record Faulted : MemberInput;
}
