using System.Numerics;
using System.Runtime.CompilerServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Evm.Precompiles.Bn254;

/// <summary>c0 + c1 * i with i^2 = -1.</summary>
[SkipLocalsInit]
internal readonly unsafe struct Fp2(in Fp c0, in Fp c1)
{
    public readonly Fp C0 = c0;
    public readonly Fp C1 = c1;

    public static Fp2 Zero => default;

    public static Fp2 One { get; } = new(Fp.One, Fp.Zero);

    /// <summary>9 + i, which is no cube and no square: the tower above is built on it.</summary>
    public static Fp2 Xi { get; } = new(Fp.From(9), Fp.One);

    public bool IsZero => C0.IsZero && C1.IsZero;

    public static Fp2 operator +(in Fp2 x, in Fp2 y)
    {
        Fp2 sum;
        Bn254Field.AddPairs((UInt256*)&sum, in x.C0.Value, in y.C0.Value);
        return sum;
    }

    public static Fp2 operator -(in Fp2 x, in Fp2 y)
    {
        Fp2 difference;
        Bn254Field.SubtractPairs((UInt256*)&difference, in x.C0.Value, in y.C0.Value);
        return difference;
    }

    public static Fp2 operator -(in Fp2 x) => new(-x.C0, -x.C1);

    public static Fp2 operator *(in Fp2 x, in Fp2 y)
    {
        Fp2 product;
        Bn254Field.MultiplyPairs((UInt256*)&product, in x.C0.Value, in y.C0.Value);
        return product;
    }

    public static Fp2 operator *(in Fp2 x, in Fp y) => new(x.C0 * y, x.C1 * y);

    public static bool operator ==(in Fp2 x, in Fp2 y) => x.C0 == y.C0 && x.C1 == y.C1;

    public static bool operator !=(in Fp2 x, in Fp2 y) => !(x == y);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Fp2 Double() => this + this;

    public Fp2 Square()
    {
        Fp2 square;
        Bn254Field.SquarePair((UInt256*)&square, in C0.Value);
        return square;
    }

    public Fp2 Half() => new(C0.Half(), C1.Half());

    public Fp2 Conjugate() => new(C0, -C1);

    /// <summary>x * (9 + i).</summary>
    public Fp2 TimesXi()
    {
        Fp2 nine = Double().Double().Double() + this;
        return new Fp2(nine.C0 - C1, nine.C1 + C0);
    }

    public Fp2 Inverse()
    {
        Fp norm = (C0.Square() + C1.Square()).Inverse();
        return new Fp2(C0 * norm, -(C1 * norm));
    }

    /// <summary>x^exponent, for constants.</summary>
    public Fp2 Power(BigInteger exponent)
    {
        Fp2 result = One;
        for (long bit = (long)exponent.GetBitLength() - 1; bit >= 0; bit--)
        {
            result = result.Square();
            if (!((exponent >> (int)bit) & 1).IsZero)
            {
                result = result * this;
            }
        }

        return result;
    }

    public override bool Equals(object? obj) => obj is Fp2 other && this == other;

    public override int GetHashCode() => HashCode.Combine(C0, C1);
}
