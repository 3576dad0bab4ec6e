using System.Collections.Immutable;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Publishing;

/// <summary>The queued postings of locked checkpoints that can still land, each on top of the one before.</summary>
/// <remarks>
/// It follows from L1's tip and the publisher's state alone. So a restart, a reorganisation and a lost race need no
/// rules of their own: a posting that is not in the chain is cancelled, and a new one is queued at the chain's end.
/// </remarks>
/// <param name="Transactions">Their transactions in nonce order, with those that post blobs ahead.</param>
/// <param name="End">The hash of the last checkpoint that they post; L1's tip if there is none.</param>
/// <param name="EndBlobsHash">What the contract keeps of that checkpoint's blobs.</param>
internal sealed record PostingChain(ImmutableArray<QueuedPublication> Transactions, Hash256 End, Hash256 EndBlobsHash)
{
    /// <summary>Whether no posting is on its way.</summary>
    public bool IsEmpty => Transactions.IsEmpty;

    /// <summary>Finds the chain.</summary>
    /// <param name="ledger">The publisher's state.</param>
    /// <param name="tip">The contract's newest checkpoint.</param>
    /// <param name="canSend">Whether a transaction can be sent again, given its lane's key if it has one.</param>
    public static PostingChain Of(
        PublicationLedger ledger, CheckpointRecord tip, Func<QueuedPublication, Address?, bool> canSend)
    {
        ILookup<Hash256, (Address Key, LaneItem Item)> items = ledger.Lanes
            .SelectMany(static lane => lane.Items.Select(item => (lane.Publisher, item)))
            .ToLookup(static each => each.item.Job.Checkpoint, static each => (each.Publisher, each.item));
        PostingChain chain = new([], tip.PayloadHash, tip.BlobsHash);
        bool hasGap = false;

        // A posting is always queued after the one that it builds on.
        foreach (QueuedPublication[] transactions in ledger.Queue.Where(static queued => queued.Posting is not null)
            .GroupBy(static queued => queued.Checkpoint, static (_, group) => group.ToArray()))
        {
            if (transactions[^1] is { Part: null, Posting: { } posting } last
                && last.Parent == chain.End && posting.ParentBlobsHash == chain.EndBlobsHash
                && CanLand(transactions))
            {
                chain = new(chain.Transactions.AddRange(transactions), posting.Last, posting.BlobsHash);
                hasGap |= transactions.Any(queued => !items.Contains(queued.Job.Checkpoint));
            }
        }

        return chain;

        // A transaction with a nonce behind one without would be mined first, and revert.
        bool CanLand(QueuedPublication[] transactions)
        {
            bool isBehindGap = hasGap;
            foreach (QueuedPublication queued in transactions)
            {
                (Address key, LaneItem? item) = items[queued.Job.Checkpoint].LastOrDefault();
                if (!canSend(queued, item is null ? null : key) || (item is not null && isBehindGap)
                    || item is { Inclusion.Succeeded: false } or { Last.IsCancel: true })
                {
                    return false;
                }

                isBehindGap |= item is null;
            }

            return true;
        }
    }

    /// <summary>Whether it posts the checkpoint of a slot above L1's tip.</summary>
    public bool Covers(ulong slot) => !IsEmpty && slot <= Transactions[^1].Job.Slot;
}
