using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Watching;

/// <summary>Ties a part from a store that nobody trusts to what the watcher has read from L1 itself.</summary>
/// <remarks>
/// Messages, committees and the lists of batches are checked when the blocks are executed, which needs the older parts.
/// </remarks>
internal static class LogPartCheck
{
    /// <summary>Finds what cannot be true about a part.</summary>
    /// <param name="part">The part.</param>
    /// <param name="stayed">Its checkpoints that the contract had not removed at the origin, newest first.</param>
    /// <param name="origin">The contract at the log's origin, from L1.</param>
    /// <param name="parents">What the checkpoint above them names as its parent, unless the origin has them.</param>
    /// <returns>The rest of a sentence about the file; null for no fault.</returns>
    public static string? FindFault(
        LogPart part, List<PostedCheckpoint> stayed, RollupState origin, ImmutableArray<Hash256> parents)
    {
        ILookup<Hash256, PostingRecord> postings = part.Postings.ToLookup(static one => one.Id);
        ILookup<Hash256, L1TransactionData> transactions = part.Transactions.ToLookup(static one => one.Hash);
        foreach (PostedCheckpoint posted in stayed)
        {
            if (origin.At(posted.Number) is { } known ? known != posted : !parents.Contains(posted.Record.PayloadHash))
            {
                return $"has another checkpoint {posted.Number} than the one that L1 has proven";
            }

            IEnumerable<PostingRecord> found = postings[PostingRecord.IdOf(posted)]
                .Concat(transactions[posted.Transaction].Select(sent => PostingRecord.Of(posted, sent)));
            if (found.Take(2).ToArray() is not [var posting] || !posting.Fits(posted))
            {
                return $"lacks the transaction that posted checkpoint {posted.Number}";
            }

            if (posting.Header is { } header && header.Slot != posted.Record.Slot)
            {
                return $"has another slot for checkpoint {posted.Number} than its header";
            }

            parents = posting.Parents;
        }

        // Such a proof would take the place of the one that L1 has.
        return part.Blocks.SelectMany(static block => block.Logs).Select(RollupEvent.Read)
            .OfType<RollupEvent.EpochProven>().FirstOrDefault(proof => proof.To > origin.Proven.Number) is { } early
            ? $"has a proof of checkpoint {early.To}, which L1 had not proven then"
            : null;
    }
}
