using Cloud.Ethereum.Primitives;

namespace Cloud.Deployment.Fees;

/// <summary>The two base fees of L1, in wei.</summary>
/// <param name="BaseFee">For a unit of gas.</param>
/// <param name="BlobBaseFee">For a unit of blob gas, which is about a byte.</param>
public readonly record struct L1Prices(UInt256 BaseFee, UInt256 BlobBaseFee)
{
    /// <summary>
    /// Wei that a byte costs on L1: its blob gas, and its share of about 44,000 gas of transactions for each blob.
    /// A fee above 64 bits counts as 2^64 - 1, so products with the result cannot overflow.
    /// </summary>
    public UInt256 PerByte => UInt256.Min(BlobBaseFee, ulong.MaxValue) + (UInt256.Min(BaseFee, ulong.MaxValue) / 3UL);

    /// <summary>An estimate from the base fee alone. EIP-7918 keeps the blob base fee near a sixteenth of it.</summary>
    /// <param name="baseFee">L1's base fee in wei.</param>
    /// <returns>The prices.</returns>
    public static L1Prices AtReserve(in UInt256 baseFee) => new(baseFee, baseFee / 16UL);
}
