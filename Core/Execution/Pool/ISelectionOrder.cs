namespace Cloud.Execution.Pool;

/// <summary>Which of the pool's transactions may be built, and in which order, where their tips do not decide it.</summary>
public interface ISelectionOrder
{
    /// <summary>A transaction's rank, the lowest first; false where it may not be built now. Called from any thread, also under the pool's lock.</summary>
    bool TryRank(in Hash256 transaction, out long rank);
}
