using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Execution.Inclusion;

/// <summary>A conditional transaction, or all transactions of a bundle in their order.</summary>
internal sealed record Candidate(
    Conditions Conditions, ImmutableArray<(Transaction Transaction, Address Sender)> Members);
