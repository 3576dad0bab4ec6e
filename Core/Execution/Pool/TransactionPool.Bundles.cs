using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;

namespace Cloud.Execution.Pool;

/// <content>Bundles that are sent more than once, and bundles that fund one of their senders.</content>
public sealed partial class TransactionPool
{
    // Each transaction of a copy is journaled and sent to the peers again. This much of a budget pays for that.
    private const ulong GasPerCopy = 50_000;
    private const ulong GasPerCopiedByte = 16;

    // Pays for a bundle's first copies, also if others have used up the sender's budget for repeats. It buys no trial.
    private const ulong PrepaidGas = 4_000_000;

    private static ulong GasOfCopy(PoolEntry entry) => GasPerCopy + (GasPerCopiedByte * (ulong)entry.Size);

    /// <summary>A candidate has failed in a block. It stays only for copies that ask for a later one.</summary>
    internal void FailIn(Candidate candidate, string reason, ulong number, ulong timestamp)
    {
        lock (_gate)
        {
            if (TryKeepForLater(candidate, number, timestamp))
            {
                return;
            }
        }

        Fail(candidate, reason);
    }

    /// <summary>Charges each member of a failed trial its slow gas beyond its gas limit, which it has paid.</summary>
    internal void ChargeSlowGas(Candidate candidate, IEnumerable<ulong> ofMembers)
    {
        lock (_gate)
        {
            foreach (((Transaction member, _), ulong slowGas) in candidate.Members.Zip(ofMembers))
            {
                if (slowGas > member.GasLimit && FindWaiting(member.Hash, candidate.Conditions) is { } entry)
                {
                    BudgetOf(entry.IsRepeat).ChargeWork(entry.Payer, slowGas - member.GasLimit);
                }
            }
        }
    }

    /// <summary>The next trial costs what a new submission would. Without that budget there is none.</summary>
    private bool TryKeepForLater(Candidate candidate, ulong number, ulong timestamp)
    {
        PoolEntry[] members =
        [
            .. candidate.Members.Select(member => FindWaiting(member.Transaction.Hash, candidate.Conditions))
                .OfType<PoolEntry>(),
        ];
        if (members.Length < candidate.Members.Length)
        {
            return false;
        }

        // A copy may have come during the trial.
        ImmutableArray<InclusionRange> left =
        [
            .. members[0].Ranges.Where(range => range.FindEnd(number, timestamp) is null
                && !(range.Contains(number, timestamp) && candidate.Ranges.Contains(range))),
        ];
        if (left.IsEmpty || !members.All(member => _repeats.Allows(member.Payer, member.Transaction.GasLimit)))
        {
            return false;
        }

        foreach (PoolEntry member in members)
        {
            member.RangesLeft = left;
            _repeats.Charge(member.Payer, member.Transaction.GasLimit);
        }

        return true;
    }

    private bool AllowsCopy(PoolEntry entry) => entry.Prepaid >= GasOfCopy(entry) || _repeats.HasRest(entry.Payer);

    private void ChargeCopy(PoolEntry entry)
    {
        ulong gas = GasOfCopy(entry);
        if (entry.Prepaid >= gas)
        {
            entry.Prepaid -= gas;
        }
        else
        {
            _repeats.ChargeWork(entry.Payer, gas);
        }
    }

    /// <summary>Checks a client's bundle against what waits, so that a copy reaches all transactions or none.</summary>
    private PoolRefusal? CheckKnown(IReadOnlyList<Transaction> transactions, Conditions conditions)
    {
        if (conditions.Bundle.IsEmpty)
        {
            return null;
        }

        lock (_gate)
        {
            PoolEntry[] known =
                [.. transactions.Select(one => _byHash.GetValueOrDefault(one.Hash)).OfType<PoolEntry>()];

            // Clients take "already known" for a success.
            if (known.FirstOrDefault(entry => !Has(entry, conditions)) is { } other)
            {
                return new PoolRefusal.ConditionFailed(
                    $"{other.Transaction.Hash} is in the mempool already, alone or in another bundle; "
                    + "backruns are not served");
            }

            // A copy that asks for nothing new is free. Later on it asks for more time in the mempool.
            PoolEntry[] waiting = [.. known.Where(static entry => entry.Flashblock is null)];
            bool isNothingNew = waiting.Length == transactions.Count && waiting.All(entry =>
                conditions.Ranges.All(entry.Ranges.Contains)
                && _time.GetElapsedTime(entry.AddedAt) < Conditions.Lifetime / 2);
            return isNothingNew ? new PoolRefusal.AlreadyKnown()
                : waiting.FirstOrDefault(entry => !AllowsCopy(entry)) is { } poor
                    ? new PoolRefusal.OverBudget(poor.Payer) { IsForRepeats = true }
                : null;
        }
    }

