using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Consensus.Attesting;

/// <summary>What a <see cref="MemberMachine"/> wants done next for a request.</summary>
internal abstract record MemberEffect
{
    private MemberEffect()
    {
    }

    /// <summary>Answered by <see cref="MemberInput.CommitteeFound"/>.</summary>
    public sealed record FindCommittee(ulong Slot) : MemberEffect;

    /// <summary>Answered by <see cref="MemberInput.GroundFound"/>.</summary>
    public sealed record FindGround(ulong Slot, Hash256 Block, bool IsCheckpoint = false) : MemberEffect
    {
        /// <summary>The block of a sealed chunk whose prefix is wanted too.</summary>
        public Hash256? Chunk { get; init; }
    }

    /// <summary>The ground of a lock vote. Answered by <see cref="MemberInput.GroundFound"/>.</summary>
    public sealed record FindSkipped(ulong Slot, Hash256 Parent) : MemberEffect;

    /// <summary>Answered by <see cref="MemberInput.ParentChecked"/>.</summary>
    public sealed record CheckParent(Hash256 Checkpoint) : MemberEffect;

    /// <summary>Answered by <see cref="MemberInput.Compared"/>. Own is the highest attested block.</summary>
    public sealed record Compare(Hash256 Own, Hash256 Block) : MemberEffect;

    /// <summary>Answered by <see cref="MemberInput.EarlierSlotsChecked"/>.</summary>
    public sealed record CheckEarlierSlots(ulong Slot) : MemberEffect;

    /// <summary>Answered by <see cref="MemberInput.LedgerAnswered"/>.</summary>
    /// <param name="Statement">What to sign.</param>
    /// <param name="Ground">The ledger checks it against the lock again when it records the signature.</param>
    /// <param name="RetryUntil">How long a failing ledger is asked again; null for one attempt.</param>
    public sealed record Sign(Statement Statement, LockGround? Ground, DateTimeOffset? RetryUntil) : MemberEffect
    {
        /// <summary>A prefix to sign in the same write, if the lock allows it.</summary>
        public Statement? Prefix { get; init; }
    }

    /// <summary>Signs a view-change message. Answered by <see cref="MemberInput.LedgerAnswered"/>.</summary>
    public sealed record SignEntry(ulong Slot) : MemberEffect;

    /// <summary>The request ends, with the answer that a running request for the same payload will get.</summary>
    public sealed record Join(long Request) : MemberEffect;

    /// <summary>The request ends.</summary>
    public sealed record Answer(MemberOutcome Outcome) : MemberEffect;
}
