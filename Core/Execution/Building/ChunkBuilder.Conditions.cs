using System.Collections.Immutable;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Processing;

namespace Cloud.Execution.Building;

/// <content>Conditional transactions and bundles. They are tried first, since a block cannot be undone.</content>
public sealed partial class ChunkBuilder
{
    private Trial? _trial;

    // The gas of trials that failed. Nobody pays for it, so it may take only half of the chunk's gas.
    private ulong _wasted;

    // The part of it in first failures. A sender that has not failed at its nonce is held back only by these, so that
    // those who fail again and again, which is free, delay only each other.
    private ulong _wastedFirst;

    private static ChunkLimits NeedsOf(ImmutableArray<(Transaction Transaction, Address Sender)> members) => new(
        (ulong)members.Sum(static member => (long)member.Transaction.GasLimit),
        members.Length,
        members.Sum(static member => (long)member.Transaction.Raw.Length));

    private void TakeConditional(Transaction offered, in Address sender, in ChunkLimits budget, in ChunkLimits used)
    {
        if (_pool.FindCandidate(offered.Hash) is not { } candidate)
        {
            _selection.Pass();
            return;
        }

        bool isFirst = !_pool.FailedNonces.Contains(candidate.Members[0]);
        if ((isFirst ? _wastedFirst : _wasted) >= _limits.Gas / 2)
        {
            _selection.Pass();
            return;
        }

        if (!(isFirst ? _pool.FirstFailureTime : _pool.FailureTime).HasRest)
        {
            Park(in sender);
            return;
        }

        ChunkLimits needed = NeedsOf(candidate.Members);
        if (ChunkLimits.Min(in needed, in _limits) != needed || needed.Gas > _plan.MaxTransactionGas)
        {
            _selection.Pass();
            return;
        }

        if (ChunkLimits.Min(in needed, budget.Minus(in used)) != needed || needed.Gas > _execution.GasLeft)
        {
            _misfits++;
            _selection.SkipSender();
            return;
        }

        _selection.Pass();
        bool mayStop = MayStop(candidate.Members[0], needed.Gas);
        switch (TrySoundly(candidate, mayStop ? new ShortCalls() : null, TimeSpan.Zero))
        {
            case TrialOutcome.Passes:
                // A transaction alone may have passed without running. Half a bundle could not be undone.
                if (!Include(candidate, mayStop && candidate.Members.Length == 1 ? new ShortCalls() : null))
                {
                    SetAside(candidate.Members, isConditional: true);
                }

                break;
            case TrialOutcome.Stopped:
                SetAside(candidate.Members, isConditional: true);
                break;
            case TrialOutcome.Fails failure:
                // A failure uses up no nonce, so one conflict would otherwise let all its later trials run here.
                _pool.WastedNonces.Remove(candidate.Members[0]);
                _pool.FailIn(candidate, failure.Reason, _plan.Context.Number, _plan.Context.Timestamp);
                break;
            default:
                break;
        }
    }

    /// <summary>Tries a candidate again, at the place where it would stand now.</summary>
    /// <remarks>
    /// A conflict is no failure, because anybody can cause one. A candidate that is gone meanwhile counts as failed.
    /// </remarks>
    private void TakeConditional(AsideRun run)
    {
        (Transaction Transaction, Address) first = run.Members[0];
        if (_pool.FindCandidate(first.Transaction.Hash) is not { } candidate
            || !candidate.Members.SequenceEqual(run.Members))
        {
            ChargeFailure(first, gas: 0, run.Took);
            return;
        }

        // A bundle's trial shows that all which has no record is short.
        ShortCalls calls = new(run.Records, run.Members.Length == 1 ? ShortCalls.Allowance : long.MaxValue);
        switch (TrySoundly(candidate, new ShortCalls(run.Records), run.Took))
        {
            case TrialOutcome.Fails failure:
                _pool.FailIn(candidate, failure.Reason, _plan.Context.Number, _plan.Context.Timestamp);
                return;
            case TrialOutcome.Passes when Include(candidate, calls):
                break;
            default:
                _pool.WastedNonces.Add(first);
                break;
        }

        _pool.WastedTime.Charge(run.WasteBeside(calls.Repeated));
    }

    private void ChargeFailure((Transaction, Address) first, ulong gas, TimeSpan spent)
    {
        _wasted += gas;
        _pool.FailureTime.Charge(spent);
        if (!_pool.FailedNonces.Contains(first))
        {
            _wastedFirst += gas;
            _pool.FirstFailureTime.Charge(spent);
            _pool.FailedNonces.Add(first);
        }
    }

    /// <summary>Tries a candidate, and charges a failure with the time that it has taken here and aside.</summary>
    private TrialOutcome TrySoundly(Candidate candidate, ShortCalls? calls, TimeSpan aside)
    {
        Transaction first = candidate.Members[0].Transaction;
        NewestTransaction = first;
        ChunkContext context = _plan.Context;
        _trial ??= new Trial(context.Chain.RulesAt(context.Timestamp), context.ToBlockContext());
        (ulong before, long start) = (_trial.Work, _time.GetTimestamp());
        try
        {
            TrialOutcome outcome = _trial.Run(candidate, _execution.State, _execution.Used.Gas, calls);
            if (outcome is TrialOutcome.Fails)
            {
                ChargeFailure(candidate.Members[0], _trial.Work - before, aside + _time.GetElapsedTime(start));
                _pool.ChargeSlowGas(candidate, _trial.SlowGas);
            }

            return outcome;
        }
        catch (Exception exception) when (exception is not OperationCanceledException && ++_faults <= MaxFaults)
        {
            Faulted?.Invoke(first, exception);
            return new TrialOutcome.Fails(Trial.Fault);
        }
    }

    /// <returns>False if its call was stopped.</returns>
    private bool Include(Candidate candidate, ShortCalls? calls)
    {
        for (int i = 0; i < candidate.Members.Length; i++)
        {
            (Transaction transaction, Address sender) = candidate.Members[i];
            TransactionResult? result = ExecuteSoundly(transaction, in sender, calls);
            if (i == 0 && result is TransactionResult.Stopped)
            {
                return false;
            }

            if (result is not TransactionResult.Included included)
            {
                _pool.Fail(candidate, $"transaction {transaction.Hash} cannot be executed");
                if (i == 0)
                {
                    return true;
                }

                // Only a defect gets here after a trial. Giving up the chunk is better than showing half a bundle.
                throw new InvalidOperationException($"Transaction {transaction.Hash} passed its trial and failed.");
            }

            Executed?.Invoke(included.GasUsed);
            _selection.StartAt(in sender, transaction.Nonce + 1);
        }

        return true;
    }
}
