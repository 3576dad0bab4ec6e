using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using Cloud.Ethereum.Primitives;
using static System.Runtime.Intrinsics.X86.Avx2;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>Four elements of secp256k1's field.</summary>
/// <remarks>An element is ten limbs of 26 bits, the last of 22. Its magnitude is that of its limbs: at 16 ten products of them still fit into 64 bits.</remarks>
[InlineArray(Limbs)]
[SkipLocalsInit]
internal unsafe struct SecpLanes : ILaneField<SecpLanes>
{
    private const int Limbs = 10;
    private const int LimbBits = 26;
    private const int TopBits = 22;
    private const ulong LimbMask = (1UL << LimbBits) - 1;
    private const ulong TopMask = (1UL << TopBits) - 1;

    // The prime is 2^256 - 2^32 - 977: so 2^256 is 977 in the first limb and 2^6 in the second, and 2^260 sixteen times that.
    private const uint Wrap = 977;
    private const int WrapShift = 32 - LimbBits;
    private const int Overhang = LimbBits - TopBits;

    private static readonly UInt256 Prime = UInt256.Zero - ((1UL << 32) + Wrap);

    private Vector256<ulong> _limb;

    private static ReadOnlySpan<ulong> PrimeLimbs =>
        [LimbMask + 1 - Wrap, LimbMask - (1 << WrapShift), LimbMask, LimbMask, LimbMask, LimbMask, LimbMask, LimbMask, LimbMask, TopMask];

    /// <summary>Puts a value into a lane.</summary>
    internal static void Write(SecpLanes* element, int lane, in UInt256 value)
    {
        for (int i = 0; i < Limbs; i++)
        {
            ((ulong*)element)[(i * Vector256<ulong>.Count) + lane] = (value >> (i * LimbBits)).U0 & LimbMask;
        }
    }

    /// <summary>Puts a value into all lanes.</summary>
    internal static void Fill(SecpLanes* element, in UInt256 value)
    {
        for (int i = 0; i < Limbs; i++)
        {
            (*element)[i] = Vector256.Create((value >> (i * LimbBits)).U0 & LimbMask);
        }
    }

    /// <summary>The value of a lane, below the prime.</summary>
    internal static UInt256 Read(SecpLanes* element, int lane)
    {
        UInt256 value = default;
        ulong carry = 0;
        for (int i = 0; i < Limbs; i++)
        {
            carry += ((ulong*)element)[(i * Vector256<ulong>.Count) + lane];
            int bits = i < Limbs - 1 ? LimbBits : TopBits;
            value |= new UInt256(carry & ((1UL << bits) - 1)) << (i * LimbBits);
            carry >>= bits;
        }

        bool wraps = UInt256.AddOverflows(value, carry * (0 - Prime.U0), out value);
        return wraps || !UInt256.LessThan(value, Prime) ? value - Prime : value;
    }

