using System.Collections.Immutable;
using Cloud.L1.Sending;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Whether a posting of locked checkpoints could be put together.</summary>
internal abstract record PostingDraft
{
    private PostingDraft()
    {
    }

    /// <summary>It can be queued.</summary>
    /// <param name="Posting">The transaction that posts the checkpoints.</param>
    /// <param name="GasLimit">Its gas by the table.</param>
    /// <param name="Parts">The blobs of each transaction that has to go before it.</param>
    internal sealed record Ready(LockedPosting Posting, ulong GasLimit, ImmutableArray<ImmutableArray<Hash256>> Parts)
        : PostingDraft;

    /// <summary>The checkpoints do not fit one transaction.</summary>
    internal sealed record TooLarge : PostingDraft;

    /// <summary>Trying again can help.</summary>
    /// <param name="Reason">What is missing, or the contract's rule.</param>
    /// <param name="IsOutage">Whether L1 did not answer, which says nothing about the posting.</param>
    internal sealed record Failed(string Reason, bool IsOutage = false) : PostingDraft;
}
