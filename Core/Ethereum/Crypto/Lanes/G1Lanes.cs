using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using Cloud.Ethereum.Primitives;
using static Cloud.Ethereum.Crypto.Blst;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>Multiplies four points of G1 side by side, and is the memory that this takes. <see cref="FixedScalar"/> does the same for one, and tells of the curve's parameter z.</summary>
/// <remarks>X and Y of a Jacobian point are taken for an affine one of another curve; its Z is multiplied in at the end. So the point at infinity stays what it is.</remarks>
internal unsafe struct G1Lanes
{
    private Ladder<FpLanes> _ladder;
    private FpLanes _x, _y, _z;

    /// <summary>Splits a scalar. Lambda is -z^2, and (1, 1 - z^2) and (z^2, 1) are vectors whose k1 + k2 lambda is 0.</summary>
    /// <param name="scalar">From 0 to below <see cref="FixedScalar.Order"/>.</param>
    /// <returns>Its halves.</returns>
    internal static SplitScalar Split(BigInteger scalar)
    {
        (BigInteger high, BigInteger plain) = BigInteger.DivRem(scalar, FixedScalar.ZSquared);
        BigInteger turned = -high;
        (plain, turned) = plain.IsEven ? (plain - 1, turned - 1 + FixedScalar.ZSquared) : (plain, turned);
        (plain, turned) = turned.IsEven ? (plain - FixedScalar.ZSquared, turned - 1) : (plain, turned);
        return new SplitScalar(Complement(plain), Complement(turned));

        static UInt256 Complement(BigInteger half) => half.Sign < 0 ? -(UInt256)(-half) : (UInt256)half;
    }

    /// <summary>Multiplies points where they are.</summary>
    /// <param name="lanes">Memory, aligned for vectors.</param>
    /// <param name="points">Four; one that is named twice has the same scalar twice.</param>
    /// <param name="scalars">Four. Whether the formulas meet a case that they leave out depends on the scalar alone: for the transform's roots they do not.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static void Multiply(G1Lanes* lanes, P1** points, ReadOnlySpan<SplitScalar> scalars)
    {
        Load(lanes, points);
        Ladder<FpLanes>.Multiply(&lanes->_ladder, scalars);
        Store(lanes, points);
    }

    /// <summary>Multiplies points by |z|^3, the transform's fourth root of unity. |z| has six ones in its 64 bits, and the rest is the endomorphism.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static void MultiplyByFourthRoot(G1Lanes* lanes, P1** points)
    {
        Load(lanes, points);
        PointLanes<FpLanes>* sum = &lanes->_ladder.Sum;
        FpLanes.Product(&lanes->_x, &sum->X, &lanes->_ladder.Beta);
        lanes->_y = sum->Y;
        FpLanes.NegateWhere(&lanes->_y, Vector256<ulong>.AllBitsSet);
        PointLanes<FpLanes>.Set(sum, &lanes->_x, &lanes->_y);
        for (int bit = 62; bit >= 0; bit--)
        {
            PointLanes<FpLanes>.Double(sum);
            if (((FixedScalar.Z >> bit) & 1) != 0)
            {
                PointLanes<FpLanes>.Add(sum, &lanes->_x, &lanes->_y);
            }
        }

        Store(lanes, points);
    }

    private static void Load(G1Lanes* lanes, P1** points)
    {
        Fp beta = FixedScalar.Beta;
        Load(&lanes->_ladder.Beta, &beta, &beta, &beta, &beta);
        Load(&lanes->_ladder.Sum.X, &points[0]->X, &points[1]->X, &points[2]->X, &points[3]->X);
        Load(&lanes->_ladder.Sum.Y, &points[0]->Y, &points[1]->Y, &points[2]->Y, &points[3]->Y);
        Load(&lanes->_z, &points[0]->Z, &points[1]->Z, &points[2]->Z, &points[3]->Z);
    }

    private static void Load(FpLanes* element, Fp* first, Fp* second, Fp* third, Fp* fourth)
    {
        FpLanes.Load(element, first, second, third, fourth);
        FpLanes.Enter(element);
    }

    private static void Store(G1Lanes* lanes, P1** points)
    {
        PointLanes<FpLanes>* sum = &lanes->_ladder.Sum;
        FpLanes.Product(&sum->Z, &sum->Z, &lanes->_z);
        Store(&sum->X, &points[0]->X, &points[1]->X, &points[2]->X, &points[3]->X);
        Store(&sum->Y, &points[0]->Y, &points[1]->Y, &points[2]->Y, &points[3]->Y);
        Store(&sum->Z, &points[0]->Z, &points[1]->Z, &points[2]->Z, &points[3]->Z);
    }

    private static void Store(FpLanes* element, Fp* first, Fp* second, Fp* third, Fp* fourth)
    {
        FpLanes.Leave(element);
        FpLanes.Store(element, first, second, third, fourth);
    }
}
