using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Crypto.Lanes;
using Cloud.Ethereum.Primitives;
using FsCheck;
using FsCheck.Fluent;

namespace Cloud.Protocol.Tests.Crypto;

/// <summary>Carries at the ends of what limbs may hold, which random points do not reach.</summary>
public sealed unsafe class LaneFieldTests
{
    private static readonly BigInteger SecpPrime = (BigInteger.One << 256) - (BigInteger.One << 32) - 977;

    // (z - 1)^2 r / 3 + z, with the curve's negative z.
    private static readonly BigInteger BlsPrime = (BigInteger.Pow(FixedScalar.Z + BigInteger.One, 2) * Points.Order / 3) - FixedScalar.Z;

    public LaneFieldTests() => Assert.SkipUnless(Avx2.IsSupported, "This machine has no AVX2.");

    [Fact]
    public void Secp256k1s_products_are_right_up_to_the_greatest_magnitude() => Prop.ForAll(Limbs(10, 0, 16L << 26, 16L << 22).Two().ToArbitrary(), static given =>
    {
        SecpLanes a = default, b = default, result = default;
        BigInteger left = Fill(a, given.Item1, 26), right = Fill(b, given.Item2, 26);
        Assert.Equal(left % SecpPrime, (BigInteger)SecpLanes.Read(&a, 1));
        SecpLanes.Square(&result, &a);
        Assert.Equal(left * left % SecpPrime, (BigInteger)SecpLanes.Read(&result, 2));
        SecpLanes.Product(&a, &a, &b);
        Assert.Equal(left * right % SecpPrime, (BigInteger)SecpLanes.Read(&a, 3));
        SecpLanes.Difference(&result, &result, &a, magnitude: 1, times: 8);
        Assert.Equal(Modulo((left * left) - (8 * left * right), SecpPrime), (BigInteger)SecpLanes.Read(&result, 0));
    }).Check(Config.QuickThrowOnFailure.WithMaxTest(2_000));

    [Fact]
    public void Secp256k1s_values_around_the_prime_are_read_below_it()
    {
        foreach (BigInteger value in (BigInteger[])[0, SecpPrime - 1, SecpPrime, SecpPrime + 1, (BigInteger.One << 256) - 1])
        {
            SecpLanes element = default;
            SecpLanes.Fill(&element, (UInt256)value);
            Assert.Equal(value % SecpPrime, (BigInteger)SecpLanes.Read(&element, 0));
        }
    }

    [Fact]
    public void Bls12381s_products_are_right_up_to_the_greatest_magnitude() => Prop.ForAll(Limbs(14, -2L << 28, 2L << 28, (long)(16 * BlsPrime >> 364)).Two().ToArbitrary(), static given =>
    {
        FpLanes a = default, b = default;
        BigInteger left = Fill(a, given.Item1, 28), right = Fill(b, given.Item2, 28);
        FpLanes.Product(&a, &a, &b);
        Assert.Equal(Modulo(left * right, BlsPrime), (Stored(&a) << 392) % BlsPrime);
    }).Check(Config.QuickThrowOnFailure.WithMaxTest(2_000));

    [Fact]
    public void Bls12381s_values_around_multiples_of_the_prime_are_stored_below_it()
    {
        foreach (BigInteger value in from primes in Enumerable.Range(-3, 7) from near in (BigInteger[])[-BigInteger.One << 366, -1, 0, 1] select (primes * BlsPrime) + near)
        {
            FpLanes element = default;
            Fill(element, [.. Enumerable.Range(0, 14).Select(i => (long)(i < 13 ? (value >> (28 * i)) & ((1 << 28) - 1) : value >> (28 * i)))], 28);
            Assert.Equal(Modulo(value, BlsPrime), Stored(&element));
        }
    }

    /// <summary>Each at an end of its range, or anywhere in it.</summary>
    private static Gen<long[]> Limbs(int count, long least, long most, long mostOfTop) => Gen.Choose(0, 2).SelectMany(kind =>
        Gen.Choose(0, 1 << 20).ArrayOf(count).Select(parts => parts.Select((part, i) =>
        {
            (long from, long to) = i < count - 1 ? (least, most) : (least < 0 ? -mostOfTop : 0, mostOfTop);
            return kind == 0 ? from + (((to - from) * part) >> 20) + (part % 2) : part % (kind == 1 ? 2 : 16) == 0 ? from : to;
        }).ToArray()));

    private static BigInteger Fill(Span<Vector256<ulong>> element, long[] limbs, int bits)
    {
        for (int i = 0; i < limbs.Length; i++)
        {
            element[i] = Vector256.Create((ulong)limbs[i]);
        }

        return limbs.Select((limb, i) => (BigInteger)limb << (bits * i)).Aggregate(BigInteger.Add);
    }

    private static BigInteger Fill(Span<Vector256<int>> element, long[] limbs, int bits) => Fill(MemoryMarshal.Cast<Vector256<int>, Vector256<ulong>>(element), limbs, bits);

    private static BigInteger Stored(FpLanes* element)
    {
        Blst.Fp stored;
        FpLanes.Store(element, &stored, &stored, &stored, &stored);
        return new BigInteger(new ReadOnlySpan<byte>(&stored, sizeof(Blst.Fp)), isUnsigned: true);
    }

    private static BigInteger Modulo(BigInteger value, BigInteger prime) => ((value % prime) + prime) % prime;
}
