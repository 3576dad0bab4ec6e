using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Tracing;

/// <summary>Executes blocks again under tracers, for one request.</summary>
/// <param name="chain">The chain.</param>
/// <param name="view">The view that the blocks are of.</param>
/// <param name="execution">Executes.</param>
/// <param name="cancellationToken">The caller is gone, or the time is over.</param>
internal sealed class BlockReplay(
    ChainReader chain, ReplicaView view, BlockExecution execution, CancellationToken cancellationToken)
{
    /// <summary>Traces a block's transactions in order.</summary>
    /// <typeparam name="T">The tracer.</typeparam>
    /// <param name="block">The block.</param>
    /// <param name="only">Index of the one transaction to trace; null for all.</param>
    /// <param name="create">Makes a tracer for each transaction.</param>
    /// <param name="traced">Gets each tracer when its transaction has ended.</param>
    /// <returns>Why the block cannot be traced, or null.</returns>
    public RpcError? Run<T>(BlockView block, int? only, Func<T> create, Action<T, TraceSubject> traced)
        where T : Tracer
    {
        if (block.Transactions.IsEmpty)
        {
            return null;
        }

        if (view.FindState(block.Number - 1) is not { } state)
        {
            return PrunedErrors.OfState(view, block.Number - 1);
        }

        BlockContext context = chain.ContextOf(block.Header, view);
        ForkRules rules = chain.Genesis.Chain.RulesAt(block.Header.Timestamp);
        execution.Open(state, rules, context);
        execution.RunSystemCalls(block.Header.ParentHash, block.Header.ParentBeaconBlockRoot);
        int first = only ?? 0;
        for (int i = 0; i < first; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            execution.Execute(block.Transactions[i]);
        }

        StateChanges earlier = execution.TakeChanges();
        for (int i = first; i <= (only ?? (block.Transactions.Length - 1)); i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Transaction transaction = block.Transactions[i];
            T tracer = create();
            if (execution.Execute(transaction, tracer) is not TransactionResult.Included included)
            {
                throw new InvalidOperationException(
                    $"Transaction {transaction.Hash} of block {block.Number} is rejected when it is executed again.");
            }

            StateChanges changes = execution.TakeChanges();
            OverlaidState before = new(state, earlier);
            traced(
                tracer,
                new TraceSubject(included, transaction.GasLimit, before, changes, context.Coinbase, rules, block, i));
            earlier.Append(changes);
        }

        return null;
    }
}
