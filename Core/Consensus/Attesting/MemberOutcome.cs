using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Attesting;

/// <summary>How a <see cref="MemberRequest"/> ends.</summary>
internal abstract record MemberOutcome
{
    internal const string NoSuchPosition = "The key is no position of this rollup, or too far ahead.";
    internal const string CommitteeUnknown = "The committee is not known here.";
    internal const string OtherParent = "Another checkpoint than its parent ends with the block below it.";
    internal const string LockWindowOver = "Votes to lock this checkpoint are no longer counted.";

    private MemberOutcome()
    {
    }

    /// <summary>An attestation or a lock vote. Its record is durable.</summary>
    public sealed record Signed(AttestationKind Kind, Signature Signature) : MemberOutcome
    {
        /// <summary>The attestation of the prefix that ends with an attested chunk.</summary>
        public PrefixAttestation? Prefix { get; init; }
    }

    /// <summary>A view-change message. It has no signature if an unknown past could contradict it.</summary>
    public sealed record Entered(ulong UnlockedFrom, Signature? Signature) : MemberOutcome;

    /// <summary>No signature, and whether asking again can help.</summary>
    public sealed record Declined(string Reason, bool MayRetry = false) : MemberOutcome;
}
