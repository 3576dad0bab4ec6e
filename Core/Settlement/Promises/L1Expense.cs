using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;

namespace Cloud.Settlement.Promises;

/// <summary>What a transaction on L1 has cost, or would cost.</summary>
/// <param name="Gas">Its gas.</param>
/// <param name="Wei">The price of that gas. Blobs are not counted.</param>
/// <param name="Transaction">The transaction; null for an estimate.</param>
public sealed record L1Expense(ulong Gas, UInt256 Wei, Hash256? Transaction)
{
    /// <summary>What a mined transaction has cost.</summary>
    /// <param name="receipt">Its receipt.</param>
    /// <returns>The expense.</returns>
    public static L1Expense Of(L1Receipt receipt)
    {
        ArgumentNullException.ThrowIfNull(receipt);
        return new(receipt.GasUsed, receipt.EffectiveGasPrice * receipt.GasUsed, receipt.TransactionHash);
    }
}
