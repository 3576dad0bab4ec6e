using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Publishing;

/// <summary>The base fees of some blocks.</summary>
/// <param name="Wei">The sum of each block's gas times its base fee.</param>
/// <param name="LeastBaseFee">The lowest base fee of a block that has used gas; null if none has.</param>
public readonly record struct Earnings(UInt256 Wei, UInt256? LeastBaseFee)
{
    /// <summary>Those of one block.</summary>
    /// <param name="gas">The gas that it has used.</param>
    /// <param name="baseFee">Its base fee in wei.</param>
    /// <returns>The earnings.</returns>
    public static Earnings Of(ulong gas, UInt256 baseFee) => gas == 0 ? default : new(baseFee * gas, baseFee);

    /// <summary>Adds those of other blocks.</summary>
    /// <param name="other">Theirs.</param>
    /// <returns>The sum.</returns>
    public Earnings Add(Earnings other) => new(
        Wei + other.Wei, LeastBaseFee is null || other.LeastBaseFee < LeastBaseFee ? other.LeastBaseFee : LeastBaseFee);
}
