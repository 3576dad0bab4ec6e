using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static Cloud.Ethereum.Crypto.Blst;

namespace Cloud.Ethereum.Crypto;

/// <summary>Sums multiples of points of G1 that are the same each time. Thread-safe. Its time depends on the scalars: for public ones only.</summary>
/// <remarks>
/// Pippenger's buckets over a table of each point at each digit's weight, so that nothing is doubled and all digits share one set of buckets. A bucket's points are added in pairs,
/// those of all buckets together: see <see cref="AffineAdditions"/>.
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
    /// <param name="usesLanes">False for the way of a machine without AVX2.</param>
    /// <returns>The sum.</returns>
    internal P1 Of(ReadOnlySpan<Scalar> scalars, bool usesLanes = true)
    {
        P1 sum = default;
        Of(scalars, new Span<P1>(ref sum), usesLanes);
        return sum;
    }

    /// <summary>Several sums, each of as many points as the others, which share their inversions.</summary>
    /// <param name="scalars">Those of the first sum, then those of the next.</param>
    /// <param name="sums">Gets the sums.</param>
    /// <param name="usesLanes">False for the way of a machine without AVX2.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal void Of(ReadOnlySpan<Scalar> scalars, Span<P1> sums, bool usesLanes = true)
    {
        int terms = scalars.Length * _digits;
        int buckets = sums.Length * Buckets;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(terms, _weighted.Length, nameof(scalars));

        // From the pool: the C library would give so much back to the system each time, and take fresh pages for the next sum.
        byte[] rented = ArrayPool<byte>.Shared.Rent(AffineAdditions.Room + ((terms + buckets) * sizeof(P1Affine)) + (terms * sizeof(int)));
        fixed (byte* room = rented)
        {
            AffineAdditions additions = new(room, usesLanes);
            P1Affine* sorted = (P1Affine*)(room + AffineAdditions.Room);
            Span<int> digits = new(sorted + terms + buckets, terms);
            for (int i = 0; i < scalars.Length; i++)
            {
                Split(MemoryMarshal.AsBytes(scalars.Slice(i, 1)), digits.Slice(i * _digits, _digits), i * sums.Length / scalars.Length * Buckets);
            }

            Span<int> starts = stackalloc int[buckets + 1];
            Sort(digits, starts, sorted);
            SumBuckets(starts, sorted, additions);
            Weigh(starts, sorted, sorted + terms, additions, sums);
        }

        ArrayPool<byte>.Shared.Return(rented);
    }

    /// <summary>Signed digits, the lowest first: a negated point costs nothing, and halves the buckets. Their sizes count on from the buckets of the sums before.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Split(ReadOnlySpan<byte> scalar, Span<int> digits, int bucketsBefore)
    {
        int carry = 0;
        for (int i = 0; i < digits.Length; i++)
        {
            int from = Math.Min(i * _window / 8, scalar.Length - sizeof(uint));
            int digit = carry + (int)((BinaryPrimitives.ReadUInt32LittleEndian(scalar[from..]) >> ((i * _window) - (from * 8))) & ((1u << _window) - 1));
            carry = digit > Buckets ? 1 : 0;
            digit -= carry << _window;
            digits[i] = digit + (Math.Sign(digit) * bucketsBefore);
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

    /// <summary>Sums each bucket up in its first point, in rounds that halve what is left.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void SumBuckets(ReadOnlySpan<int> starts, P1Affine* sorted, AffineAdditions additions)
    {
        for (int distance = 1, pairs = 1; pairs > 0; distance *= 2)
        {
            pairs = 0;
            for (int bucket = 1; bucket < starts.Length; bucket++)
            {
                for (int at = starts[bucket - 1]; at + distance < starts[bucket]; at += 2 * distance, pairs++)
                {
                    additions.Add(sorted + at, sorted + at + distance);
                }
            }

            additions.Complete();
        }
    }

    /// <summary>The sum of each bucket's first point times its digit.</summary>
    /// <remarks>The upper half of the buckets is added to the lower one, again and again, and each upper half is summed up beside that. Then place 2^j has the sum of those with bit j, and place 0 that of all.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Weigh(ReadOnlySpan<int> starts, P1Affine* sorted, P1Affine* buckets, AffineAdditions additions, Span<P1> sums)
    {
        P1Affine* end = buckets + (sums.Length * Buckets);
        for (int bucket = 0; bucket < starts.Length - 1; bucket++)
        {
            buckets[bucket] = starts[bucket] < starts[bucket + 1] ? sorted[starts[bucket]] : default;
        }

        for (int distance = Buckets / 2; distance > 0; distance /= 2)
        {
            for (P1Affine* own = buckets; own < end; own += Buckets)
            {
                for (int half = 0; half < Buckets; half = 2 * Math.Max(half, distance))
                {
                    for (int i = half; i < half + distance; i++)
                    {
                        additions.Add(own + i, own + i + distance);
                    }
                }
            }

            additions.Complete();
        }

        for (int i = 0; i < sums.Length; i++, buckets += Buckets)
        {
            P1 sum = default;
            for (int bit = Buckets / 2; bit > 0; bit /= 2)
            {
                P1Double(&sum, &sum);
                P1AddAffine(&sum, &sum, buckets + bit);
            }

            // A bucket's digit is one more than its place.
            P1AddAffine(&sum, &sum, buckets);
            sums[i] = sum;
        }
    }
}
