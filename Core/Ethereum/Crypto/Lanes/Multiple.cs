using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using static System.Runtime.Intrinsics.X86.Avx2;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>An entry of a table of odd multiples: four affine points, and the x that the curve's endomorphism turns each to.</summary>
/// <typeparam name="TField">The curve's field.</typeparam>
internal unsafe struct Multiple<TField>
    where TField : unmanaged, ILaneField<TField>
{
    private const int Lanes = VectorMemory.Lanes;

    public TField X, Y, TurnedX;

    /// <summary>Takes for each lane the multiple that its digit names.</summary>
    /// <param name="x">Gets their x.</param>
    /// <param name="y">Gets their y.</param>
    /// <param name="table">The points times 1, 3, 5 and so on.</param>
    /// <param name="digits">Four, odd.</param>
    /// <param name="isTurned">Whether the turned x is wanted.</param>
    /// <param name="isOfOnePoint">Whether the table has four multiples of one point in each entry, not one multiple of four.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    [SkipLocalsInit]
    internal static void Choose(TField* x, TField* y, Multiple<TField>* table, int* digits, bool isTurned, bool isOfOnePoint = false)
    {
        ulong** places = stackalloc ulong*[Lanes];
        for (int lane = 0; lane < Lanes; lane++)
        {
            uint place = (uint)(digits[lane] ^ (digits[lane] >> 31)) / 2;
            places[lane] = isOfOnePoint ? (ulong*)(table + (place / Lanes)) + (place % Lanes) : (ulong*)(table + place) + lane;
        }

        Gather(x, places, (ulong*)(isTurned ? &table->TurnedX : &table->X) - (ulong*)table);
        Gather(y, places, (ulong*)&table->Y - (ulong*)table);
        TField.NegateWhere(y, ConvertToVector256Int64(Vector128.Load(digits) >> 31).AsUInt64());
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Gather(TField* result, ulong** places, long offset)
    {
        ulong* first = places[0] + offset, second = places[1] + offset, third = places[2] + offset, fourth = places[3] + offset;
        for (nint i = 0; i < sizeof(TField) / sizeof(ulong); i += Lanes)
        {
            Vector256<uint> lower = Blend(BroadcastScalarToVector256(first + i).AsUInt32(), BroadcastScalarToVector256(second + i).AsUInt32(), 0b0000_1100);
            Vector256<uint> upper = Blend(BroadcastScalarToVector256(third + i).AsUInt32(), BroadcastScalarToVector256(fourth + i).AsUInt32(), 0b1100_0000);
            Blend(lower, upper, 0b1111_0000).AsUInt64().Store((ulong*)result + i);
        }
    }
}
