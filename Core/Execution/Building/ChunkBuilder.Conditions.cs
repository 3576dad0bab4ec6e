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

    private static ulong GasLimitOf(Candidate candidate) =>
        (ulong)candidate.Members.Sum(static member => (long)member.Transaction.GasLimit);

    private void TakeConditional(Transaction offered, in Address sender, in ChunkLimits budget, in ChunkLimits used)
    {
        if (_pool.FindCandidate(offered.Hash) is not { } candidate)
        {
            _selection.Pass();
            return;
        }

        bool isFirst = !_pool.FailedNonces.Contains(candidate);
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

        ChunkLimits needed = new(
            GasLimitOf(candidate),
            candidate.Members.Length,
            candidate.Members.Sum(static member => (long)member.Transaction.Raw.Length));
        if (ChunkLimits.Min(in needed, in _limits) != needed || needed.Gas > _plan.MaxTransactionGas)
        {
            _selection.Pass();
            return;
        }

        if (ChunkLimits.Min(in needed, budget.Minus(in used)) != needed
            || _execution.Used.Gas + needed.Gas > _plan.Context.GasLimit)
        {
            _misfits++;
            _selection.SkipSender();
            return;
        }

        _selection.Pass();
        switch (TrySoundly(offered, candidate, isFirst))
        {
            case TrialOutcome.Passes:
                Include(candidate);
                break;
            case TrialOutcome.Fails failure:
                _pool.FailIn(candidate, failure.Reason, _plan.Context.Number, _plan.Context.Timestamp);
                break;
            default:
                break;
        }
    }

    private TrialOutcome TrySoundly(Transaction offered, Candidate candidate, bool isFirst)
    {
        NewestTransaction = offered;
        ChunkContext context = _plan.Context;
        _trial ??= new Trial(context.Chain.RulesAt(context.Timestamp), context.ToBlockContext());
        (ulong before, long start) = (_trial.Work, _time.GetTimestamp());
        try
        {
            TrialOutcome outcome = _trial.Run(candidate, _execution.State, _execution.Used.Gas);
            if (outcome is TrialOutcome.Fails)
            {
                (ulong gas, TimeSpan spent) = (_trial.Work - before, _time.GetElapsedTime(start));
                _wasted += gas;
                _pool.FailureTime.Charge(spent);
                if (isFirst)
                {
                    _wastedFirst += gas;
                    _pool.FirstFailureTime.Charge(spent);
                    _pool.FailedNonces.Add(candidate);
                }

                _pool.ChargeSlowGas(candidate, _trial.SlowGas);
            }

            return outcome;
        }
        catch (Exception exception) when (exception is not OperationCanceledException && ++_faults <= MaxFaults)
        {
            Faulted?.Invoke(offered, exception);
            return new TrialOutcome.Fails(Trial.Fault);
        }
    }

    private void Include(Candidate candidate)
    {
        for (int i = 0; i < candidate.Members.Length; i++)
        {
            (Transaction transaction, Address sender) = candidate.Members[i];
            if (ExecuteSoundly(transaction, in sender) is not TransactionResult.Included included)
            {
                _pool.Fail(candidate, $"transaction {transaction.Hash} cannot be executed");
                if (i == 0)
                {
                    return;
                }

                // Only a defect gets here after a trial. Giving up the chunk is better than showing half a bundle.
                throw new InvalidOperationException($"Transaction {transaction.Hash} passed its trial and failed.");
            }

            Executed?.Invoke(included.GasUsed);
            _selection.StartAt(in sender, transaction.Nonce + 1);
        }
    }
}
