using Cloud.Execution.Pool;

namespace Cloud.Execution.Building;

/// <summary>The node's own mempool, by tip.</summary>
internal sealed class PoolOrdering : IChunkOrdering
{
    internal static PoolOrdering Instance { get; } = new();

    public ITransactionSource Open(ChunkPlan plan, TransactionPool pool) => pool.Select(plan.Context.BaseFeePerGas);
}
