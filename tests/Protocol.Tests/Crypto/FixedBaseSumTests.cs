using System.Numerics;
using System.Runtime.InteropServices;
using Cloud.Protocol.Crypto;
using FsCheck;
using FsCheck.Fluent;
using static Cloud.Protocol.Crypto.Blst;

namespace Cloud.Protocol.Tests.Crypto;

public sealed unsafe class FixedBaseSumTests
{
    private static readonly BigInteger Order = new(Kzg.FieldModulus, isUnsigned: true, isBigEndian: true);

    [Fact]
    public void The_sum_is_that_of_the_multiples_also_where_points_are_equal_opposite_or_at_infinity()
    {
        EnsureLoaded();
        Gen<BigInteger> scalar = Gen.OneOf(
            Gen.Choose(-2, 2).Select(small => (BigInteger)small), Gen.Choose(2, 1 << 30).Select(seed => BigInteger.ModPow(seed, 99, Order)), Gen.Choose(0, 254).Select(bit => BigInteger.One << bit));
        Prop.ForAll(Gen.Choose(-2, 2).Zip(scalar).ArrayOf().ToArbitrary(), Gen.Choose(2, 12).ToArbitrary(), (terms, window) =>
        {
            FixedBaseSum sum = new([.. terms.Select(term => Times(term.Item1))], window);
            BigInteger expected = terms.Aggregate(BigInteger.Zero, (all, term) => all + (term.Item1 * term.Item2));
            Assert.Equal(Compressed(Times(expected)), Compressed(sum.Of([.. terms.Select(term => ScalarOf(term.Item2))])));
        }).QuickCheckThrowOnFailure();
    }

    private static P1 Times(BigInteger factor)
    {
        Fp any = default;
        any.Limbs[0] = 7;
        P1 point;
        Scalar scalar = ScalarOf(factor);
        MapToG1(&point, &any, null);
        P1Multiply(&point, &point, scalar.Bytes, 255);
        return point;
    }

    private static Scalar ScalarOf(BigInteger value)
    {
        Span<byte> bytes = new byte[32];
        Assert.True((((value % Order) + Order) % Order).TryWriteBytes(bytes, out _, isUnsigned: true));
        return MemoryMarshal.Read<Scalar>(bytes);
    }

    private static byte[] Compressed(P1 point)
    {
        byte[] bytes = new byte[Kzg.ProofLength];
        BlobProver.Write(point, bytes);
        return bytes;
    }
}
