using System.Diagnostics.CodeAnalysis;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Inclusion;
using Cloud.Execution.State;

namespace Cloud.Execution.Pool;

/// <content>Conditional transactions and bundles.</content>
public sealed partial class TransactionPool
{
    // Only its sender can send a transaction for the first time. After that it is public, and anybody can repeat it.
    // So repeats have a budget of their own, and nobody can keep a sender from sending something new.
    private readonly FailureBudget _failures;
    private readonly FailureBudget _repeats;
    private readonly HashSet<PoolEntry> _conditional = [];

    // Transactions whose known values were read. They cost no fee, so they must not push out what the pool remembers.
    private readonly HashSet<Hash256> _checked = [];
    private readonly Queue<Hash256> _checkedOrder = [];

    // Bundles that have lost a transaction. Drops happen inside loops over the chains, so the rest goes afterwards.
    private readonly Queue<(Conditions Conditions, string Reason)> _brokenBundles = [];
    private volatile bool _hasBrokenBundles;

    /// <summary>The time of all failed trials. It holds back the senders in <see cref="FailedNonces"/>.</summary>
    internal FailureTime FailureTime { get; }

    /// <summary>The time of first failures. Only this holds back the other senders.</summary>
    internal FailureTime FirstFailureTime { get; }

    /// <summary>The time of slow calls that were recorded beside a builder in vain.</summary>
    internal FailureTime WastedTime { get; }

    /// <summary>Those whose trial has failed.</summary>
    internal FailedNonces FailedNonces { get; } = new();

    /// <summary>Those whose slow call was recorded beside a builder in vain.</summary>
    internal FailedNonces WastedNonces { get; } = new();

    /// <summary>Whether any transaction has conditions.</summary>
    public bool HasConditions
    {
        get
        {
            lock (_gate)
            {
                return _conditional.Count > 0;
            }
        }
    }

    /// <summary>Whether some sender's next transaction pays the base fee and has no conditions.</summary>
    /// <remarks>One with conditions may wait or fail, so it is no sign that a block is missing.</remarks>
    public bool HasPlainNext => HasPlainNextThat(static (_, _) => true);

    /// <summary>Charges a sender for a check of known values, before they are read.</summary>
    /// <returns>Why they must not be read; null if they may.</returns>
    public PoolRefusal? ChargeReads(Transaction transaction, Conditions conditions)
    {
        if (conditions.Known.IsEmpty)
        {
            return null;
        }

        if (!_senderCache.TryGetSender(transaction, out Address sender))
        {
            return new PoolRefusal.Invalid(new TransactionRefusal.InvalidSignature(SignatureFault.None));
        }

        IStateReader view;
        lock (_gate)
        {
            view = _view;
        }

        // A fee cap of zero needs no funds, and then each new key would bring a new budget.
        UInt256 cost = UInt256.Max(CostOf(transaction), Head.BaseFeePerGas * (UInt256)transaction.GasLimit);
        SenderAccount account = ReadAccount(view, in sender);
        lock (_gate)
        {
            FailureBudget budget =
                BudgetOf(isRepeat: _remembered.ContainsKey(transaction.Hash) || _checked.Contains(transaction.Hash));
            PoolRefusal? refusal = _byHash.ContainsKey(transaction.Hash) ? new PoolRefusal.AlreadyKnown()
                : transaction.Nonce < account.Nonce ? new PoolRefusal.NonceTooLow(transaction.Nonce, account.Nonce)
                : account.Balance < cost ? new PoolRefusal.InsufficientFunds(account.Balance, UInt256.Zero, cost)
                : !budget.Allows(in sender, transaction.GasLimit)
                    ? new PoolRefusal.OverBudget(sender) { IsForRepeats = budget == _repeats }
                : null;
            if (refusal is null)
            {
                budget.ChargeWork(in sender, conditions.ReadGas);
            }

            // It may be refused later on, and then nothing else would show that the next check is a repeat.
            if (refusal is null && _checked.Add(transaction.Hash))
            {
                _checkedOrder.Enqueue(transaction.Hash);
            }

            if (_checked.Count > _options.MaxRemembered)
            {
                _checked.Remove(_checkedOrder.Dequeue());
            }

            return refusal;
        }
    }

