using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using Cloud.Ethereum.Crypto.Lanes;
using static Cloud.Ethereum.Crypto.Blst;

namespace Cloud.Ethereum.Crypto;

/// <summary>The Fourier transform of as many points of G1 as a blob has cells. Thread-safe. For public points only.</summary>
/// <remarks>
/// Split radix (Duhamel and Hollmann): of its 321 multiplications 135 are by a fourth root of unity, which takes a third of the time. The usual radix 2 has 63 of those.
/// All parts of one size are made together, so that with AVX2 there are four multiplications to make side by side.
/// </remarks>
internal sealed unsafe class PointTransform
{
    internal const int Length = Kzg.CellsPerExtendedBlob;

    // EIP-4844, PRIMITIVE_ROOT_OF_UNITY.
    private const int Generator = 7;
    private const int FourthRoot = Length / 4;

    private readonly bool _usesLanes;
    private readonly FixedScalar[] _roots = new FixedScalar[Length];
    private readonly SplitScalar[] _splitRoots = new SplitScalar[Length];

    // Which point each place begins with, and where the parts of 2^i points begin.
    private readonly int[] _sources = new int[Length];
    private readonly List<int>[] _parts = [.. Enumerable.Range(0, int.Log2(Length) + 1).Select(static _ => new List<int>())];

    /// <summary>Prepares the roots.</summary>
    /// <param name="usesLanes">False for the way of a machine without AVX2.</param>
    internal PointTransform(bool usesLanes = true)
    {
        _usesLanes = usesLanes && Avx2.IsSupported;
        for (int i = 0; i < Length; i++)
        {
            BigInteger root = BigInteger.ModPow(Generator, (FixedScalar.Order - 1) / Length * i, FixedScalar.Order);
            (_roots[i], _splitRoots[i]) = (new FixedScalar(root), G1Lanes.Split(root));
        }

        Divide(place: 0, source: 0, stride: 1);
    }

    /// <summary>Transforms points into another place.</summary>
    internal void Apply(P1* result, P1* points)
    {
        for (int place = 0; place < Length; place++)
        {
            result[place] = points[_sources[place]];
        }

        foreach (int start in _parts[1])
        {
            Butterfly(result + start, result + start + 1);
        }

        for (int size = 4; size <= Length; size *= 2)
        {
            Join(result, _parts[int.Log2(size)], size / 4, Length / size);
        }
    }

    /// <summary>Makes the sum of two points of the first, and their difference of the second.</summary>
    private static void Butterfly(P1* sum, P1* difference)
    {
        P1 first = *sum;
        P1Add(sum, &first, difference);
        FpNegateIf(&difference->Y, &difference->Y, 1);
        P1Add(difference, &first, difference);
    }

    /// <summary>A part is that of its even points, and those of two quarters of them.</summary>
    private void Divide(int place, int source, int stride)
    {
        int size = Length / stride;
        _parts[int.Log2(size)].Add(place);
        if (size <= 2)
        {
            _sources[place] = source;
            _sources[place + size - 1] = source + ((size - 1) * stride);
            return;
        }

        Divide(place, source, 2 * stride);
        Divide(place + (size / 2), source + stride, 4 * stride);
        Divide(place + (3 * size / 4), source + (3 * stride), 4 * stride);
    }

    private void Join(P1* points, List<int> parts, int quarter, int stride)
    {
        Span<(int Place, int Root)> turns = stackalloc (int, int)[Length / 2];
        int count = 0;
        foreach (int start in parts)
        {
            for (int k = 1; k < quarter; k++)
            {
                turns[count++] = (start + (2 * quarter) + k, k * stride);
                turns[count++] = (start + (3 * quarter) + k, 3 * k * stride);
            }
        }

        Turn(points, turns[..count]);
        count = 0;
        foreach (int start in parts)
        {
            for (int fourth = start + (3 * quarter); fourth < start + (4 * quarter); fourth++)
            {
                Butterfly(points + fourth - quarter, points + fourth);
                turns[count++] = (fourth, FourthRoot);
            }
        }

        Turn(points, turns[..count]);
        foreach ((int fourth, _) in turns[..count])
        {
            Butterfly(points + fourth - (3 * quarter), points + fourth - quarter);
            Butterfly(points + fourth - (2 * quarter), points + fourth);
        }
    }

    /// <summary>Multiplies points by roots: all by the fourth one, or none.</summary>
    [SkipLocalsInit]
    private void Turn(P1* points, ReadOnlySpan<(int Place, int Root)> turns)
    {
        if (!_usesLanes)
        {
            foreach ((int place, int root) in turns)
            {
                points[place] = _roots[root].Times(points[place]);
            }

            return;
        }

        byte* room = stackalloc byte[sizeof(G1Lanes) + VectorMemory.Slack];
        P1** four = stackalloc P1*[VectorMemory.Lanes];
        Span<SplitScalar> roots = stackalloc SplitScalar[VectorMemory.Lanes];
        for (int first = 0; first < turns.Length; first += VectorMemory.Lanes)
        {
            for (int lane = 0; lane < VectorMemory.Lanes; lane++)
            {
                (int place, int root) = turns[Math.Min(first + lane, turns.Length - 1)];
                four[lane] = points + place;
                roots[lane] = _splitRoots[root];
            }

            if (turns[first].Root == FourthRoot)
            {
                G1Lanes.MultiplyByFourthRoot((G1Lanes*)VectorMemory.Aligned(room), four);
            }
            else
            {
                G1Lanes.Multiply((G1Lanes*)VectorMemory.Aligned(room), four, roots);
            }
        }
    }
}
