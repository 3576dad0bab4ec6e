using System.Numerics;
using Cloud.Ethereum.Primitives;

namespace Cloud.Silo.Books;

/// <summary>Turns the chains' numbers into those of the books.</summary>
internal static class BookedValues
{
    /// <summary>A million ETH. Sums of what a wrong endpoint reports then stay within a decimal.</summary>
    private static readonly BigInteger MostWei = BigInteger.Pow(10, 24);

    public static decimal WeiOf(UInt256 wei) => (decimal)BigInteger.Min((BigInteger)wei, MostWei);

    public static DateTimeOffset TimeOf(ulong unixSeconds) => DateTimeOffset.FromUnixTimeSeconds(
        (long)Math.Min(unixSeconds, (ulong)DateTimeOffset.MaxValue.ToUnixTimeSeconds()));
}
