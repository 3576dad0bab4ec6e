using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Withdrawals;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema Withdrawals.</summary>
internal sealed record WithdrawalsDocument(Hash256 Transaction, ulong? Block, ImmutableArray<WithdrawalDocument> Withdrawals);

/// <summary>Schema Withdrawal.</summary>
internal sealed record WithdrawalDocument(
    Hash256 Hash, Address Sender, Address Target, UInt256 Value, UInt256 GasLimit, WithdrawalStep Step,
    DateTimeOffset? PayableAt, string Next, WithdrawalHold? WaitsFor);
