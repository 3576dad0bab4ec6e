using System.Numerics;
using static Cloud.Protocol.Crypto.Blst;

namespace Cloud.Protocol.Crypto;

/// <summary>The Fourier transform of as many points of G1 as a blob has cells. Thread-safe. For public points only.</summary>
/// <remarks>
/// Split radix (Duhamel and Hollmann): of its 321 multiplications 135 are by a fourth root of unity, which <see cref="FixedScalar"/> does quickly. The usual radix 2 has 63 of those.
/// </remarks>
internal sealed unsafe class PointTransform
{
    internal const int Length = Kzg.CellsPerExtendedBlob;

    // EIP-4844, PRIMITIVE_ROOT_OF_UNITY.
    private const int Generator = 7;

    private readonly FixedScalar[] _roots = new FixedScalar[Length];

    internal PointTransform()
    {
        for (int i = 0; i < Length; i++)
        {
            _roots[i] = new FixedScalar(BigInteger.ModPow(Generator, (FixedScalar.Order - 1) / Length * i, FixedScalar.Order));
        }
    }

    /// <summary>Transforms points into another place.</summary>
    internal void Apply(P1* result, P1* points) => Apply(result, points, stride: 1);

    /// <summary>Makes the sum of two points of the first, and their difference of the second.</summary>
    private static void Butterfly(P1* sum, P1* difference)
    {
        P1 first = *sum;
        P1Add(sum, &first, difference);
        FpNegateIf(&difference->Y, &difference->Y, 1);
        P1Add(difference, &first, difference);
    }

    private void Apply(P1* result, P1* points, int stride)
    {
        int count = Length / stride;
        if (count <= 2)
        {
            result[0] = points[0];
            if (count == 2)
            {
                result[1] = points[stride];
                Butterfly(result, result + 1);
            }

            return;
        }

        int quarter = count / 4;
        Apply(result, points, 2 * stride);
        Apply(result + (2 * quarter), points + stride, 4 * stride);
        Apply(result + (3 * quarter), points + (3 * stride), 4 * stride);
        for (int k = 0; k < quarter; k++)
        {
            P1* third = result + (2 * quarter) + k;
            P1* fourth = third + quarter;
            if (k > 0)
            {
                *third = _roots[k * stride].Times(*third);
                *fourth = _roots[3 * k * stride].Times(*fourth);
            }

            Butterfly(third, fourth);
            *fourth = _roots[Length / 4].Times(*fourth);
            Butterfly(result + k, third);
            Butterfly(result + quarter + k, fourth);
        }
    }
}
