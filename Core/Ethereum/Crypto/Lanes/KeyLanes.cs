using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using Cloud.Ethereum.Primitives;
using static Cloud.Ethereum.Crypto.Lanes.SecpLanes;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>The recovery of four public keys of secp256k1 side by side, (s / r) R - (z / r) G (SEC 1, section 4.1.6), and the memory that it takes.</summary>
internal unsafe struct KeyLanes
{
    private const int Lanes = VectorMemory.Lanes;
    private const ulong CurveB = 7;

    private static readonly Multiple<SecpLanes>* Generator = MakeGenerator();

    private Ladder<SecpLanes> _ladder;
    private SecpLanes _rightSide, _spare;

    /// <summary>Recovers keys.</summary>
    /// <param name="lanes">Memory, aligned for vectors.</param>
    /// <param name="signatures">Four, each in range.</param>
    /// <param name="ofR">s / r of each.</param>
    /// <param name="ofG">-z / r of each.</param>
    /// <param name="keys">Four times x and y.</param>
    /// <returns>A bit for each lane whose key is a point of the curve. The others have no key, or met a case that the formulas leave out.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static int Recover(KeyLanes* lanes, ReadOnlySpan<Signature> signatures, ReadOnlySpan<SplitScalar> ofR, ReadOnlySpan<SplitScalar> ofG, Span<byte> keys)
    {
        int found = Lift(lanes, signatures);
        Fill(&lanes->_ladder.Beta, SecpScalars.Beta);
        Ladder<SecpLanes>.Multiply(&lanes->_ladder, ofR, Generator, ofG);

        SecpLanes* x = &lanes->_ladder.Sum.X, y = &lanes->_ladder.Sum.Y, z = &lanes->_ladder.Sum.Z, inverse = &lanes->_spare;
        SecpPowers.Inverse(inverse, z);
        Square(z, inverse);
        Product(x, x, z);
        Product(z, z, inverse);
        Product(y, y, z);
        for (int lane = 0; lane < Lanes; lane++)
        {
            Read(x, lane).WriteBigEndian(keys[(lane * Secp256k1.PublicKeyLength)..]);
            Read(y, lane).WriteBigEndian(keys[((lane * Secp256k1.PublicKeyLength) + UInt256.Length)..]);
        }

        // A wrong carry anywhere would leave the curve as well.
        MakeRightSide(lanes, x);
        return found & FindRoots(lanes, y);
    }

    /// <summary>Makes R of r and the parity.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int Lift(KeyLanes* lanes, ReadOnlySpan<Signature> signatures)
    {
        SecpLanes* x = &lanes->_ladder.Sum.X, y = &lanes->_ladder.Sum.Y;
        for (int lane = 0; lane < Lanes; lane++)
        {
            Write(x, lane, signatures[lane].R);
        }

        MakeRightSide(lanes, x);
        SecpPowers.Root(y, &lanes->_rightSide);
        Vector256<ulong> wrong = default;
        for (int lane = 0; lane < Lanes; lane++)
        {
            wrong = wrong.WithElement(lane, 0 - ((Read(y, lane).U0 ^ signatures[lane].YParity) & 1));
        }

        NegateWhere(y, wrong);
        return FindRoots(lanes, y);
    }

    /// <summary>x^3 + 7.</summary>
    private static void MakeRightSide(KeyLanes* lanes, SecpLanes* x)
    {
        Square(&lanes->_rightSide, x);
        Product(&lanes->_rightSide, &lanes->_rightSide, x);
        lanes->_rightSide[0] += Vector256.Create(CurveB);
    }

    /// <summary>A bit for each lane in which y^2 is the right side.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int FindRoots(KeyLanes* lanes, SecpLanes* y)
    {
        Square(&lanes->_spare, y);
        Difference(&lanes->_spare, &lanes->_spare, &lanes->_rightSide, magnitude: 2);
        int roots = 0;
        for (int lane = 0; lane < Lanes; lane++)
        {
            roots |= Read(&lanes->_spare, lane).IsZero ? 1 << lane : 0;
        }

        return roots;
    }

    /// <summary>120 KiB, for as long as the process lives.</summary>
    private static Multiple<SecpLanes>* MakeGenerator()
    {
        const int Entries = (1 << (Ladder<SecpLanes>.FixedWindow - 1)) / Lanes;
        Multiple<SecpLanes>* table = (Multiple<SecpLanes>*)NativeMemory.AlignedAlloc((nuint)(Entries * sizeof(Multiple<SecpLanes>)), VectorMemory.Slack);
        SecpLanes beta = default;
        Fill(&beta, SecpScalars.Beta);
        Span<byte> scalar = stackalloc byte[UInt256.Length];
        Span<byte> key = stackalloc byte[Secp256k1.PublicKeyLength];
        for (int entry = 0; entry < Entries; entry++)
        {
            for (int lane = 0; lane < Lanes; lane++)
            {
                new UInt256((ulong)(2 * ((entry * Lanes) + lane)) + 1).WriteBigEndian(scalar);
                _ = Secp256k1.TryGetPublicKey(scalar, key);
                Write(&table[entry].X, lane, UInt256.FromBigEndian(key[..UInt256.Length]));
                Write(&table[entry].Y, lane, UInt256.FromBigEndian(key[UInt256.Length..]));
            }

            Product(&table[entry].TurnedX, &table[entry].X, &beta);
        }

        return table;
    }
}
