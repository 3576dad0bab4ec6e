using System.Runtime.CompilerServices;

namespace Cloud.Ethereum.Primitives;

/// <content>
/// Division. The processor divides once if both operands fit in 64 bits. All others go to <see cref="Divisor"/>.
/// </content>
public readonly partial struct UInt256
{
    /// <summary>Quotient and remainder in one step.</summary>
    /// <param name="dividend">What to divide.</param>
    /// <param name="divisor">What to divide by.</param>
    /// <param name="quotient">The quotient.</param>
    /// <param name="remainder">The remainder.</param>
    /// <exception cref="DivideByZeroException">The divisor is zero.</exception>
    public static void DivRem(in UInt256 dividend, in UInt256 divisor, out UInt256 quotient, out UInt256 remainder)
    {
        // A result may be one of the operands: results are written last.
        if (divisor.IsUInt64)
        {
            ulong d = divisor.U0;
            if (dividend.IsUInt64)
            {
                (ulong q, ulong r) = Math.DivRem(dividend.U0, d);
                quotient = new UInt256(q);
                remainder = new UInt256(r);
                return;
            }

            if (d == 0)
            {
                throw new DivideByZeroException();
            }
        }
        else if (LessThan(dividend, divisor))
        {
            remainder = dividend;
            quotient = default;
            return;
        }

        Divisor prepared = new(divisor);
        prepared.Divide(Zero, dividend, out quotient, out remainder);
    }

    /// <summary>Sum of two values modulo a third, without overflow between; zero where the modulus is zero (ADDMOD).</summary>
    /// <param name="left">One summand.</param>
    /// <param name="right">The other summand.</param>
    /// <param name="modulus">The modulus.</param>
    /// <returns>The reduced sum.</returns>
    public static UInt256 AddMod(in UInt256 left, in UInt256 right, in UInt256 modulus)
    {
        if (modulus.U3 != 0 && LessThan(left, modulus) && LessThan(right, modulus))
        {
            bool wraps = AddOverflows(left, right, out UInt256 reduced);
            return wraps || !LessThan(reduced, modulus) ? reduced - modulus : reduced;
        }

        if (modulus.IsZero)
        {
            return default;
        }

        bool carry = AddOverflows(left, right, out UInt256 sum);
        if (!carry)
        {
            DivRem(sum, modulus, out _, out UInt256 rest);
            return rest;
        }

        return Reduce(One, sum, modulus, new Divisor(modulus));
    }

    /// <summary>Product of two values modulo a third, without overflow between; zero where the modulus is zero (MULMOD).</summary>
    /// <param name="left">One factor.</param>
    /// <param name="right">The other factor.</param>
    /// <param name="modulus">The modulus.</param>
    /// <returns>The reduced product.</returns>
    [SkipLocalsInit]
    public static UInt256 MulMod(in UInt256 left, in UInt256 right, in UInt256 modulus)
    {
        if (modulus.IsZero)
        {
            return default;
        }

        // The reciprocal is a long chain of dependent steps. Begun first, it is computed beside the product.
        Divisor divisor = new(modulus);
        Multiply(left, right, out UInt256 low, out UInt256 high);
        return Reduce(high, low, modulus, divisor);
    }

    /// <summary>The remainder of high * 2^256 + low.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static UInt256 Reduce(in UInt256 high, in UInt256 low, in UInt256 modulus, in Divisor divisor)
    {
        UInt256 rest;
        if (LessThan(high, modulus))
        {
            divisor.Divide(high, low, out _, out rest);
        }
        else
        {
            divisor.Divide(Zero, high, out _, out rest);
            divisor.Divide(rest, low, out _, out rest);
        }

        // Limb by limb: one wide load of four fresh stores would wait until they reach the cache.
        return new UInt256(rest.U0, rest.U1, rest.U2, rest.U3);
    }
}