    /// <summary>Takes a stranger's conditions off a waiting transaction, for a trusted peer's plain copy.</summary>
    /// <remarks>Other conditions stay, since nobody can tell who has copied whom.</remarks>
    /// <returns>Its new admission; null if nothing has changed.</returns>
    public PoolAdmission.Added? LiftConditions(in Hash256 hash, Hash256? anchor)
    {
        lock (_gate)
        {
            if (_byHash.GetValueOrDefault(hash)
                is not { Conditions: { } held, Flashblock: null, Origin: TermsOrigin.Stranger } entry)
            {
                return null;
            }

            // An earlier plain copy may have been the sender's, and this anchor a stranger's.
            SetConditions(entry, null);
            (entry.Anchor, entry.Origin) = (held.HasPlainCopy ? null : anchor, TermsOrigin.Trusted);
            _conditional.Remove(entry);
            Refund(entry);
            return new PoolAdmission.Added(entry.Transaction, entry.Sender, entry.IsPending, null);
        }
    }

    /// <summary>Takes a conditional transaction, or the transactions of a bundle: all or none.</summary>
    /// <returns>The admission of each, or one refusal.</returns>
    public IReadOnlyList<PoolAdmission> AddAll(IReadOnlyList<Transaction> transactions, Conditions conditions)
    {
        if ((CheckTogether(transactions) ?? CheckKnown(transactions, conditions)) is { } refusal)
        {
            return [Refuse(refusal)];
        }

        List<PoolAdmission> admissions = [];
        foreach (Transaction transaction in transactions)
        {
            PoolAdmission admission =
                Add(transaction, new InclusionTerms(null, conditions), TermsOrigin.Trusted, isClients: true);
            if (admission is PoolAdmission.Refused)
            {
                // The others go with the first one. A bundle that waited before this copy stays.
                _ = admissions is [PoolAdmission.Added { IsCopy: false }, ..] && Remove(transactions[0].Hash);
                return [admission];
            }

            admissions.Add(admission);
        }

        return admissions;
    }

    /// <summary>A transaction's anchor and conditions.</summary>
    /// <returns>Null if the pool does not have it any more. It must not be passed on then.</returns>
    public InclusionTerms? TermsOf(in Hash256 hash)
    {
        lock (_gate)
        {
            return _byHash.TryGetValue(hash, out PoolEntry? entry)
                ? new InclusionTerms(entry.Anchor, entry.Conditions)
                : null;
        }
    }

    /// <summary>Gives terms to a transaction that came with a block. It keeps those that it has.</summary>
    public void AddTerms(in Hash256 hash, in InclusionTerms terms)
    {
        lock (_gate)
        {
            if (_byHash.TryGetValue(hash, out PoolEntry? entry))
            {
                entry.Anchor ??= terms.Anchor;
                if ((entry.Conditions ??= terms.Conditions) is not null)
                {
                    _conditional.Add(entry);
                }
            }
        }
    }

