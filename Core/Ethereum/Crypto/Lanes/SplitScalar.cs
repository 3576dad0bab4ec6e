using System.Runtime.CompilerServices;
using Cloud.Ethereum.Primitives;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>A scalar as two odd halves, k1 + k2 lambda, that share their doublings: lambda times (x, y) is (beta x, y) (Gallant, Lambert and Vanstone).</summary>
/// <remarks>An odd half is a sum of 130 powers of two, each added or subtracted. So no digit of it is zero, and all lanes take the same steps.</remarks>
/// <param name="plain">k1, in two's complement, below 2^130 in size.</param>
/// <param name="turned">k2, the same.</param>
internal readonly struct SplitScalar(in UInt256 plain, in UInt256 turned)
{
    /// <summary>Bits of a half.</summary>
    internal const int Bits = 130;

    private static readonly UInt256 Offset = (UInt256.One << Bits) - 1;

    // A bit is set where its power is added.
    private readonly UInt256 _plain = (plain + Offset) >> 1;
    private readonly UInt256 _turned = (turned + Offset) >> 1;

    /// <summary>Writes a digit of each scalar: odd, and below 2^width in size.</summary>
    /// <param name="scalars">The scalars.</param>
    /// <param name="isTurned">Whether it is of k2.</param>
    /// <param name="bit">Its lowest bit.</param>
    /// <param name="width">Its bits, up to 16.</param>
    /// <param name="digits">Room for as many.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static unsafe void Digits(ReadOnlySpan<SplitScalar> scalars, bool isTurned, int bit, int width, int* digits)
    {
        int all = (1 << width) - 1;
        for (int i = 0; i < scalars.Length; i++)
        {
            ref byte bytes = ref Unsafe.As<UInt256, byte>(ref Unsafe.AsRef(in isTurned ? ref scalars[i]._turned : ref scalars[i]._plain));
            digits[i] = (2 * ((Unsafe.ReadUnaligned<int>(ref Unsafe.Add(ref bytes, bit >> 3)) >> (bit & 7)) & all)) - all;
        }
    }
}
