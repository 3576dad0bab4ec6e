using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Locks;

namespace Cloud.Settlement.LatePublishing;

/// <summary>A member's answer to the request to sign a batch.</summary>
public abstract record BatchVote
{
    private BatchVote()
    {
    }

    /// <summary>It has signed.</summary>
    /// <param name="Signature">Of <see cref="LockedBatch.MessageOf"/>; not verified yet.</param>
    public sealed record Signed(Signature Signature) : BatchVote;

    /// <summary>It has not.</summary>
    /// <param name="Fault">Why.</param>
    public sealed record Refused(LockedBatchFault Fault) : BatchVote;
}
