using System.Numerics;
using System.Runtime.CompilerServices;
using static Cloud.Ethereum.Crypto.Blst;

namespace Cloud.Ethereum.Crypto;

/// <summary>A scalar that many points of G1 are multiplied by. Thread-safe. Its time depends on the scalar: for public ones only.</summary>
/// <remarks>
/// Gallant, Lambert and Vanstone: with the curve's parameter z, z^2 times (x, y) is (beta x, -y). So the scalar is two halves of 128 bits that share their doublings. Each is written once
/// in a non-adjacent form, with a digit in six bits. A fourth root of unity is z^3, and takes a third of the time.
/// </remarks>
internal sealed unsafe class FixedScalar
{
    /// <summary>The size of the curve's parameter, which is negative.</summary>
    internal const ulong Z = 0xd201_0000_0001_0000;

    // Digits are odd and below 2^(Window - 1) in size.
    private const int Window = 5;

    internal static readonly BigInteger ZSquared = BigInteger.Pow(Z, 2);
    internal static readonly Fp Beta = FindBeta();

    private readonly sbyte[] _low;
    private readonly sbyte[] _high;
    private readonly int _multiples;

    /// <summary>Prepares a scalar.</summary>
    /// <param name="scalar">From 0 to below <see cref="Order"/>.</param>
    internal FixedScalar(BigInteger scalar)
    {
        int sign = scalar > Order / 2 ? -1 : 1;
        (BigInteger high, BigInteger low) = BigInteger.DivRem(sign < 0 ? Order - scalar : scalar, ZSquared);
        (_low, _high) = (DigitsOf(low, sign), DigitsOf(high, sign));
        int length = Math.Max(_low.Length, _high.Length);
        Array.Resize(ref _low, length);
        Array.Resize(ref _high, length);
        _multiples = (_low.Concat(_high).Append((sbyte)1).Max(static digit => Math.Abs(digit)) + 1) / 2;
    }

    /// <summary>How many points G1 has.</summary>
    internal static BigInteger Order { get; } = new(Kzg.FieldModulus, isUnsigned: true, isBigEndian: true);

    /// <summary>The multiple of a point of G1.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal P1 Times(P1 point)
    {
        P1 sum = default;
        if (point.Z.IsZero)
        {
            return sum;
        }

        // The point times 1, 3, 5 and so on; and z^2 times these, but for their sign.
        P1Affine* odd = stackalloc P1Affine[2 * _multiples];
        P1Affine* turned = odd + _multiples;
        OddMultiples(&point, odd);
        Fp beta = Beta;
        for (int i = 0; i < _multiples; i++)
        {
            FpMultiply(&turned[i].X, &odd[i].X, &beta);
            turned[i].Y = odd[i].Y;
        }

        for (int bit = _low.Length - 1; bit >= 0; bit--)
        {
            P1Double(&sum, &sum);
            Add(&sum, odd, _low[bit]);
            Add(&sum, turned, -_high[bit]);
        }

        return sum;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Add(P1* sum, P1Affine* odd, int digit)
    {
        if (digit != 0)
        {
            P1Affine term = odd[Math.Abs(digit) / 2];
            FpNegateIf(&term.Y, &term.Y, digit < 0 ? 1 : 0);
            P1AddAffine(sum, sum, &term);
        }
    }

    /// <summary>The lowest digit first.</summary>
    private static sbyte[] DigitsOf(BigInteger value, int sign)
    {
        List<sbyte> digits = [];
        for (; !value.IsZero; value >>= 1)
        {
            int digit = value.IsEven ? 0 : (int)(value & ((1 << Window) - 1));
            digit -= digit >> (Window - 1) << Window;
            value -= digit;
            digits.Add((sbyte)(sign * digit));
        }

        return [.. digits];
    }

    /// <summary>Of the two cube roots of unity the one that belongs to z^2, by what that does to a point.</summary>
    private static Fp FindBeta()
    {
        EnsureLoaded();
        Fp any = default, beta;
        any.Limbs[0] = 1;
        Scalar scalar = default;
        _ = ZSquared.TryWriteBytes(new Span<byte>(scalar.Bytes, sizeof(Scalar)), out _, isUnsigned: true);
        P1 point;
        P1Affine before, after;
        MapToG1(&point, &any, null);
        P1ToAffine(&before, &point);
        P1Multiply(&point, &point, scalar.Bytes, (nuint)ZSquared.GetBitLength());
        P1ToAffine(&after, &point);
        FpInvert(&beta, &before.X);
        FpMultiply(&beta, &beta, &after.X);
        return beta;
    }

    private void OddMultiples(P1* point, P1Affine* odd)
    {
        P1* multiples = stackalloc P1[_multiples];
        P1 twice;
        P1Double(&twice, point);
        multiples[0] = *point;
        for (int i = 1; i < _multiples; i++)
        {
            P1Add(multiples + i, multiples + i - 1, &twice);
        }

        // For blst a list that ends after its first pointer means an array.
        P1** list = stackalloc P1*[] { multiples, null };
        P1sToAffine(odd, list, (nuint)_multiples);
    }
}
