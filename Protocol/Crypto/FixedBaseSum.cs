using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static Cloud.Protocol.Crypto.Blst;

namespace Cloud.Protocol.Crypto;

/// <summary>Sums multiples of points of G1 that are the same each time. Thread-safe. Its time depends on the scalars: for public ones only.</summary>
/// <remarks>
/// Pippenger's buckets over a table of each point at each digit's weight, so that nothing is doubled and all digits share one set of buckets. A bucket's points are added in affine
/// coordinates, with one inversion for all pairs of a round: 6 multiplications of the field for an addition, where blst's projective ones take 10 and more.
/// </remarks>
internal sealed unsafe class FixedBaseSum
{
    // A scalar has 255, and the last signed digit takes a carry.
    private const int ScalarBits = 256;

    private readonly P1Affine[] _weighted;
    private readonly int _window;
    private readonly int _digits;

    /// <summary>Makes the table, of 96 bytes for each point and digit.</summary>
    /// <param name="points">The points.</param>
    /// <param name="window">Bits of a digit, from 2 to 16; best where a bucket gets some twenty points.</param>
    internal FixedBaseSum(ReadOnlySpan<P1> points, int window)
    {
        _window = window;
        _digits = (ScalarBits + window - 1) / window;

        // Pinned, so that the collector never copies it.
        _weighted = GC.AllocateArray<P1Affine>(points.Length * _digits, pinned: true);
        P1* weights = stackalloc P1[_digits];

        // For blst a list that ends after its first pointer means an array.
        P1** list = stackalloc P1*[] { weights, null };
        for (int i = 0; i < points.Length; i++)
        {
            P1 point = points[i];
            if (point.Z.IsZero)
            {
                continue;
            }

            for (int digit = 0; digit < _digits; digit++)
            {
                weights[digit] = point;
                for (int bit = 0; bit < window; bit++)
                {
                    P1Double(&point, &point);
                }
            }

            fixed (P1Affine* row = &_weighted[i * _digits])
            {
                P1sToAffine(row, list, (nuint)_digits);
            }
        }
    }

    private int Buckets => 1 << (_window - 1);

    /// <summary>The sum of the first points, each times its scalar.</summary>
    /// <param name="scalars">Below 2^255; at most one for each point.</param>
    /// <returns>The sum.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal P1 Of(ReadOnlySpan<Scalar> scalars)
    {
        int terms = scalars.Length * _digits;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(terms, _weighted.Length, nameof(scalars));
        int mostPairs = Math.Max(terms, Buckets) / 2;
        P1Affine* sorted = (P1Affine*)NativeMemory.Alloc((nuint)(((terms + Buckets) * sizeof(P1Affine)) + (mostPairs * sizeof(Pair)) + (terms * sizeof(int))));
        try
        {
            Pair* pairs = (Pair*)(sorted + terms + Buckets);
            Span<int> digits = new(pairs + mostPairs, terms);
            for (int i = 0; i < scalars.Length; i++)
            {
                Split(MemoryMarshal.AsBytes(scalars.Slice(i, 1)), digits.Slice(i * _digits, _digits));
            }

            Span<int> starts = stackalloc int[Buckets + 1];
            Sort(digits, starts, sorted);
            for (int distance = 1; FindPairs(starts, sorted, distance, pairs) is > 0 and var count; distance *= 2)
            {
                AddPairs(pairs, count, distance);
            }

            return Weigh(starts, sorted, sorted + terms, pairs);
        }
        finally
        {
            NativeMemory.Free(sorted);
        }
    }

    /// <summary>Signed digits, the lowest first: a negated point costs nothing, and halves the buckets.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Split(ReadOnlySpan<byte> scalar, Span<int> digits)
    {
        int carry = 0;
        for (int i = 0; i < digits.Length; i++)
        {
            int from = Math.Min(i * _window / 8, scalar.Length - sizeof(uint));
            int digit = carry + (int)((BinaryPrimitives.ReadUInt32LittleEndian(scalar[from..]) >> ((i * _window) - (from * 8))) & ((1u << _window) - 1));
            carry = digit > Buckets ? 1 : 0;
            digits[i] = digit - (carry << _window);
        }
    }

