using System.Diagnostics.CodeAnalysis;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.Prefetching;
using Cloud.Execution.Processing;
using Cloud.Protocol.Batches;
using Cloud.Replica.Events;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;
using Cloud.Replica.Views;
using Cloud.Storage;

namespace Cloud.Replica.Ingress;

/// <summary>Adds transactions to the mempool, and journals those that it accepts or evicts.</summary>
internal sealed class TransactionIngress(
    TransactionPool pool,
    Intake intake,
    TurnQueue turns,
    NodeJournal journal,
    TransactionStatuses statuses,
    TransactionHistories histories,
    TransactionTerms book,
    CurrentView view,
    ConditionChecks checks,
    BackPressure pressure)
{
    /// <summary>Reads ahead for what the mempool takes; null for nobody.</summary>
    internal Prefetcher? Prefetcher { get; init; }

    /// <summary>Submits a transaction of a client or of another node. Thread-safe.</summary>
    /// <returns>Completes when the transaction is in the journal or rejected.</returns>
    internal async Task<SubmitOutcome> SubmitAsync(
        ReadOnlyMemory<byte> raw, InclusionTerms terms, bool isOwn, TermsOrigin origin = TermsOrigin.Trusted)
    {
        // A forwarded one is not lost: the node that has accepted it sends it again while it is pending.
        SubmitOutcome? early = terms.Anchor is { } named && view.Value.FindAnchor(in named) is null
            ? new SubmitOutcome.AnchorUnknown(named)
            : pressure.FindSlowDisk();
        if (early is not null)
        {
            if (!isOwn && !terms.IsEmpty)
            {
                await KeepTermsAsync(raw.ToArray(), terms, origin);
            }

            return early;
        }

        // Decoding, sender recovery and the mempool's checks are most of the work, so they run on the callers' threads.
        SubmittedTransaction submission = new(pool, turns, this, terms, isOwn) { Origin = origin };
        if (!isOwn)
        {
            PoolAdmission? lifted = origin == TermsOrigin.Trusted && terms.Conditions is null && pool.HasConditions
                ? pool.LiftConditions(Keccak256.Hash(raw.Span), terms.Anchor)
                : null;
            PoolAdmission admission = lifted ?? pool.Add(raw.Span, terms, origin);
            submission.Follow(admission);
            if (!terms.IsEmpty
                && admission is PoolAdmission.Refused { Reason: PoolRefusal.AlreadyKnown or PoolRefusal.NonceTooLow })
            {
                await KeepTermsAsync(raw.ToArray(), terms, origin);
            }
        }
        else if (TryScreen(raw.Span, out Transaction? transaction, out PoolRefusal? refusal))
        {
            if (pressure.FindStop() is { } stop)
            {
                return stop;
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

    /// <summary>Submits a client's transactions with conditions, all or none. Thread-safe.</summary>
    internal async Task<SubmitOutcome> SubmitAsync(IReadOnlyList<Bytes> raws, Conditions conditions)
    {
        ArgumentOutOfRangeException.ThrowIfZero(raws.Count);
        List<Transaction> transactions = [];
        foreach (Bytes raw in raws)
        {
            if (!TryScreen(raw.Span, out Transaction? transaction, out PoolRefusal? refusal))
            {
                return new SubmitOutcome.Refused(refusal);
            }

            transactions.Add(transaction);
        }

        if (pressure.FindStop() is { } stop)
        {
            return stop;
        }

        if (checks.FindRefusal(transactions, conditions) is { } failed)
        {
            return new SubmitOutcome.Refused(failed);
        }

        IReadOnlyList<PoolAdmission> admissions = pool.AddAll(transactions, conditions);
        List<Task<SubmitOutcome>> outcomes = [];
        foreach (PoolAdmission admission in admissions)
        {
            SubmittedTransaction submission = new(pool, turns, this, new InclusionTerms(null, conditions), isOwn: true);
            submission.Follow(admission);
            outcomes.Add(submission.Task);
        }

        foreach (Task<SubmitOutcome> outcome in outcomes)
        {
            if (await outcome is not SubmitOutcome.Accepted)
            {
                return await outcome;
            }
        }

        return await outcomes[^1];
    }

    /// <summary>The event of a transaction's record.</summary>
    internal static ReplicaEvent EventOf(Transaction transaction, Address sender, NodeRecord.Submitted record) =>
        new ReplicaEvent.TransactionAccepted(transaction, sender, record.IsOwn, record.Terms.Anchor)
        {
            Conditions = record.Terms.Conditions,
        };

    /// <summary>Holds an answer that a client relies on until the disk has the transaction. Thread-safe.</summary>
    /// <remarks>Turns go on meanwhile, so the transaction is forwarded and built beside the flush.</remarks>
    internal async Task<SubmitOutcome> OnDiskAsync(Task<SubmitOutcome> submission)
    {
        SubmitOutcome outcome = await submission;
        try
        {
            if (outcome is SubmitOutcome.Accepted or SubmitOutcome.Refused { Reason: PoolRefusal.AlreadyKnown })
            {
                await journal.SyncAsync();
            }

            return outcome;
        }
        catch (StorageException exception)
        {
            // The node stops as it does when a turn cannot be stored.
            turns.Tell(_ => throw exception);
            return new SubmitOutcome.StorageFailed(PublicCause.Of(exception));
        }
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
                _ = SubmitAsync(batch.Transactions[i].Memory, new InclusionTerms(batch.AnchorAt(i)), isOwn: false);
            }
        }
    }

    /// <summary>Refuses a batch with a transaction that its sender cannot pay for. Thread-safe.</summary>
    /// <remarks>What the mempool would offer to a producer passes, so that no producer refuses its own batch.</remarks>
    internal BatchRefusal? CheckFunds(Batch batch)
    {
        TransactionRules rules = new() { ChainId = batch.Context.ChainId };
        for (int i = 0; i < batch.Transactions.Length; i++)
        {
            if (pool.Status(batch.Hashes[i]) is PoolStatus.Unknown or PoolStatus.Queued or PoolStatus.Dropped
                && Transaction.Decode(batch.Transactions[i].Span, rules) is TransactionDecoding.Decoded decoded
                && pool.IsUnfunded(decoded.Transaction))
            {
                return new BatchRefusal(BatchFault.Unfunded, $"the sender of {batch.Hashes[i]} cannot pay for it");
            }
        }

        return null;
    }

    /// <summary>Queues the mempool's evictions and changes of terms for a turn. Runs on the changing thread.</summary>
    internal void OnPoolChanged(IReadOnlyList<PoolChange> changes)
    {
        List<PoolChange>? journaled = null;
        foreach (PoolChange change in changes)
        {
            if (change.Status is PoolStatus.Dropped || change.Amended is not null)
            {
                (journaled ??= []).Add(change);
            }
        }

        if (journaled is not null)
        {
            turns.Tell(now => journaled.ForEach(change => HandleChange(change, now)));
        }
    }

    /// <summary>Returns a lost transaction to the mempool, if its anchor is in the chain. Called in turns.</summary>
    internal void Resubmit(Bytes raw, InclusionTerms terms, DateTimeOffset now)
    {
        if ((terms.Anchor is not { } anchor || view.Value.FindAnchor(in anchor) is not null)
            && pool.Add(raw.Span, terms) is PoolAdmission.Added added)
        {
            _ = HandleSubmission(added, terms, isOwn: true, now);
        }
    }

    /// <summary>Journals a transaction that the mempool accepted. Called in turns only.</summary>
    internal SubmitOutcome.Accepted HandleSubmission(
        PoolAdmission.Added added, InclusionTerms terms, bool isOwn, DateTimeOffset now)
    {
        Hash256 hash = added.Transaction.Hash;

        // The newest record counts, so it has what all copies have made of the terms, whichever turn comes last.
        if (!terms.IsEmpty && pool.TermsOf(in hash) is { } joined)
        {
            terms = joined;
        }

        book.Set(in hash, terms);
        NodeRecord.Submitted record = new(now, added.Transaction.Raw, hash, isOwn, terms);
        journal.Record(record);
        journal.Raise(EventOf(added.Transaction, added.Sender, record), now);
        journal.Raise(statuses.Accepted(in hash, now).Changes, now);

        // The builder can drop it before this turn, while it has no status that could say so.
        if (terms.Conditions is not null && pool.Status(in hash) is PoolStatus.Dropped dropped)
        {
            Drop(in hash, dropped.Reason.Message, now);
        }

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

    /// <summary>Gives the status dropped to a transaction that has none here. Thread-safe.</summary>
    internal Task<bool> ReportDroppedAsync(
        Transaction transaction, Address sender, InclusionTerms terms, string reason) => turns.AskAsync(now =>
    {
        Hash256 hash = transaction.Hash;
        if (statuses.Find(in hash) is not null || view.Value.FindTransaction(hash) is not null
            || view.Value.FindPrunedTransaction(in hash) is not null || pool.TryGet(in hash, out _))
        {
            return false;
        }

        // A status begins with a submission, also in the journal.
        _ = HandleSubmission(new PoolAdmission.Added(transaction, sender, false, null), terms, isOwn: false, now);
        Drop(in hash, reason, now);
        return true;
    });

    private void HandleChange(PoolChange change, DateTimeOffset now)
    {
        if (change.Amended is var (transaction, terms))
        {
            // It counts as this node's own, so the peers are told, whatever terms they have for it.
            PoolAdmission.Added waiting = new(transaction, change.Sender, change.Status is PoolStatus.Pending, null);
            _ = HandleSubmission(waiting, terms, isOwn: true, now);
        }
        else
        {
            Drop(change.Hash, ((PoolStatus.Dropped)change.Status).Reason.Message, now);
        }
    }

    /// <summary>The checks of a client's transaction that need no sender. Thread-safe.</summary>
    private bool TryScreen(
        ReadOnlySpan<byte> raw,
        [NotNullWhen(true)] out Transaction? transaction,
        [NotNullWhen(false)] out PoolRefusal? refusal)
    {
        if (!pool.TryScreen(raw, out transaction, out refusal))
        {
            return false;
        }

        if (transaction.Fields.To is { } to && ReservedAddresses.IsVacant(view.Value.Latest.State, in to))
        {
            refusal = new PoolRefusal.NoContract(to);
            return false;
        }

        return true;
    }

    /// <summary>Keeps the terms of another node's transaction that this one gets, or has got, in a block.</summary>
    private Task<bool> KeepTermsAsync(byte[] raw, InclusionTerms terms, TermsOrigin origin)
    {
        // No budget covers these conditions, and they could drop anybody's transaction after a lost slot.
        if (origin == TermsOrigin.Stranger && terms.Conditions is not null)
        {
            return Task.FromResult(false);
        }

        Hash256 hash = Keccak256.Hash(raw);
        return turns.AskAsync(Keep, static () => false);

        bool Keep(DateTimeOffset now)
        {
            // No signature covers terms, so a peer must not change what was submitted here.
            TransactionStatus? status = statuses.Find(in hash)?.Status;
            if (!book.Find(hash).IsEmpty || raw is [(byte)TransactionType.Deposit, ..]
                || (histories.Find(in hash).First?.Status ?? status) is TransactionStatus.Pending)
            {
                return false;
            }

            if (status is null or TransactionStatus.Dropped)
            {
                // Conditions can be large, so they are not kept for a transaction that may never come.
                if (terms.Conditions is not null && !pool.TryGet(in hash, out _))
                {
                    return false;
                }

                // A record now would put the transaction into the mempool after a restart.
                book.SetEarly(in hash, terms);
            }
            else
            {
                book.Set(in hash, terms);
                pool.AddTerms(in hash, terms);
                journal.Record(new NodeRecord.Submitted(now, raw, hash, IsOwn: false, terms));
            }

            return true;
        }
    }
}
