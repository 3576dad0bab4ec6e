using Cloud.Execution.Evm;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Storage;

namespace Cloud.Execution.Building;

/// <summary>Drops conditional transactions and bundles that a builder would drop.</summary>
/// <remarks>A proposer does not tell other nodes what it drops. Each node finds the reason itself.</remarks>
public static class OverdueConditions
{
    /// <summary>Tries the candidates that have waited, oldest first, for about one block's gas or slow gas.</summary>
    /// <param name="pool">The mempool.</param>
    /// <param name="state">The newest state.</param>
    /// <param name="next">The block that would take them.</param>
    /// <param name="patience">How long a proposer has to include one.</param>
    /// <param name="faulted">Told of the first transaction of a candidate that made the EVM throw.</param>
    public static void Drop(
        TransactionPool pool,
        IStateReader state,
        ChunkContext next,
        TimeSpan patience,
        Action<Transaction, Exception> faulted)
    {
        using Trial trial = new(next.Chain.RulesAt(next.Timestamp), next.ToBlockContext());
        ulong slowGas = 0;
        foreach (Candidate candidate in pool.Overdue(next.Number, next.Timestamp, patience))
        {
            (Address sender, ulong before) = (candidate.Members[0].Sender, trial.Work);
            if (before >= next.GasLimit || slowGas >= SlowGasWeights.LimitFor(next.GasLimit)
                || !pool.HasBudget(in sender))
            {
                continue;
            }

            try
            {
                TrialOutcome outcome = trial.Run(candidate, state, gasUsed: 0);
                ulong slow = (ulong)trial.SlowGas.Sum(static gas => (long)gas);
                slowGas += slow;
                if (outcome is TrialOutcome.Fails failure)
                {
                    pool.ChargeSlowGas(candidate, trial.SlowGas);
                    pool.FailIn(candidate, failure.Reason, next.Number, next.Timestamp);
                }
                else
                {
                    // Its admission has paid for one failure, and the next review tries it again.
                    pool.ChargeWork(in sender, Math.Max(trial.Work - before, slow));
                }
            }
            catch (Exception exception)
                when (exception is not (StateUnavailableException or ObjectDisposedException or StorageException))
            {
                faulted(candidate.Members[0].Transaction, exception);
                pool.Fail(candidate, Trial.Fault);
            }
        }
    }
}
