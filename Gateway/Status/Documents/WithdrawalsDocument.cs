using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema Withdrawals.</summary>
internal sealed record WithdrawalsDocument(Hash256 Transaction, ulong? Block, ImmutableArray<WithdrawalDocument> Withdrawals);

/// <summary>Schema Withdrawal.</summary>
internal sealed record WithdrawalDocument(
    Hash256 Hash, Address Sender, Address Target, UInt256 Value, UInt256 GasLimit, WithdrawalStep Step,
    DateTimeOffset? PayableAt, string Next, WithdrawalHold? WaitsFor)
{
    /// <summary>What the standard bridge pays; null for any other withdrawal.</summary>
    public BridgePaymentDocument? Payment { get; init; }
}

/// <summary>The field payment of the schema Withdrawal. The tokens are null for ETH.</summary>
internal sealed record BridgePaymentDocument(Address? Token, Address? L2Token, Address To, UInt256 Amount);
