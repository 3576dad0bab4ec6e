using System.Runtime.CompilerServices;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>Four points of a curve y^2 = x^3 + b in Jacobian coordinates, with room for what their formulas need. X and Y have a magnitude of up to 10, Z of 2.</summary>
/// <remarks>The formulas have no special cases. Where a point meets itself or its negative, Z becomes 0 and stays so: whoever finds that at the end computes the lane another way.</remarks>
/// <typeparam name="TField">The curve's field.</typeparam>
internal unsafe struct PointLanes<TField>
    where TField : unmanaged, ILaneField<TField>
{
    private const uint Magnitude = 10;

    public TField X, Y, Z;

    /// <summary>What the last addition has multiplied Z by.</summary>
    public TField Step;

#pragma warning disable IDE0044 // They are written through pointers.
    private TField _first, _second, _third;
#pragma warning restore IDE0044

    /// <summary>Begins with affine points.</summary>
    internal static void Set(PointLanes<TField>* point, TField* x, TField* y)
    {
        point->X = *x;
        point->Y = *y;
        TField.One(&point->Z);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static void Double(PointLanes<TField>* point)
    {
        TField* x = &point->X, y = &point->Y, z = &point->Z, slope = &point->_first, yy = &point->_second, xyy = &point->_third;
        TField.Square(yy, y);
        TField.Square(slope, x);
        TField.Product(z, z, y);
        TField.Product(xyy, x, yy);
        TField.Scale(slope, slope, 3);
        TField.Scale(z, z, 2);
        TField.Square(x, slope);
        TField.Square(yy, yy);
        TField.Difference(x, x, xyy, magnitude: 1, times: 8);
        TField.Scale(y, xyy, 4);
        TField.Difference(y, y, x, Magnitude);
        TField.Product(y, y, slope);
        TField.Difference(y, y, yy, magnitude: 1, times: 8);
    }

    /// <summary>Adds affine points.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static void Add(PointLanes<TField>* point, TField* otherX, TField* otherY)
    {
        TField* x = &point->X, y = &point->Y, z = &point->Z, run = &point->Step, rise = &point->_first, scaled = &point->_second, cube = &point->_third;
        TField.Square(scaled, z);
        TField.Product(rise, otherY, z);
        TField.Product(run, otherX, scaled);
        TField.Product(rise, rise, scaled);
        TField.Difference(run, run, x, Magnitude);
        TField.Difference(rise, rise, y, Magnitude);
        TField.Square(scaled, run);
        TField.Product(z, z, run);
        TField.Product(cube, scaled, run);
        TField.Product(scaled, scaled, x);
        TField.Square(x, rise);
        TField.Product(y, y, cube);
        TField.Difference(x, x, cube, magnitude: 1);
        TField.Difference(x, x, scaled, magnitude: 1, times: 2);
        TField.Difference(scaled, scaled, x, magnitude: 6);
        TField.Product(scaled, scaled, rise);
        TField.Difference(y, scaled, y, magnitude: 1);
    }
}
