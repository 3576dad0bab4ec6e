using System.Collections.Immutable;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Watching;

/// <summary>Makes the stored calldata of a posting show what a direct call shows: header, parent and blobs.</summary>
/// <remarks>
/// Proofs, costs, snapshots and the archive of events search the stored calldata for these, and check them by their
/// hashes. So a call that went through another contract is made up for here, once, and for all of them.
/// </remarks>
/// <param name="Transaction">The transaction as L1 gives it.</param>
/// <param name="Parts">The blobs that were posted ahead of it.</param>
internal sealed record PostingRecord(L1TransactionData Transaction, ImmutableArray<Hash256> Parts)
{
    /// <summary>The versioned hashes of all blobs, in order.</summary>
    internal ImmutableArray<Hash256> BlobHashes => [.. Transaction.BlobHashes, .. Parts];

    /// <summary>Why no reader can ever have its blobs, of which only the transaction's own were read.</summary>
    internal BlobRefusal? Fault { get; init; }

    /// <summary>The header of a checkpoint; null where the calldata does not show it.</summary>
    internal CheckpointHeader? FindHeader(CheckpointRecord record) =>
        HeaderSearch.Find(Transaction.Input.Span, record.PayloadHash);

    /// <summary>Adds to the stored transaction what it does not show of a checkpoint.</summary>
    internal void Complete(StoredWatcher watcher, PostedCheckpoint posted, CheckpointHeader header)
    {
        if (Shows(Transaction))
        {
            return;
        }

        _ = watcher.Find(log =>
        {
            L1TransactionData stored = log.FindTransaction(posted.Transaction, posted.Block.Number) ?? Transaction;
            if (log.FindBlock(posted.Block.Hash) is not null && !Shows(stored))
            {
                // In front, because only the beginning of long calldata is searched.
                log.Add(stored with { Input = (byte[])[.. CallOf(posted.Record, header), .. stored.Input.Span] });
            }

            return log;
        });

        bool Shows(L1TransactionData sent) =>
            posted.IsPostedBy(sent) && posted.FindParents(sent).Contains(header.Parent);
    }

    private byte[] CallOf(CheckpointRecord record, CheckpointHeader header)
    {
        if (!record.IsInsideBatch)
        {
            IReadOnlyList<Hash256>[] parts = Parts.IsEmpty ? [] : [Parts];
            return RollupCalls.ProposeWith(default, default, header.Encode(), record.DepositCount, [], parts).ToArray();
        }

        byte[] entry = new byte[Hash256.Length + LockedBatch.EntryLength];
        header.Parent.CopyTo(entry);
        LockedBatch.WriteEntry(entry.AsSpan(Hash256.Length), record.Slot, record.DepositCount, record.PayloadHash);
        return entry;
    }
}
