using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Attesting;

/// <summary>How a <see cref="MemberRequest"/> ends.</summary>
internal abstract record MemberOutcome
{
    internal const string NoSuchPosition = "The key is no position of this rollup, or too far ahead.";
    internal const string CommitteeUnknown = "The committee is not known here.";

    private MemberOutcome()
    {
    }

    /// <summary>An attestation. Its record is durable.</summary>
    public sealed record Signed(AttestationKind Kind, Signature Signature) : MemberOutcome;

    /// <summary>No signature, and whether asking again can help.</summary>
    public sealed record Declined(string Reason, bool MayRetry = false) : MemberOutcome;
}