    /// <summary>Lays the terms out by the size of their digit: those of n lie from <c>starts[n - 1]</c> to before <c>starts[n]</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Sort(ReadOnlySpan<int> digits, Span<int> starts, P1Affine* sorted)
    {
        starts.Clear();
        foreach (int digit in digits)
        {
            if (digit != 0)
            {
                starts[Math.Abs(digit) - 1]++;
            }
        }

        for (int bucket = 1; bucket < starts.Length; bucket++)
        {
            starts[bucket] += starts[bucket - 1];
        }

        for (int i = 0; i < digits.Length; i++)
        {
            if (digits[i] != 0)
            {
                P1Affine* term = sorted + --starts[Math.Abs(digits[i]) - 1];
                *term = _weighted[i];
                FpNegateIf(&term->Y, &term->Y, digits[i] < 0 ? 1 : 0);
            }
        }
    }

    /// <summary>Lists a round's additions within the buckets.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int FindPairs(ReadOnlySpan<int> starts, P1Affine* sorted, int distance, Pair* pairs)
    {
        int count = 0;
        for (int bucket = 1; bucket < starts.Length; bucket++)
        {
            for (int at = starts[bucket - 1]; at + distance < starts[bucket]; at += 2 * distance)
            {
                Prepare(pairs + count++, sorted + at, distance);
            }
        }

        return count;
    }

    /// <summary>Notes an addition. One whose chord has no slope is made at once.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Prepare(Pair* pair, P1Affine* left, int distance)
    {
        P1Affine* right = left + distance;
        pair->Left = null;
        if (left->Y.IsZero || right->Y.IsZero)
        {
            *left = left->Y.IsZero ? *right : *left;
            return;
        }

        FpSubtract(&pair->Run, &right->X, &left->X);
        if (!pair->Run.IsZero)
        {
            pair->Left = left;
            return;
        }

        P1 sum;
        P1FromAffine(&sum, left);
        P1AddAffine(&sum, &sum, right);
        P1ToAffine(left, &sum);
    }

    /// <summary>Adds each pair's right point to its left one. The inverse of each run follows from that of their product.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void AddPairs(Pair* pairs, int count, int distance)
    {
        // Any element but zero does for a start: it cancels out.
        Fp product = default, slope, x, y;
        product.Limbs[0] = 1;
        for (Pair* pair = pairs; pair < pairs + count; pair++)
        {
            if (pair->Left is not null)
            {
                pair->RunsBefore = product;
                FpMultiply(&product, &product, &pair->Run);
            }
        }

        Fp inverse;
        FpInvert(&inverse, &product);
        for (Pair* pair = pairs + count - 1; pair >= pairs; pair--)
        {
            P1Affine* left = pair->Left;
            if (left is null)
            {
                continue;
            }

            P1Affine* right = left + distance;
            FpMultiply(&slope, &inverse, &pair->RunsBefore);
            FpMultiply(&inverse, &inverse, &pair->Run);
            FpSubtract(&y, &right->Y, &left->Y);
            FpMultiply(&slope, &slope, &y);
            FpSquare(&x, &slope);
            FpSubtract(&x, &x, &left->X);
            FpSubtract(&left->X, &x, &right->X);
            FpSubtract(&y, &right->X, &left->X);
            FpMultiply(&y, &y, &slope);
            FpSubtract(&left->Y, &y, &right->Y);
        }
    }

    /// <summary>The sum of each bucket's first point times its digit.</summary>
    /// <remarks>The upper half of the buckets is added to the lower one, again and again, and each upper half is summed up beside that. Then place 2^j has the sum of those with bit j, and place 0 that of all.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private P1 Weigh(ReadOnlySpan<int> starts, P1Affine* sorted, P1Affine* buckets, Pair* pairs)
    {
        for (int bucket = 0; bucket < Buckets; bucket++)
        {
            buckets[bucket] = starts[bucket] < starts[bucket + 1] ? sorted[starts[bucket]] : default;
        }

        for (int distance = Buckets / 2; distance > 0; distance /= 2)
        {
            int count = 0;
            for (int half = 0; half < Buckets; half = 2 * Math.Max(half, distance))
            {
                for (int i = 0; i < distance; i++)
                {
                    Prepare(pairs + count++, buckets + half + i, distance);
                }
            }

            AddPairs(pairs, count, distance);
        }

        P1 sum = default;
        for (int bit = Buckets / 2; bit > 0; bit /= 2)
        {
            P1Double(&sum, &sum);
            P1AddAffine(&sum, &sum, buckets + bit);
        }

        // A bucket's digit is one more than its place.
        P1AddAffine(&sum, &sum, buckets);
        return sum;
    }

    private struct Pair
    {
        /// <summary>Null where the two are added already.</summary>
        public P1Affine* Left;

        /// <summary>The difference of their x, and the product of those of the pairs before.</summary>
        public Fp Run, RunsBefore;
    }
}
