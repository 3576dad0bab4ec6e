using System.Numerics;
using System.Runtime.CompilerServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Evm.Precompiles.Bn254;

/// <summary>An element of the base field of alt_bn128 in Montgomery form: x stands for x * 2^256 mod p.</summary>
[SkipLocalsInit]
internal readonly unsafe struct Fp : IEquatable<Fp>
{
    public readonly UInt256 Value;

    private Fp(in UInt256 value) => Value = value;

    /// <summary>p = 36u^4 + 36u^3 + 24u^2 + 6u + 1 with u = 4965661367192848881.</summary>
    public static UInt256 Modulus { get; } =
        new(0x3c208c16d87cfd47, 0x97816a916871ca8d, 0xb85045b68181585d, 0x30644e72e131a029);

    public static Fp Zero => default;

    public static Fp One { get; } = Reduce(BigInteger.One << 256);

    private static Fp RadixSquared { get; } = Reduce(BigInteger.One << 512);

    private static Fp RadixCubed { get; } = Reduce(BigInteger.One << 768);

    public bool IsZero => Value.IsZero;

    /// <summary>Reads a number below the modulus.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bigEndian, out Fp value)
    {
        UInt256 number = UInt256.FromBigEndian(bigEndian);
        bool isInField = number < Modulus;
        value = isInField ? new Fp(number) * RadixSquared : Zero;
        return isInField;
    }

    public static Fp From(in BigInteger value) => Reduce(value) * RadixSquared;

    public void Write(Span<byte> bigEndian) => (this * new Fp(UInt256.One)).Value.WriteBigEndian(bigEndian);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Fp operator +(in Fp x, in Fp y)
    {
        Fp sum;
        Bn254Field.Add((UInt256*)&sum, in x.Value, in y.Value);
        return sum;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Fp operator -(in Fp x, in Fp y)
    {
        Fp difference;
        Bn254Field.Subtract((UInt256*)&difference, in x.Value, in y.Value);
        return difference;
    }

    public static Fp operator -(in Fp x) => Zero - x;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Fp operator *(in Fp x, in Fp y)
    {
        Fp product;
        Bn254Field.Multiply((UInt256*)&product, in x.Value, in y.Value);
        return product;
    }

    public static bool operator ==(in Fp x, in Fp y) => x.Value == y.Value;

    public static bool operator !=(in Fp x, in Fp y) => !(x == y);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Fp Double() => this + this;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Fp Square() => this * this;

    public Fp Half()
    {
        Fp half;
        Bn254Field.Halve((UInt256*)&half, in Value);
        return half;
    }

    /// <summary>1 / x; zero for zero. A factor R^3 brings 1 / (x * R) back into Montgomery form.</summary>
    public Fp Inverse() => new Fp(Gmp.Invert(Value, Modulus)) * RadixCubed;

    public bool Equals(Fp other) => this == other;

    public override bool Equals(object? obj) => obj is Fp other && this == other;

    public override int GetHashCode() => Value.GetHashCode();

    private static Fp Reduce(in BigInteger value) => new((UInt256)(value % (BigInteger)Modulus));
}
