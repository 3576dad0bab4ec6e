using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Publishing;

/// <summary>The base fees of some blocks.</summary>
/// <param name="Wei">The sum of each block's gas times its base fee.</param>
/// <param name="Gas">The blocks' gas.</param>
public readonly record struct Earnings(UInt256 Wei, ulong Gas)
{
    /// <summary>Adds those of other blocks.</summary>
    /// <param name="other">Theirs.</param>
    /// <returns>The sum.</returns>
    public Earnings Add(Earnings other) => new(Wei + other.Wei, Gas + other.Gas);
}