    /// <summary>As <see cref="HasPlainNext"/>, for those that pass a test, which also gets their age.</summary>
    internal bool HasPlainNextThat(Func<PoolEntry, TimeSpan, bool> test)
    {
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            return _chains.Values.Any(chain => chain.PendingCount > 0
                && chain.Entries[0] is { Conditions: null } next
                && next.Transaction.MaxFeePerGas >= _head.BaseFeePerGas
                && test(next, _time.GetElapsedTime(next.AddedAt, now)));
        }
    }

    /// <summary>Whether anything is left of a sender's budget for repeats.</summary>
    internal bool HasBudget(in Address sender)
    {
        lock (_gate)
        {
            return _repeats.HasRest(in sender);
        }
    }

    /// <summary>Charges a sender for a trial after which its candidate still waits.</summary>
    internal void ChargeWork(in Address sender, ulong gas)
    {
        lock (_gate)
        {
            _repeats.ChargeWork(in sender, gas);
        }
    }

    /// <summary>As <see cref="TryGet"/>, for strangers: it does not find one that waits with conditions.</summary>
    public bool TryGetPublic(in Hash256 hash, [NotNullWhen(true)] out Transaction? transaction)
    {
        lock (_gate)
        {
            transaction = _byHash.GetValueOrDefault(hash) is { IsPrivate: false } entry ? entry.Transaction : null;
            return transaction is not null;
        }
    }

    /// <summary>Whether a transaction has conditions here, or had them when it was dropped.</summary>
    internal bool IsConditional(in Hash256 hash)
    {
        lock (_gate)
        {
            return _byHash.TryGetValue(hash, out PoolEntry? entry)
                ? entry.Conditions is not null
                : _remembered.GetValueOrDefault(hash).HadConditions;
        }
    }

    /// <summary>Whether a pending transaction has conditions whose range has begun in a block.</summary>
    public bool HasConditionalFor(ulong number, ulong timestamp)
    {
        lock (_gate)
        {
            return _conditional.Any(entry => entry is { IsPending: true, Flashblock: null }
                && entry.Ranges.Any(range => number <= range.MaxBlock && range.FindDelay(number, timestamp) is null));
        }
    }

    /// <summary>A waiting transaction with the rest of its bundle; null unless all of them wait here.</summary>
    internal Candidate? FindCandidate(in Hash256 hash)
    {
        lock (_gate)
        {
            return _byHash.TryGetValue(hash, out PoolEntry? entry) ? CandidateOf(entry) : null;
        }
    }

    /// <summary>Drops what is left of a candidate.</summary>
    internal void Fail(Candidate candidate, string reason)
    {
        lock (_gate)
        {
            DropAll(candidate.Members.Select(static member => member.Transaction.Hash), candidate.Conditions, reason);
        }

        Publish();
    }

    /// <summary>Drops transactions whose conditions have outlived their range or their lifetime.</summary>
    /// <param name="number">The number of the next block.</param>
    /// <param name="timestamp">Its timestamp.</param>
    /// <param name="patience">How long a candidate must have waited.</param>
    /// <returns>The candidates that have waited so long, oldest first.</returns>
    internal List<Candidate> Overdue(ulong number, ulong timestamp, TimeSpan patience)
    {
        List<Candidate> overdue = [];
        lock (_gate)
        {
            foreach (PoolEntry entry in _conditional.OrderBy(static entry => entry.Sequence).ToList())
            {
                Conditions conditions = entry.Conditions!;
                TimeSpan age = _time.GetElapsedTime(entry.AddedAt);
                string? end = age >= Conditions.Lifetime ? $"not included within {Conditions.Lifetime}"
                    : age >= patience ? InclusionRange.FindEnd(entry.Ranges, number, timestamp)
                    : null;
                if (end is not null)
                {
                    DropAll([entry.Transaction.Hash], conditions, end);
                }
                else if (age >= patience && entry.IsPending
                    && (conditions.Bundle.IsEmpty || conditions.Bundle[0].Hash == entry.Transaction.Hash)
                    && CandidateOf(entry) is { } candidate)
                {
                    overdue.Add(candidate);
                }
            }
        }

        Publish();
        return overdue;
    }

    /// <summary>Finds why transactions could never run one after the other in a block.</summary>
    private PoolRefusal.ConditionFailed? CheckTogether(IReadOnlyList<Transaction> transactions)
    {
        Dictionary<Address, ulong> nonces = [];
        foreach (Transaction transaction in transactions)
        {
            if (_senderCache.TryGetSender(transaction, out Address sender))
            {
                if (nonces.GetValueOrDefault(sender, transaction.Nonce) != transaction.Nonce)
                {
                    return new PoolRefusal.ConditionFailed($"the nonces of {sender} do not follow each other");
                }

                nonces[sender] = transaction.Nonce + 1;
            }
        }

        return null;
    }

    private Candidate? CandidateOf(PoolEntry entry)
    {
        if (entry.Conditions is not { } conditions)
        {
            return null;
        }

        PoolEntry?[] members = conditions.Bundle.IsEmpty
            ? [FindWaiting(entry.Transaction.Hash, conditions)]
            : [.. conditions.Bundle.Select(member => FindWaiting(member.Hash, conditions))];
        return members.Contains(entry) && !members.Contains(null)
            ? new Candidate(
                members[0]!.Conditions!,
                members[0]!.Ranges,
                [.. members.Select(static member => (member!.Transaction, member.Sender))])
            : null;
    }

    /// <summary>The conditions must match, so that no bundle can take a transaction that is not its own.</summary>
    /// <remarks>The ranges may differ, because a copy reaches a bundle's transactions one by one.</remarks>
    private static bool Has(PoolEntry entry, Conditions conditions) =>
        conditions.Equals(entry.Conditions) || conditions.IsCopyOf(entry.Conditions);

    private PoolEntry? FindWaiting(in Hash256 hash, Conditions conditions) =>
        _byHash.GetValueOrDefault(hash) is { Flashblock: null } entry && Has(entry, conditions) ? entry : null;

    private PoolRefusal? CheckConditional(PoolEntry entry, Conditions conditions) =>
        Order is not null ? new PoolRefusal.ConditionsUnsupported()
        : Remembered(entry.Transaction.Hash) is PoolStatus.Dropped { Reason: DropReason.ConditionFailed failed }
            && failed.Conditions == conditions.Hash ? new PoolRefusal.ConditionFailed(failed.Detail)
        : null;

    private FailureBudget BudgetOf(bool isRepeat) => isRepeat ? _repeats : _failures;

    private PoolRefusal.OverBudget? CheckBudget(PoolEntry entry) =>
        entry is { Conditions: not null, Origin: not TermsOrigin.Returning }
            && !BudgetOf(entry.IsRepeat).Allows(entry.Payer, entry.Transaction.GasLimit)
            ? new PoolRefusal.OverBudget(entry.Payer) { IsForRepeats = entry.IsRepeat }
            : null;

    /// <summary>Gives a waiting transaction other conditions, and offers it to the builders again.</summary>
    private void SetConditions(PoolEntry entry, Conditions? conditions)
    {
        SenderChain chain = _chains[entry.Sender];
        Unlink(chain, entry);
        (entry.Conditions, entry.RangesLeft) = (conditions, null);
        entry.Size = entry.Transaction.Raw.Length + (conditions?.Encoded.Length ?? 0);
        Link(chain, entry);
        Settle(chain);
        _selections.ForEach(selection => selection.Notify(chain.Sender));
    }

    /// <summary>A transaction is in a block, so it has not failed.</summary>
    private void Refund(PoolEntry entry)
    {
        if (entry.IsCharged)
        {
            entry.IsCharged = false;
            BudgetOf(entry.IsRepeat).Refund(entry.Payer, entry.Transaction.GasLimit);
        }
    }

    private void BreakBundle(PoolEntry dropped, DropReason reason)
    {
        if (dropped.Conditions is not { Bundle.Length: > 1 } conditions)
        {
            return;
        }

        _brokenBundles.Enqueue((
            conditions,
            (reason as DropReason.ConditionFailed)?.Detail
                ?? $"transaction {dropped.Transaction.Hash} was dropped: {reason.Message}"));
        _hasBrokenBundles = true;
    }

    private void DropBrokenBundles()
    {
        lock (_gate)
        {
            while (_brokenBundles.TryDequeue(out (Conditions Conditions, string Reason) broken))
            {
                DropAll(broken.Conditions.Bundle.Select(static one => one.Hash), broken.Conditions, broken.Reason);
            }

            _hasBrokenBundles = false;
        }
    }

    private void DropAll(IEnumerable<Hash256> hashes, Conditions conditions, string detail)
    {
        foreach (Hash256 hash in hashes)
        {
            if (FindWaiting(in hash, conditions) is { } entry)
            {
                End(entry, new DropReason.ConditionFailed(detail, entry.Conditions!.Hash, !conditions.Bundle.IsEmpty));
            }
        }
    }
}
