using System.Numerics;
using System.Runtime.CompilerServices;
using Cloud.Ethereum.Primitives;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>What a recovery computes modulo secp256k1's order. The time depends on the values: for public ones only.</summary>
internal static class SecpScalars
{
    // (A, -B) and (C, A) are short vectors whose k1 + k2 lambda is 0. A and B are odd, C is even.
    private static readonly UInt256 A = new(0xe86c90e49284eb15, 0x3086d221a7d46bcd);
    private static readonly UInt256 B = new(0x6f547fa90abfe4c3, 0xe4437ed6010e8828);
    private static readonly UInt256 C = A + B;
    private static readonly UInt256 ShareOfA = ShareOf(A);
    private static readonly UInt256 ShareOfB = ShareOf(B);

    // 2^-i, for as many halvings as two numbers of 256 bits can take.
    private static readonly UInt256[] Halves = MakeHalves(2 * 256);

    /// <summary>The cube root of unity in the field that belongs to <see cref="Split"/>.</summary>
    internal static UInt256 Beta { get; } = new(0xc1396c28719501ee, 0x9cf0497512f58995, 0x6e64479eac3434e9, 0x7ae96a2b657c0710);

    /// <summary>Splits a scalar below the order.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static SplitScalar Split(in UInt256 scalar)
    {
        // How often each vector is taken off is at most 2 from the best, which leaves less than 2 (A + C) of a half.
        UInt256.Multiply(scalar, ShareOfA, out _, out UInt256 first);
        UInt256.Multiply(scalar, ShareOfB, out _, out UInt256 second);
        first += ~(scalar.U0 ^ first.U0) & 1;
        second += ~(first.U0 ^ second.U0) & 1;
        return new SplitScalar(scalar - (first * A) - (second * C), (first * B) - (second * A));
    }

    /// <summary>Inverts scalars from 1 to below the order, all with one inversion of their product.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static void Invert(ReadOnlySpan<UInt256> scalars, Span<UInt256> inverses)
    {
        UInt256 order = Secp256k1.Order;
        UInt256 product = UInt256.One;
        for (int i = 0; i < scalars.Length; i++)
        {
            inverses[i] = product;
            product = UInt256.MulMod(product, scalars[i], order);
        }

        UInt256 inverse = Inverse(product);
        for (int i = scalars.Length - 1; i >= 0; i--)
        {
            inverses[i] = UInt256.MulMod(inverse, inverses[i], order);
            inverse = UInt256.MulMod(inverse, scalars[i], order);
        }
    }

    /// <summary>The binary algorithm, with its halvings made up for at the end (Kaliski). The order is u s + v r all along, so that nothing overflows.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static UInt256 Inverse(in UInt256 scalar)
    {
        int halvings = TrailingZeros(scalar);
        UInt256 u = Secp256k1.Order, v = scalar >> halvings, r = UInt256.Zero, s = UInt256.One;
        while (u != v)
        {
            halvings += UInt256.LessThan(v, u) ? Reduce(ref u, v, ref r, ref s) : Reduce(ref v, u, ref s, ref r);
        }

        return UInt256.MulMod(s, Halves[halvings], Secp256k1.Order);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int Reduce(ref UInt256 larger, in UInt256 smaller, ref UInt256 added, ref UInt256 doubled)
    {
        UInt256 rest = larger - smaller;
        int zeros = TrailingZeros(rest);
        larger = rest >> zeros;
        added += doubled;
        doubled <<= zeros;
        return zeros;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int TrailingZeros(in UInt256 value) => value.U0 != 0 ? BitOperations.TrailingZeroCount(value.U0) : (value & -value).BitLength - 1;

    private static UInt256 ShareOf(UInt256 length) => (UInt256)(((BigInteger)length << 256) / (BigInteger)Secp256k1.Order);

    private static UInt256[] MakeHalves(int count)
    {
        UInt256[] halves = new UInt256[count];
        halves[0] = UInt256.One;
        for (int i = 1; i < count; i++)
        {
            halves[i] = UInt256.MulMod(halves[i - 1], Secp256k1.HalfOrder + 1, Secp256k1.Order);
        }

        return halves;
    }
}
