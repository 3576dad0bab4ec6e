using Cloud.Execution.Inclusion;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Execution.Pool;

/// <summary>A transaction's new status.</summary>
/// <param name="Hash">The transaction.</param>
/// <param name="Sender">Who sent it.</param>
/// <param name="Status">Where it is now.</param>
public readonly record struct PoolChange(Hash256 Hash, Address Sender, PoolStatus Status)
{
    /// <summary>If its conditions got it dropped: the copy without them that was turned away, if any.</summary>
    public (Transaction Transaction, InclusionTerms Terms)? PlainCopy { get; init; }
}
