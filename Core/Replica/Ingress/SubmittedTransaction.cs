using Cloud.Duties;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Replica.Options;
using Cloud.Replica.Turns;
using Cloud.Storage;

namespace Cloud.Replica.Ingress;

/// <summary>A transaction on its way from the pool into the journal, and the answer to whoever has sent it.</summary>
/// <param name="pool">Admits it.</param>
/// <param name="turns">Queues it for the journal.</param>
/// <param name="ingress">Journals it.</param>
/// <param name="terms">Its anchor and conditions.</param>
/// <param name="isOwn">Whether it is a client's, not another node's.</param>
internal sealed class SubmittedTransaction(
    TransactionPool pool, TurnQueue turns, TransactionIngress ingress, InclusionTerms terms, bool isOwn)
    : TaskCompletionSource<SubmitOutcome>(TaskCreationOptions.RunContinuationsAsynchronously), ITurnInput
{
    private PoolAdmission.Added? _added;
    private SubmitOutcome? _outcome;

    /// <summary>Where its conditions come from.</summary>
    internal TermsOrigin Origin { get; init; }

    /// <summary>Offers it to the pool, and goes on with what that says. Throws nothing: the caller's thread may be another client's.</summary>
    internal void Admit(Transaction transaction)
    {
        try
        {
            Follow(Origin == TermsOrigin.Returning
                ? pool.Add(transaction, terms, Origin)
                : pool.AddFromClient(transaction, terms));
        }
        catch (Exception exception)
        {
            TrySetException(exception);
        }
    }

    /// <summary>Goes on with what the pool has said.</summary>
    internal void Follow(PoolAdmission admission)
    {
        _added = admission as PoolAdmission.Added;
        if (admission is PoolAdmission.Refused { Reason: var reason } refused)
        {
            _outcome = new SubmitOutcome.Refused(reason);

            // Who hears that it is known relies on it, and the first one of it may still wait for the disk: a turn later it is there.
            if (!refused.HasAmended && (!isOwn || reason is not PoolRefusal.AlreadyKnown))
            {
                Complete();
                return;
            }
        }

        if (_added is not null)
        {
            ingress.Prefetcher?.Offer(_added);
        }

        if (!turns.TryEnqueue(this, isBounded: true, isUrgent: isOwn && _added is not null))
        {
            Forget();
            TrySetResult(new SubmitOutcome.Overloaded(nameof(ReplicaOptions.MaxInbox)));
        }
    }

    /// <inheritdoc/>
    public void Handle(DateTimeOffset now) => _outcome ??= ingress.HandleSubmission(_added!, terms, isOwn, now);

    /// <inheritdoc/>
    public void Complete() => TrySetResult(_outcome!);

    /// <inheritdoc/>
    public void Fail(Exception exception)
    {
        if (!Task.IsCompleted)
        {
            Forget();
            _ = exception is StorageException
                ? TrySetResult(new SubmitOutcome.StorageFailed(PublicCause.Of(exception)))
                : TrySetException(exception);
        }
    }

    /// <summary>Nobody has it on disk: who sends it again must not hear that it is known.</summary>
    private void Forget()
    {
        if (_added is { IsCopy: false })
        {
            pool.Remove(_added.Transaction.Hash);
        }
    }
}
