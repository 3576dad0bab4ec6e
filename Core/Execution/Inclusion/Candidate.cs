using System.Collections.Immutable;

namespace Cloud.Execution.Inclusion;

/// <summary>A conditional transaction, or all transactions of a bundle in their order.</summary>
/// <param name="Conditions">Those of its first transaction.</param>
/// <param name="Ranges">The ranges in which it has not failed yet; at least one.</param>
/// <param name="Members">The transactions.</param>
internal sealed record Candidate(
    Conditions Conditions,
    ImmutableArray<InclusionRange> Ranges,
    ImmutableArray<(Transaction Transaction, Address Sender)> Members);
