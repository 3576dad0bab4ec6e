using Cloud.Execution.Pool;

namespace Cloud.Execution.Building;

/// <summary>Decides which transactions a chunk gets, and in which order.</summary>
public interface IChunkOrdering
{
    /// <summary>Begins an attempt at the chunk. An attempt that showed nothing can be followed by another.</summary>
    ITransactionSource Open(ChunkPlan plan, TransactionPool pool);
}
