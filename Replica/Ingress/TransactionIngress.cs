using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;

namespace Cloud.Replica.Node;

/// <summary>Adds transactions to the mempool, and journals those that it accepts or evicts.</summary>
internal sealed class TransactionIngress(
    TransactionPool pool,
    Intake intake,
    TurnQueue turns,
    NodeJournal journal,
    TransactionStatuses statuses,
    TransactionHistories histories,
    TransactionAnchors anchors,
    CurrentView view,
    RunAheadGuard? runAhead)
{
    /// <summary>Submits a transaction of a client or of another node. Thread-safe.</summary>
    /// <returns>Completes when the transaction is durable or rejected.</returns>
    internal async Task<SubmitOutcome> SubmitAsync(ReadOnlyMemory<byte> raw, Hash256? anchor, bool isOwn)
    {
        if (anchor is { } named && view.Value.FindAnchor(in named) is null)
        {
            if (!isOwn)
            {
                await KeepAnchorAsync(raw.ToArray(), named);
            }

            return new SubmitOutcome.AnchorUnknown(named);
        }

        // Decoding, sender recovery and the mempool's checks are most of the work, so they run on the callers' threads.
        SubmittedTransaction submission = new(pool, turns, this, anchor, isOwn);
        if (!isOwn)
        {
            PoolAdmission admission = pool.Add(raw.Span, anchor);
            submission.Follow(admission);
            if (anchor is { } late
                && admission is PoolAdmission.Refused { Reason: PoolRefusal.AlreadyKnown or PoolRefusal.NonceTooLow })
            {
                await KeepAnchorAsync(raw.ToArray(), late);
            }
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
            if (!pool.TryGet(batch.Hashes[i], out _)
                || (batch.AnchorAt(i) is not null && pool.AnchorOf(batch.Hashes[i]) is null))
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
        anchors.Set(in hash, anchor);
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

    /// <summary>Keeps the anchor of another node's transaction that this one gets, or has got, in a block.</summary>
    private Task<bool> KeepAnchorAsync(byte[] raw, Hash256 anchor)
    {
        Hash256 hash = Keccak256.Hash(raw);
        return turns.AskAsync(Keep, static () => false);

        bool Keep(DateTimeOffset now)
        {
            // No signature covers an anchor, so a peer must not change what was submitted here.
            TransactionStatus? status = statuses.Find(in hash)?.Status;
            if (anchors.Find(hash) is not null || raw is [(byte)TransactionType.Deposit, ..]
                || (histories.Find(in hash).First?.Status ?? status) is TransactionStatus.Pending)
            {
                return false;
            }

            if (status is null or TransactionStatus.Dropped)
            {
                // A record now would put the transaction into the mempool after a restart.
                anchors.SetEarly(in hash, anchor);
            }
            else
            {
                anchors.Set(in hash, anchor);
                pool.AddAnchor(in hash, in anchor);
                journal.Record(new NodeRecord.Submitted(now, raw, hash, IsOwn: false, anchor));
            }

            return true;
        }
    }
}