    /// <inheritdoc/>
    public static void One(SecpLanes* result) => Fill(result, UInt256.One);

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void NegateWhere(SecpLanes* element, Vector256<ulong> mask)
    {
        Vector256<ulong>* limbs = (Vector256<ulong>*)element;
        for (int i = 0; i < Limbs; i++)
        {
            limbs[i] = (limbs[i] ^ mask) - mask + (Vector256.Create(2 * PrimeLimbs[i]) & mask);
        }
    }

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Scale(SecpLanes* result, SecpLanes* a, uint times)
    {
        Vector256<uint> factor = Vector256.Create(times);
        for (int i = 0; i < Limbs; i++)
        {
            ((Vector256<ulong>*)result)[i] = Multiply(factor, ((Vector256<uint>*)a)[i]);
        }
    }

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Difference(SecpLanes* result, SecpLanes* a, SecpLanes* b, uint magnitude, uint times = 1)
    {
        // So many primes keep every limb from going below zero.
        ulong primes = (magnitude * times) + 1;
        Vector256<ulong>* limbs = (Vector256<ulong>*)result, left = (Vector256<ulong>*)a, right = (Vector256<ulong>*)b;
        limbs[0] = left[0] + Vector256.Create(primes * PrimeLimbs[0]) - Times(right[0], times);
        limbs[1] = left[1] + Vector256.Create(primes * PrimeLimbs[1]) - Times(right[1], times);
        for (nint i = 2; i < Limbs - 1; i++)
        {
            limbs[i] = left[i] + Vector256.Create(primes * LimbMask) - Times(right[i], times);
        }

        limbs[Limbs - 1] = left[Limbs - 1] + Vector256.Create(primes * TopMask) - Times(right[Limbs - 1], times);
    }

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    public static void Product(SecpLanes* result, SecpLanes* left, SecpLanes* right)
    {
        // Written out, so that one factor stays in registers. Each step has a column of the lower half and the one ten above it.
        Vector256<uint>* a = (Vector256<uint>*)left, b = (Vector256<uint>*)right;
        Vector256<uint> a0 = a[0], a1 = a[1], a2 = a[2], a3 = a[3], a4 = a[4], a5 = a[5], a6 = a[6], a7 = a[7], a8 = a[8], a9 = a[9];
        Vector256<ulong>* limbs = (Vector256<ulong>*)result;
        Vector256<ulong> low = default, high = default;
        high += Multiply(a1, b[9]) + Multiply(a2, b[8]) + Multiply(a3, b[7]) + Multiply(a4, b[6]) + Multiply(a5, b[5]) + Multiply(a6, b[4]) + Multiply(a7, b[3]) + Multiply(a8, b[2]) + Multiply(a9, b[1]);
        low += Multiply(a0, b[0]);
        limbs[0] = Fold(ref low, ref high);
        high += Multiply(a2, b[9]) + Multiply(a3, b[8]) + Multiply(a4, b[7]) + Multiply(a5, b[6]) + Multiply(a6, b[5]) + Multiply(a7, b[4]) + Multiply(a8, b[3]) + Multiply(a9, b[2]);
        low += Multiply(a0, b[1]) + Multiply(a1, b[0]);
        limbs[1] = Fold(ref low, ref high);
        high += Multiply(a3, b[9]) + Multiply(a4, b[8]) + Multiply(a5, b[7]) + Multiply(a6, b[6]) + Multiply(a7, b[5]) + Multiply(a8, b[4]) + Multiply(a9, b[3]);
        low += Multiply(a0, b[2]) + Multiply(a1, b[1]) + Multiply(a2, b[0]);
        limbs[2] = Fold(ref low, ref high);
        high += Multiply(a4, b[9]) + Multiply(a5, b[8]) + Multiply(a6, b[7]) + Multiply(a7, b[6]) + Multiply(a8, b[5]) + Multiply(a9, b[4]);
        low += Multiply(a0, b[3]) + Multiply(a1, b[2]) + Multiply(a2, b[1]) + Multiply(a3, b[0]);
        limbs[3] = Fold(ref low, ref high);
        high += Multiply(a5, b[9]) + Multiply(a6, b[8]) + Multiply(a7, b[7]) + Multiply(a8, b[6]) + Multiply(a9, b[5]);
        low += Multiply(a0, b[4]) + Multiply(a1, b[3]) + Multiply(a2, b[2]) + Multiply(a3, b[1]) + Multiply(a4, b[0]);
        limbs[4] = Fold(ref low, ref high);
        high += Multiply(a6, b[9]) + Multiply(a7, b[8]) + Multiply(a8, b[7]) + Multiply(a9, b[6]);
        low += Multiply(a0, b[5]) + Multiply(a1, b[4]) + Multiply(a2, b[3]) + Multiply(a3, b[2]) + Multiply(a4, b[1]) + Multiply(a5, b[0]);
        limbs[5] = Fold(ref low, ref high);
        high += Multiply(a7, b[9]) + Multiply(a8, b[8]) + Multiply(a9, b[7]);
        low += Multiply(a0, b[6]) + Multiply(a1, b[5]) + Multiply(a2, b[4]) + Multiply(a3, b[3]) + Multiply(a4, b[2]) + Multiply(a5, b[1]) + Multiply(a6, b[0]);
        limbs[6] = Fold(ref low, ref high);
        high += Multiply(a8, b[9]) + Multiply(a9, b[8]);
        low += Multiply(a0, b[7]) + Multiply(a1, b[6]) + Multiply(a2, b[5]) + Multiply(a3, b[4]) + Multiply(a4, b[3]) + Multiply(a5, b[2]) + Multiply(a6, b[1]) + Multiply(a7, b[0]);
        limbs[7] = Fold(ref low, ref high);
        high += Multiply(a9, b[9]);
        low += Multiply(a0, b[8]) + Multiply(a1, b[7]) + Multiply(a2, b[6]) + Multiply(a3, b[5]) + Multiply(a4, b[4]) + Multiply(a5, b[3]) + Multiply(a6, b[2]) + Multiply(a7, b[1]) + Multiply(a8, b[0]);
        limbs[8] = Fold(ref low, ref high);
        low += Multiply(a0, b[9]) + Multiply(a1, b[8]) + Multiply(a2, b[7]) + Multiply(a3, b[6]) + Multiply(a4, b[5]) + Multiply(a5, b[4]) + Multiply(a6, b[3]) + Multiply(a7, b[2]) + Multiply(a8, b[1]) + Multiply(a9, b[0]);
        Finish(limbs, low, high);
    }

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    public static void Square(SecpLanes* result, SecpLanes* element)
    {
        byte* room = stackalloc byte[sizeof(SecpLanes) + VectorMemory.Slack];
        Vector256<uint>* a = (Vector256<uint>*)element, twice = (Vector256<uint>*)VectorMemory.Aligned(room);
        Vector256<uint> a0 = a[0], a1 = a[1], a2 = a[2], a3 = a[3], a4 = a[4], a5 = a[5], a6 = a[6], a7 = a[7], a8 = a[8], a9 = a[9];
        (twice[1], twice[2], twice[3], twice[4], twice[5]) = (a1 + a1, a2 + a2, a3 + a3, a4 + a4, a5 + a5);
        (twice[6], twice[7], twice[8], twice[9]) = (a6 + a6, a7 + a7, a8 + a8, a9 + a9);
        Vector256<ulong>* limbs = (Vector256<ulong>*)result;
        Vector256<ulong> low = default, high = default;
        high += Multiply(a1, twice[9]) + Multiply(a2, twice[8]) + Multiply(a3, twice[7]) + Multiply(a4, twice[6]) + Multiply(a5, a5);
        low += Multiply(a0, a0);
        limbs[0] = Fold(ref low, ref high);
        high += Multiply(a2, twice[9]) + Multiply(a3, twice[8]) + Multiply(a4, twice[7]) + Multiply(a5, twice[6]);
        low += Multiply(a0, twice[1]);
        limbs[1] = Fold(ref low, ref high);
        high += Multiply(a3, twice[9]) + Multiply(a4, twice[8]) + Multiply(a5, twice[7]) + Multiply(a6, a6);
        low += Multiply(a0, twice[2]) + Multiply(a1, a1);
        limbs[2] = Fold(ref low, ref high);
        high += Multiply(a4, twice[9]) + Multiply(a5, twice[8]) + Multiply(a6, twice[7]);
        low += Multiply(a0, twice[3]) + Multiply(a1, twice[2]);
        limbs[3] = Fold(ref low, ref high);
        high += Multiply(a5, twice[9]) + Multiply(a6, twice[8]) + Multiply(a7, a7);
        low += Multiply(a0, twice[4]) + Multiply(a1, twice[3]) + Multiply(a2, a2);
        limbs[4] = Fold(ref low, ref high);
        high += Multiply(a6, twice[9]) + Multiply(a7, twice[8]);
        low += Multiply(a0, twice[5]) + Multiply(a1, twice[4]) + Multiply(a2, twice[3]);
        limbs[5] = Fold(ref low, ref high);
        high += Multiply(a7, twice[9]) + Multiply(a8, a8);
        low += Multiply(a0, twice[6]) + Multiply(a1, twice[5]) + Multiply(a2, twice[4]) + Multiply(a3, a3);
        limbs[6] = Fold(ref low, ref high);
        high += Multiply(a8, twice[9]);
        low += Multiply(a0, twice[7]) + Multiply(a1, twice[6]) + Multiply(a2, twice[5]) + Multiply(a3, twice[4]);
        limbs[7] = Fold(ref low, ref high);
        high += Multiply(a9, a9);
        low += Multiply(a0, twice[8]) + Multiply(a1, twice[7]) + Multiply(a2, twice[6]) + Multiply(a3, twice[5]) + Multiply(a4, a4);
        limbs[8] = Fold(ref low, ref high);
        low += Multiply(a0, twice[9]) + Multiply(a1, twice[8]) + Multiply(a2, twice[7]) + Multiply(a3, twice[6]) + Multiply(a4, twice[5]);
        Finish(limbs, low, high);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<ulong> Times(Vector256<ulong> limb, uint factor) => factor == 1 ? limb : Multiply(limb.AsUInt32(), Vector256.Create(factor));

    /// <summary>Wraps a limb of the upper half into the lower one, and takes a finished limb off that. What is left of both are the carries for the next columns.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<ulong> Fold(ref Vector256<ulong> low, ref Vector256<ulong> high)
    {
        Vector256<ulong> over = high & Vector256.Create(LimbMask);
        high >>>= LimbBits;
        low += Times(over, Wrap << Overhang);
        Vector256<ulong> limb = low & Vector256.Create(LimbMask);
        low = (low >>> LimbBits) + (over << (WrapShift + Overhang));
        return limb;
    }

    /// <summary>Writes the last limb, and wraps what is above 2^256, up to 42 bits, into the first three.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Finish(Vector256<ulong>* limbs, Vector256<ulong> low, Vector256<ulong> high)
    {
        Vector256<ulong> mask = Vector256.Create(LimbMask);
        low += Times(high, Wrap << Overhang);
        limbs[Limbs - 1] = low & Vector256.Create(TopMask);
        Vector256<ulong> over = (low >>> TopBits) + (high << (WrapShift + (2 * Overhang)));
        Vector256<ulong> lower = over & mask, upper = over >>> LimbBits;
        Vector256<ulong> first = limbs[0] + Times(lower, Wrap);
        Vector256<ulong> second = limbs[1] + Times(upper, Wrap) + (lower << WrapShift) + (first >>> LimbBits);
        limbs[0] = first & mask;
        limbs[1] = second & mask;
        limbs[2] += (upper << WrapShift) + (second >>> LimbBits);
    }
}
