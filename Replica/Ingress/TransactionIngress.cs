using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Node;

/// <summary>Adds transactions to the mempool, and journals those that it accepts or evicts.</summary>
internal sealed class TransactionIngress(
    TransactionPool pool,
    Intake intake,
    TurnQueue turns,
    NodeJournal journal,
    TransactionStatuses statuses,
    CurrentView view,
    RunAheadGuard? runAhead)
{
    /// <summary>Submits a transaction of a client or of another node. Thread-safe.</summary>
    /// <returns>Completes when the transaction is durable or rejected.</returns>
    internal async Task<SubmitOutcome> SubmitAsync(ReadOnlyMemory<byte> raw, Hash256? anchor, bool isOwn)
    {
        if (anchor is { } named && view.Value.FindAnchor(in named) is null)
        {
            return new SubmitOutcome.AnchorUnknown(named);
        }

        // Decoding, sender recovery and the mempool's checks are most of the work, so they run on the callers' threads.
        SubmittedTransaction submission = new(pool, turns, this, anchor, isOwn);
        if (!isOwn)
        {
            submission.Follow(pool.Add(raw.Span, anchor));
        }
        else if (pool.TryScreen(raw.Span, out Transaction? transaction, out PoolRefusal? refusal))
        {
            if (runAhead?.Reject() is { } stop)
            {
                return new SubmitOutcome.WaitsForL1(stop);
            }

            intake.Take(transaction, submission);
        }
        else
        {
            return new SubmitOutcome.Refused(refusal);
        }

        // Awaited, so that the answer arrives on the caller's scheduler even when it is combined with other tasks:
        // a simulation has no other thread.
        return await submission.Task;
    }

    /// <summary>Submits those transactions of a batch that the mempool lacks. Thread-safe.</summary>
    /// <remarks>
    /// A rejected one is skipped. The node that accepted it evicts it for the same reason, and reports that.
    /// </remarks>
    internal void SubmitMissing(Batch batch)
    {
        for (int i = 0; i < batch.Transactions.Length; i++)
        {
            if (!pool.TryGet(batch.Hashes[i], out _))
            {
                _ = SubmitAsync(batch.Transactions[i].Memory, batch.AnchorAt(i), isOwn: false);
            }
        }
    }

    /// <summary>Queues the mempool's evictions for a turn. Runs on whichever thread changed the mempool.</summary>
    internal void OnPoolChanged(IReadOnlyList<PoolChange> changes)
    {
        List<PoolChange>? dropped = null;
        foreach (PoolChange change in changes)
        {
            if (change.Status is PoolStatus.Dropped)
            {
                (dropped ??= []).Add(change);
            }
        }

        if (dropped is not null)
        {
            turns.Tell(now =>
            {
                foreach (PoolChange change in dropped)
                {
                    Drop(change.Hash, ((PoolStatus.Dropped)change.Status).Reason.Message, now);
                }
            });
        }
    }

    /// <summary>Journals a transaction that the mempool accepted. Called in turns only.</summary>
    internal SubmitOutcome.Accepted HandleSubmission(
        PoolAdmission.Added added, Hash256? anchor, bool isOwn, DateTimeOffset now)
    {
        Hash256 hash = added.Transaction.Hash;
        journal.Record(new NodeRecord.Submitted(now, added.Transaction.Raw, hash, isOwn, anchor));
        journal.Raise(new ReplicaEvent.TransactionAccepted(added.Transaction, added.Sender, isOwn, anchor), now);
        journal.Raise(statuses.Accepted(in hash, now).Changes, now);
        return new SubmitOutcome.Accepted(hash, added.IsPending);
    }

    /// <summary>Journals a transaction that the mempool evicted. Called in turns only.</summary>
    internal void Drop(in Hash256 hash, string reason, DateTimeOffset now)
    {
        // It may have been submitted again or included in a block since.
        if (statuses.Find(in hash) is { Status: TransactionStatus.Pending or TransactionStatus.Stored }
            && !pool.TryGet(in hash, out _))
        {
            journal.Record(new NodeRecord.Dropped(now, hash, reason));
            journal.Raise(statuses.Dropped(in hash, reason, now).Changes, now);
        }
    }
}