    /// <summary>Adds the ranges of a copy to a transaction that waits with the same bundle.</summary>
    /// <param name="known">The transaction in the pool.</param>
    /// <param name="copy">The same transaction, with the terms that it comes with now.</param>
    /// <param name="isClients">Whether <see cref="CheckKnown"/> has passed it. A peer may only repeat itself.</param>
    private PoolAdmission AddRanges(PoolEntry known, PoolEntry copy, bool isClients)
    {
        // No signature covers conditions, so a stranger must not widen those that came from somebody else.
        if (known is not { Flashblock: null, Conditions: { } held }
            || copy.Conditions is not { } wanted || !wanted.IsCopyOf(held)
            || (copy.Origin == TermsOrigin.Stranger && known.Origin != TermsOrigin.Stranger))
        {
            return Refuse(new PoolRefusal.AlreadyKnown());
        }

        ulong next = _head.Number + 1;
        if (!isClients && wanted.Stamp <= held.Stamp
            && wanted.Ranges.Except(held.Ranges).All(range => range.MaxBlock < next))
        {
            return Refuse(new PoolRefusal.AlreadyKnown());
        }

        if (!isClients && copy.Origin != TermsOrigin.Returning && !AllowsCopy(known))
        {
            return Refuse(new PoolRefusal.OverBudget(known.Payer) { IsForRepeats = true });
        }

        if (held.Join(wanted, next) is not { } joined)
        {
            return Refuse(new PoolRefusal.TooManyCopies());
        }

        // Its time in the mempool begins anew, unless that could keep somebody's plain transaction out for ever.
        if (!joined.HasPlainCopy)
        {
            Unregister(known);
            Register(known);
        }

        SetConditions(known, joined);
        if (copy.Origin != TermsOrigin.Returning)
        {
            ChargeCopy(known);
        }

        return new PoolAdmission.Added(known.Transaction, known.Sender, known.IsPending, null) { IsCopy = true };
    }

    /// <summary>Finds an earlier sender of its bundle who answers for a transaction that lacks funds.</summary>
    /// <remarks>
    /// Keys are free, and so would be their budgets. So the sponsor's budget pays, and the sponsor must own the base
    /// fee for all the gas that it answers for in the bundle.
    /// </remarks>
    private bool TrySponsor(PoolEntry entry)
    {
        if (!entry.IsInsideBundle)
        {
            return false;
        }

        // It had a sponsor when it was accepted, and the transactions return in any order.
        if (entry.Origin == TermsOrigin.Returning)
        {
            return true;
        }

        Conditions conditions = entry.Conditions!;
        int place = conditions.Bundle.Select(static member => member.Hash).ToList().IndexOf(entry.Transaction.Hash);
        PoolEntry[] earlier =
        [
            .. conditions.Bundle.Take(place).Select(member => FindWaiting(member.Hash, conditions)).OfType<PoolEntry>(),
        ];
        foreach (Address sponsor in earlier.Select(static member => member.Sender))
        {
            ulong gas = earlier.Where(member => member.Payer == sponsor)
                .Aggregate(entry.Transaction.GasLimit, static (sum, member) => sum + member.Transaction.GasLimit);
            if (!UInt256.MultiplyOverflows(_head.BaseFeePerGas, gas, out UInt256 least)
                && _chains[sponsor].Balance >= least)
            {
                entry.Payer = sponsor;
                entry.IsRepeat |= earlier.Any(member => member.Sender == sponsor && member.IsRepeat);
                return true;
            }
        }

        return false;
    }
}
