using Cloud.Consensus.Signing;
using Cloud.Protocol.Committees;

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

    /// <summary>Whether <paramref name="Own"/> still binds, and whether the block is on one chain with it.</summary>
    public sealed record Compared(Hash256 Own, bool IsOpen, bool Agrees) : MemberInput;

    /// <summary>What the ledger said.</summary>
    public sealed record LedgerAnswered(LedgerOutcome Outcome) : MemberInput;

    /// <summary>The effect threw an exception.</summary>
    public sealed record Faulted : MemberInput;
}
