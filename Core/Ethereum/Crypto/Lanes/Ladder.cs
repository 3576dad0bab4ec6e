using System.Runtime.CompilerServices;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>Multiplies four points, each by a scalar of its own, and is the memory that this takes.</summary>
/// <remarks>The points' odd multiples are brought to one common Z. That makes them affine points of another curve y^2 = x^3 + b, on which the whole sum is made: no inversion is needed.</remarks>
/// <typeparam name="TField">The curve's field.</typeparam>
internal unsafe struct Ladder<TField>
    where TField : unmanaged, ILaneField<TField>
{
    /// <summary>Bits of a digit for points that are the same each time: 512 multiples of those are made once.</summary>
    internal const int FixedWindow = 2 * Window;

    private const int Window = 5;
    private const int Multiples = 1 << (Window - 1);

    /// <summary>X and Y of the points before, and the result afterwards.</summary>
    public PointLanes<TField> Sum;

    /// <summary>The cube root of unity that belongs to how the scalars are split.</summary>
    public TField Beta;

    private InlineArray16<Multiple<TField>> _multiples;
#pragma warning disable IDE0044 // They are written through pointers.
    private TField _x, _y, _z, _zSquared, _zCubed;
#pragma warning restore IDE0044

    /// <summary>Multiplies, and may add multiples of a fixed point.</summary>
    /// <param name="ladder">Memory, aligned for vectors.</param>
    /// <param name="scalars">Four.</param>
    /// <param name="fixedPoint">Null, or the odd multiples of that point for <see cref="FixedWindow"/>.</param>
    /// <param name="ofFixedPoint">Its four scalars.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static void Multiply(Ladder<TField>* ladder, ReadOnlySpan<SplitScalar> scalars, Multiple<TField>* fixedPoint = null, ReadOnlySpan<SplitScalar> ofFixedPoint = default)
    {
        const int Top = SplitScalar.Bits - Window;
        PointLanes<TField>* sum = &ladder->Sum;
        TField* x = &ladder->_x, y = &ladder->_y;
        int* digits = stackalloc int[VectorMemory.Lanes];
        MakeMultiples(ladder);
        for (int bit = Top; bit >= 0; bit -= Window)
        {
            for (int i = 0; i < Window && bit < Top; i++)
            {
                PointLanes<TField>.Double(sum);
            }

            for (int half = 0; half < 2; half++)
            {
                SplitScalar.Digits(scalars, half == 1, bit, Window, digits);
                Multiple<TField>.Choose(x, y, (Multiple<TField>*)&ladder->_multiples, digits, half == 1);
                if (bit == Top && half == 0)
                {
                    PointLanes<TField>.Set(sum, x, y);
                    continue;
                }

                PointLanes<TField>.Add(sum, x, y);
                if (fixedPoint is not null && bit % FixedWindow == 0)
                {
                    SplitScalar.Digits(ofFixedPoint, half == 1, bit, FixedWindow, digits);
                    Multiple<TField>.Choose(x, y, fixedPoint, digits, half == 1, isOfOnePoint: true);
                    ScaleByZ(ladder, x, y);
                    PointLanes<TField>.Add(sum, x, y);
                }
            }
        }

        TField.Product(&sum->Z, &sum->Z, &ladder->_z);
    }

    /// <summary>Makes the points times 1, 3, 5 and so on, and leaves their common Z in <see cref="_z"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void MakeMultiples(Ladder<TField>* ladder)
    {
        PointLanes<TField>* sum = &ladder->Sum;
        Multiple<TField>* first = (Multiple<TField>*)&ladder->_multiples, last = first + Multiples - 1;
        first->X = sum->X;
        first->Y = sum->Y;
        TField.One(&sum->Z);
        PointLanes<TField>.Double(sum);

        // On the curve that is scaled by the double's Z, the double is affine.
        ladder->_x = sum->X;
        ladder->_y = sum->Y;
        ladder->_z = sum->Z;
        RaiseZ(ladder);
        ScaleByZ(ladder, &first->X, &first->Y);
        PointLanes<TField>.Set(sum, &first->X, &first->Y);
        for (Multiple<TField>* multiple = first; multiple < last; multiple++)
        {
            // The place of the turned x is free yet, and keeps what the next one's Z has more.
            PointLanes<TField>.Add(sum, &ladder->_x, &ladder->_y);
            multiple->TurnedX = sum->Step;
            multiple[1].X = sum->X;
            multiple[1].Y = sum->Y;
        }

        TField.Product(&sum->Z, &sum->Z, &ladder->_z);
        TField.One(&ladder->_z);
        for (Multiple<TField>* multiple = last; multiple >= first; multiple--)
        {
            if (multiple < last)
            {
                TField.Product(&ladder->_z, &ladder->_z, &multiple->TurnedX);
            }

            RaiseZ(ladder);
            ScaleByZ(ladder, &multiple->X, &multiple->Y);
            TField.Product(&multiple->TurnedX, &multiple->X, &ladder->Beta);
        }

        ladder->_z = sum->Z;
        RaiseZ(ladder);
    }

    private static void RaiseZ(Ladder<TField>* ladder)
    {
        TField.Square(&ladder->_zSquared, &ladder->_z);
        TField.Product(&ladder->_zCubed, &ladder->_zSquared, &ladder->_z);
    }

    private static void ScaleByZ(Ladder<TField>* ladder, TField* x, TField* y)
    {
        TField.Product(x, x, &ladder->_zSquared);
        TField.Product(y, y, &ladder->_zCubed);
    }
}
