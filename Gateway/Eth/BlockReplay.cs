using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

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

        int first = only ?? 0;
        if (Open(block, first, out Scene parent) is { } pruned)
        {
            return pruned;
        }

        (_, IStateReader state, BlockContext context, ForkRules rules) = parent;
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

    /// <summary>Finds the state before one of a block's transactions.</summary>
    /// <param name="block">A block after genesis.</param>
    /// <param name="index">Index of the transaction.</param>
    /// <param name="scene">The block, with that state.</param>
    /// <returns>Why there is none, or null.</returns>
    public RpcError? FindSceneBefore(BlockView block, int index, out Scene scene)
    {
        if (Open(block, index, out scene) is { } pruned)
        {
            return pruned;
        }

        scene = scene with { State = new OverlaidState(scene.State, execution.TakeChanges()) };
        return null;
    }

    /// <summary>Executes a whole block on its parent's state, and notes what it reads.</summary>
    public RecordedReads Record(BlockView block, IStateReader parent)
    {
        Scene scene = SceneOf(block, parent);
        RecordedReads reads = new(parent, scene.Block);
        scene = scene with { State = reads, Block = scene.Block with { BlockHashes = reads } };
        Begin(block, 0, scene);
        Execute(block, 0, block.Transactions.Length);
        return reads;
    }

    /// <summary>Executes a block's first transactions, as far as no earlier request has.</summary>
    /// <remarks>The scene's state lacks only the changes that the runner has not given yet.</remarks>
    private RpcError? Open(BlockView block, int count, out Scene scene)
    {
        scene = null!;
        if (view.FindState(block.Number - 1) is not { } state)
        {
            return PrunedErrors.OfState(view, block.Number - 1);
        }

        int length = ReplayedParts.LengthIn(block.Transactions.Length);
        List<StateChanges> parts = [.. chain.Replayed.Of(block.Hash).Take(count / length)];
        int known = parts.Count;
        Begin(block, known * length, SceneOf(block, After(state, parts)));
        while (parts.Count < count / length)
        {
            Execute(block, parts.Count * length, (parts.Count + 1) * length);
            parts.Add(execution.TakeChanges());
        }

        if (parts.Count > known)
        {
            chain.Replayed.Keep(block.Hash, [.. parts]);
        }

        Execute(block, parts.Count * length, count);
        scene = SceneOf(block, After(state, parts));
        return null;
    }

    private static IStateReader After(IStateReader state, List<StateChanges> parts) =>
        parts.Aggregate(state, static (below, part) => new OverlaidState(below, part));

    private Scene SceneOf(BlockView block, IStateReader state) => new(
        block.Header, state, chain.ContextOf(block.Header, view), chain.Rules.Chain.RulesAt(block.Header.Timestamp));

    /// <summary>Opens the block after its first transactions. The scene has the state after those.</summary>
    private void Begin(BlockView block, int done, Scene scene)
    {
        ulong gasUsed = done == 0 ? 0 : block.Receipts[done - 1].CumulativeGasUsed;
        execution.Open(scene.State, scene.Rules, scene.Block, gasUsed);
        if (done == 0)
        {
            execution.RunSystemCalls(block.Header.ParentHash, block.Header.ParentBeaconBlockRoot);
        }
    }

    private void Execute(BlockView block, int from, int to)
    {
        for (int i = from; i < to; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            execution.Execute(block.Transactions[i]);
        }
    }
}
