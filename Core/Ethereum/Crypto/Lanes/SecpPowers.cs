using System.Runtime.CompilerServices;
using static Cloud.Ethereum.Crypto.Lanes.SecpLanes;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>Square roots and inverses in secp256k1's field, as powers. Both exponents begin with 223 ones, a zero and 22 ones.</summary>
[SkipLocalsInit]
internal static unsafe class SecpPowers
{
    private const int Runs = 11;

    /// <summary>a^((p + 1) / 4): a root where a is a square.</summary>
    /// <param name="result">Not a.</param>
    /// <param name="a">The element.</param>
    internal static void Root(SecpLanes* result, SecpLanes* a) => Power(result, a, 0b0000_1100, 8);

    /// <summary>a^(p - 2): the inverse, and 0 for 0.</summary>
    /// <param name="result">Not a.</param>
    /// <param name="a">The element.</param>
    internal static void Inverse(SecpLanes* result, SecpLanes* a) => Power(result, a, 0b00_0010_1101, 10);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Power(SecpLanes* result, SecpLanes* a, int tail, int tailBits)
    {
        byte* room = stackalloc byte[(Runs * sizeof(SecpLanes)) + VectorMemory.Slack];
        SecpLanes* ones = (SecpLanes*)VectorMemory.Aligned(room);

        // The powers whose exponents are runs of ones: each is the one before, with an earlier run behind it.
        ReadOnlySpan<byte> lengths = [1, 2, 3, 6, 9, 11, 22, 44, 88, 176, 220];
        ones[0] = *a;
        for (int run = 1; run < Runs; run++)
        {
            int more = lengths[run] - lengths[run - 1];
            Append(ones + run, ones + run - 1, more, ones + lengths.IndexOf((byte)more));
        }

        Append(result, ones + Runs - 1, 3, ones + lengths.IndexOf((byte)3));
        Append(result, result, 1 + 22, ones + lengths.IndexOf((byte)22));
        for (int bit = tailBits - 1; bit >= 0; bit--)
        {
            Square(result, result);
            if (((tail >> bit) & 1) != 0)
            {
                Product(result, result, a);
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Append(SecpLanes* result, SecpLanes* head, int bits, SecpLanes* run)
    {
        Square(result, head);
        for (int i = 1; i < bits; i++)
        {
            Square(result, result);
        }

        Product(result, result, run);
    }
}
