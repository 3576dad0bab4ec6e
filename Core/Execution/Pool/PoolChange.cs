using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Execution.Pool;

/// <summary>A transaction's new status.</summary>
/// <param name="Hash">The transaction.</param>
/// <param name="Sender">Who sent it.</param>
/// <param name="Status">Where it is now.</param>
public readonly record struct PoolChange(Hash256 Hash, Address Sender, PoolStatus Status)
{
    /// <summary>The transaction, if it was dropped with conditions and was also sent without them.</summary>
    public Transaction? PlainCopy { get; init; }
}
