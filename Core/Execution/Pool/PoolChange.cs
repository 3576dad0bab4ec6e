using Cloud.Execution.Inclusion;

namespace Cloud.Execution.Pool;

/// <summary>A transaction's new status.</summary>
/// <param name="Hash">The transaction.</param>
/// <param name="Sender">Who sent it.</param>
/// <param name="Status">Where it is now.</param>
public readonly record struct PoolChange(Hash256 Hash, Address Sender, PoolStatus Status)
{
    /// <summary>The transaction and its new terms, if a plain copy has changed them. Its status is as before.</summary>
    internal (Transaction Transaction, InclusionTerms Terms)? Amended { get; init; }
}
