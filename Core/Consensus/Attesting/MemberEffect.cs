using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Attesting;

/// <summary>What a <see cref="MemberMachine"/> wants done next for a request.</summary>
internal abstract record MemberEffect
{
    private MemberEffect()
    {
    }

    /// <summary>Answered by <see cref="MemberInput.CommitteeFound"/>.</summary>
    public sealed record FindCommittee(ulong Slot) : MemberEffect;

    /// <summary>Answered by <see cref="MemberInput.Compared"/>. Own is the highest attested block.</summary>
    public sealed record Compare(Hash256 Own, Hash256 Block) : MemberEffect;

    /// <summary>Answered by <see cref="MemberInput.LedgerAnswered"/>.</summary>
    /// <param name="Statement">What to sign.</param>
    /// <param name="RetryUntil">How long a failing ledger is asked again; null for one attempt.</param>
    public sealed record Sign(Statement Statement, DateTimeOffset? RetryUntil) : MemberEffect;

    /// <summary>The request ends, with the answer that a running request for the same payload will get.</summary>
    public sealed record Join(long Request) : MemberEffect;

    /// <summary>The request ends.</summary>
    public sealed record Answer(MemberOutcome Outcome) : MemberEffect;
}
