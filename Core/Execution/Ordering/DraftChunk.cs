using Cloud.Execution.Building;
using Cloud.Execution.Processing;

namespace Cloud.Execution.Ordering;

/// <summary>A chunk on a fork that nobody sees: a builder makes its frames on one, and a proposer tries them.</summary>
public sealed class DraftChunk : IDisposable
{
    private readonly ChunkPlan _plan;
    private readonly ChunkExecution _execution;

    // Its reserve is never renewed, since the proposer cannot know when a builder would have done that.
    private readonly SlowGasBudget _slowGas;

    /// <summary>Runs the protocol's calls and the deposits.</summary>
    public DraftChunk(ChunkPlan plan)
    {
        _plan = plan;
        _execution = new ChunkExecution(plan.Parent, plan.Context);
        _slowGas = new SlowGasBudget(plan, _execution);
        foreach (Transaction deposit in plan.Context.Deposits)
        {
            _ = _execution.Execute(deposit, deposit.Deposit!.From);
        }
    }

    /// <summary>Executes a transaction if it fits into a part of the plan's limits. Null if it was added.</summary>
    public BuilderFault? TryAdd(Transaction transaction, in Address sender, in ChunkLimits limits)
    {
        ChunkLimits used = _execution.UsedOf(_plan);
        ChunkLimits left = limits.Minus(in used);
        ulong blockGas = _plan.Context.GasLimit - Math.Min(_plan.Context.GasLimit, _execution.Used.Gas);
        ulong gas = Math.Min(Math.Min(left.Gas, blockGas), _plan.MaxTransactionGas);
        if (transaction.GasLimit > gas || transaction.Raw.Length > left.Data || left.Transactions == 0)
        {
            return new(BuilderFaultKind.OverLimit, FormattableString.Invariant(
                $"{transaction.Hash} exceeds {gas} gas, {left.Data} bytes or {left.Transactions} transactions"));
        }

        if (transaction.GasLimit > _slowGas.MaxGasLimit(in limits, in used))
        {
            return new(BuilderFaultKind.OverLimit, $"{transaction.Hash} comes after the limit on slow gas");
        }

        TransactionResult result = _execution.Execute(transaction, in sender);
        _slowGas.Count(in limits, in used, _execution.UsedOf(_plan));
        return result is TransactionResult.Refused refused
            ? new(BuilderFaultKind.InvalidTransaction, $"{transaction.Hash}: {refused.Refusal.Message}")
            : null;
    }

    /// <summary>Ends a part, and computes the block as if it ended here.</summary>
    public ChunkPrefix Close() => _execution.Close();

    /// <inheritdoc/>
    public void Dispose() => _execution.Dispose();

    internal bool IsFullOfSlowGas(in ChunkLimits share) => _slowGas.IsUsedUp(in share, _execution.UsedOf(_plan));
}
