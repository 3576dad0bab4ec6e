using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Costs;

/// <summary>What transactions on L1 have used and paid.</summary>
/// <param name="Gas">Execution gas.</param>
/// <param name="GasWei">What it cost.</param>
/// <param name="BlobGas">Blob gas.</param>
/// <param name="BlobWei">What it cost.</param>
public readonly record struct L1Cost(ulong Gas, UInt256 GasWei, ulong BlobGas, UInt256 BlobWei)
{
    /// <summary>Execution and blobs together.</summary>
    public UInt256 Wei => GasWei + BlobWei;

    /// <summary>Adds the cost of another transaction.</summary>
    /// <param name="other">That cost.</param>
    /// <returns>The sum.</returns>
    public L1Cost Add(L1Cost other) =>
        new(Gas + other.Gas, GasWei + other.GasWei, BlobGas + other.BlobGas, BlobWei + other.BlobWei);
}
