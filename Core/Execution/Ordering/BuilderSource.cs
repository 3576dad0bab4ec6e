using System.Diagnostics.CodeAnalysis;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;

namespace Cloud.Execution.Ordering;

/// <summary>Offers a builder's checked transactions in its order, and the mempool's once its session is over.</summary>
/// <remarks>
/// A builder does not know conditions, so it may include no transaction that has any. If one waits, the mempool
/// orders the chunk's last flashblock. Earlier it would change the state that the builder's frames run on.
/// The same holds for one with an anchor, which the builder is not sent, and for one that has waited for long.
/// </remarks>
internal sealed class BuilderSource(BuilderSession session, TransactionPool pool) : ITransactionSource
{
    private readonly Dictionary<Address, ulong> _nonces = [];
    private (Transaction Transaction, Address Sender)? _offered;
    private PoolSelection? _local;
    private bool _waitsForRound;
    private bool _isPoolSeen;
    private int _taken;

    internal BuiltBy BuiltBy => _local is null ? BuiltBy.Builder : _taken > 0 ? BuiltBy.Both : BuiltBy.Local;

    public bool IsConditional => _local is { IsConditional: true };

    bool ITransactionSource.IsFromDraft => _local is null;

    public bool TryNext([NotNullWhen(true)] out Transaction? transaction, out Address sender)
    {
        FinishOffered();
        if (!_isPoolSeen && !session.IsOver && session.IsEnding)
        {
            EndIfPoolIsNeeded();
        }

        // The search is not repeated for each transaction of a run.
        _isPoolSeen = true;
        if (_local is null && !_waitsForRound && session.Find(_taken) is { } next && IsAllowed(next.Transaction))
        {
            _offered = next;
            (transaction, sender) = next;
            return true;
        }

        if (_local is null && session.IsOver)
        {
            _local = pool.Select(session.Plan.Context.BaseFeePerGas);
            foreach ((Address account, ulong nonce) in _nonces)
            {
                _local.StartAt(in account, nonce);
            }
        }

        (transaction, sender, _isPoolSeen) = (null, default, false);
        return _local is not null && _local.TryNext(out transaction, out sender);
    }

    public void SkipSender()
    {
        // Nothing overtakes it: the builder's later transactions were checked on the state after it.
        (_offered, _waitsForRound) = (null, true);
        _local?.SkipSender();
    }

    public void ExcludeSender()
    {
        if (_offered is { } refused)
        {
            (_offered, _waitsForRound) = (null, true);
            session.Fail(new(BuilderFaultKind.InvalidTransaction, $"the chunk refuses {refused.Transaction.Hash}"));
        }

        _local?.ExcludeSender();
    }

    public void Pass() => _local?.Pass();

    public void StartAt(in Address sender, ulong nonce)
    {
        _nonces[sender] = nonce;
        _local?.StartAt(in sender, nonce);
    }

    public void NextRound()
    {
        FinishOffered();
        (_waitsForRound, _isPoolSeen) = (false, false);
        _local?.NextRound();
    }

    public Task WhenArrived() => _local?.WhenArrived() ?? session.WhenMoreThan(_waitsForRound ? int.MaxValue : _taken);

    public void Dispose() => _local?.Dispose();

    private void EndIfPoolIsNeeded()
    {
        if (session.HasPassed && session.Find(0) is null
            && pool.HasPlainNextThat((entry, age) =>
                entry.Anchor is null && age >= session.LongestHold && Fits(entry) && !MayBeHeld(entry)))
        {
            session.Fail(new(BuilderFaultKind.Empty, "its frames are empty while transactions wait"));
        }
        else if (pool.HasConditionalFor(session.Plan.Context.Number, session.Plan.Context.Timestamp)
            || pool.HasPlainNextThat(
                (entry, age) => (entry.Anchor is not null || age >= session.LongestHold) && Fits(entry)))
        {
            session.Dispose();
        }
    }

    private bool Fits(PoolEntry entry) =>
        entry.Transaction.GasLimit <= Math.Min(session.Plan.Limits.Gas, session.Plan.MaxTransactionGas)
        && entry.Transaction.Raw.Length <= session.Plan.Limits.Data
        && entry.Transaction.MaxFeePerGas >= session.Plan.Context.BaseFeePerGas;

    /// <summary>Whether a debt of slow gas can hold it back, which goes by its gas limit.</summary>
    private bool MayBeHeld(PoolEntry entry) =>
        session.Plan.Context.Pace is { Debt: > 0 } && entry.Transaction.GasLimit > IntrinsicGas.Base;

    /// <summary>A drop for room or age binds no builder. Any other one was the sender's wish, or is final.</summary>
    private bool IsAllowed(Transaction transaction)
    {
        string? objection = pool.IsConditional(transaction.Hash) ? "has conditions, or belongs to a bundle"
            : pool.Status(transaction.Hash) is PoolStatus.Dropped { Reason: var reason } && reason
                is not (DropReason.Evicted or DropReason.AccountLimit or DropReason.Expired or DropReason.Replaced)
                ? $"was dropped: {reason.Message}"
            : null;
        if (objection is not null)
        {
            session.Fail(new(BuilderFaultKind.InvalidTransaction, $"{transaction.Hash} {objection}"));
        }

        return objection is null;
    }

    private void FinishOffered()
    {
        if (_offered is { } taken)
        {
            _offered = null;
            _taken++;
            _nonces[taken.Sender] = taken.Transaction.Nonce + 1;
        }
    }
}
