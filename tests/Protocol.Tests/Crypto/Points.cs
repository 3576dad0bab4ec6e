using System.Numerics;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using FsCheck;
using FsCheck.Fluent;
using static Cloud.Ethereum.Crypto.Blst;

namespace Cloud.Protocol.Tests.Crypto;

/// <summary>Multiples of one point of G1, by blst.</summary>
internal static unsafe class Points
{
    internal static readonly BigInteger Order = new(Kzg.FieldModulus, isUnsigned: true, isBigEndian: true);

    /// <summary>Small ones, random ones, and those of one bit.</summary>
    internal static Gen<BigInteger> Scalars => Gen.OneOf(
        Gen.Choose(-2, 2).Select(small => (BigInteger)small), Gen.Choose(2, 1 << 30).Select(seed => BigInteger.ModPow(seed, 99, Order)), Gen.Choose(0, 254).Select(bit => BigInteger.One << bit));

    internal static P1 Times(BigInteger factor)
    {
        EnsureLoaded();
        Fp any = default;
        any.Limbs[0] = 7;
        P1 point;
        Scalar scalar = ScalarOf(factor);
        MapToG1(&point, &any, null);
        P1Multiply(&point, &point, scalar.Bytes, 255);
        return point;
    }

    internal static Scalar ScalarOf(BigInteger value)
    {
        Span<byte> bytes = new byte[32];
        Assert.True((((value % Order) + Order) % Order).TryWriteBytes(bytes, out _, isUnsigned: true));
        return MemoryMarshal.Read<Scalar>(bytes);
    }

    internal static byte[] Compressed(P1 point)
    {
        byte[] bytes = new byte[Kzg.ProofLength];
        BlobProver.Write(point, bytes);
        return bytes;
    }
}
