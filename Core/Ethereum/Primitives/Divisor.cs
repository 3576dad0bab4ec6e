using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cloud.Ethereum.Primitives;

/// <summary>
/// A divisor, prepared for Knuth's algorithm D (The Art of Computer Programming, volume 2, section 4.3.1) on 64-bit
/// digits. Each digit of a quotient comes from <see cref="Reciprocal"/>, so the processor never divides.
/// </summary>
internal readonly struct Divisor
{
    // The divisor, shifted left until bit 255 is set.
    private readonly ulong _v0;
    private readonly ulong _v1;
    private readonly ulong _v2;
    private readonly ulong _v3;
    private readonly ulong _reciprocal;

    // That shift: 0 to 3 whole digits, and 0 to 63 bits.
    private readonly int _digits;
    private readonly int _bits;

    /// <summary>Prepares a value that is not zero.</summary>
    public Divisor(in UInt256 value)
    {
        (ulong v3, ulong v2, ulong v1, ulong v0) = (value.U3, value.U2, value.U1, value.U0);
        int digits = 0;
        for (; v3 == 0 && digits < 3; digits++)
        {
            (v3, v2, v1, v0) = (v2, v1, v0, 0);
        }

        int bits = BitOperations.LeadingZeroCount(v3);
        v3 = ShiftLeft(v3, v2, bits);
        v2 = ShiftLeft(v2, v1, bits);
        _reciprocal = Reciprocal.Of(v3, v2);
        (_v3, _v2, _v1, _v0) = (v3, v2, ShiftLeft(v1, v0, bits), v0 << bits);
        (_digits, _bits) = (digits, bits);
    }

    /// <summary>
    /// Divides high * 2^256 + low. The high half is less than the divisor. A result may be one of the operands.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Divide(in UInt256 high, in UInt256 low, out UInt256 quotient, out UInt256 remainder)
    {
        int bits = _bits;
        ulong u7 = ShiftLeft(high.U3, high.U2, bits);
        ulong u6 = ShiftLeft(high.U2, high.U1, bits);
        ulong u5 = ShiftLeft(high.U1, high.U0, bits);
        ulong u4 = ShiftLeft(high.U0, low.U3, bits);
        ulong u3 = ShiftLeft(low.U3, low.U2, bits);
        ulong u2 = ShiftLeft(low.U2, low.U1, bits);
        ulong u1 = ShiftLeft(low.U1, low.U0, bits);
        ulong u0 = low.U0 << bits;
        if (_digits == 3)
        {
            ulong s3 = Step(ref u4, u3);
            ulong s2 = Step(ref u4, u2);
            ulong s1 = Step(ref u4, u1);
            ulong s0 = Step(ref u4, u0);
            quotient = new UInt256(s0, s1, s2, s3);
            remainder = new UInt256(u4 >> bits);
            return;
        }

        for (int i = _digits; i > 0; i--)
        {
            (u7, u6, u5, u4, u3, u2, u1, u0) = (u6, u5, u4, u3, u2, u1, u0, 0);
        }

        ulong q3 = Step(u7, ref u6, ref u5, ref u4, ref u3);
        ulong q2 = Step(u6, ref u5, ref u4, ref u3, ref u2);
        ulong q1 = Step(u5, ref u4, ref u3, ref u2, ref u1);
        ulong q0 = Step(u4, ref u3, ref u2, ref u1, ref u0);
        for (int i = _digits; i > 0; i--)
        {
            (u3, u2, u1, u0) = (0, u3, u2, u1);
        }

        bits = _bits;
        quotient = new UInt256(q0, q1, q2, q3);
        remainder = new UInt256(
            ShiftRight(u1, u0, bits), ShiftRight(u2, u1, bits), ShiftRight(u3, u2, bits), u3 >> bits);
    }

    // A shift by 64 means a shift by 0 to the hardware, so the bits that cross a digit take two steps.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong ShiftLeft(ulong digit, ulong below, int bits) => (digit << bits) | (below >> 1 >> ~bits);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong ShiftRight(ulong above, ulong digit, int bits) => (digit >> bits) | (above << 1 << ~bits);

    /// <summary>The next digit of the quotient, for a divisor of one digit. The rest is less than that.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong Step(ref ulong rest, ulong next)
    {
        if (rest == 0 && next < _v3)
        {
            rest = next;
            return 0;
        }

        // With a lower digit of zero, the reciprocal of two digits is that of the upper one.
        return Reciprocal.Divide(rest, next, _v3, _reciprocal, out rest);
    }

    /// <summary>
    /// The next digit of the quotient. The upper four of the five digits are less than the divisor, and the lower four
    /// become the remainder.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong Step(ulong u4, ref ulong u3, ref ulong u2, ref ulong u1, ref ulong u0)
    {
        if (u4 == 0 && u3 < _v3)
        {
            return 0;
        }

        // The upper three digits give a digit that is exact or one too high.
        ulong digit;
        if (u4 == _v3 && u3 == _v2)
        {
            // That is 2^64, which is always too high. It wraps to zero, and the correction below wraps it back.
            digit = 0;
            ulong borrow = 0;
            u1 = Limbs.SubtractWithBorrow(u1, _v0, ref borrow);
            u2 = Limbs.SubtractWithBorrow(u2, _v1, ref borrow);
            u3 = 0 - borrow;
        }
        else
        {
            digit = Reciprocal.Divide(u4, u3, u2, _v3, _v2, _reciprocal, out ulong high, out ulong low);
            ulong carry = Limbs.Multiply(digit, _v0, out ulong part0);
            ulong part1 = Limbs.MultiplyAdd(digit, _v1, carry + (u0 < part0 ? 1UL : 0UL), 0, out carry);

            // That sum is at most 2^128 - 2^64. So a carry of all ones has a part of zero, and this cannot overflow.
            carry += u1 < part1 ? 1UL : 0UL;
            ulong borrow = low < carry ? 1UL : 0UL;
            u0 -= part0;
            u1 -= part1;
            u2 = low - carry;
            u3 = high - borrow;
            if (high >= borrow)
            {
                return digit;
            }
        }

        ulong back = 0;
        u0 = Limbs.AddWithCarry(u0, _v0, ref back);
        u1 = Limbs.AddWithCarry(u1, _v1, ref back);
        u2 = Limbs.AddWithCarry(u2, _v2, ref back);
        u3 += _v3 + back;
        return digit - 1;
    }
}
