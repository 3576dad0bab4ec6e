using System.Numerics;
using System.Runtime.Intrinsics.X86;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using FsCheck;
using FsCheck.Fluent;

namespace Cloud.Protocol.Tests.Crypto;

public sealed class Secp256k1BatchTests
{
    private static readonly UInt256 Order = Secp256k1.Order;

    // Numbers at the ends of their ranges, of one bit, of all ones up to a limb's end, and any.
    private static Gen<UInt256> Numbers => Gen.OneOf(
        Gen.Choose(0, 8).Select(static small => new UInt256((ulong)small)),
        Gen.Choose(-2, 2).Zip(Gen.Elements(Order, Secp256k1.HalfOrder, UInt256.Zero)).Select(static near => near.Item2 + (ulong)(near.Item1 + 2) - 2),
        Gen.Choose(0, 255).Zip(Gen.Choose(0, 1)).Select(static bit => (UInt256.One << bit.Item1) - (ulong)bit.Item2),
        Gen.Choose(0, int.MaxValue).Select(Any),
        Gen.Choose(0, int.MaxValue).Select(static seed => Any(seed) >> 2));

    [Fact]
    public void Any_numbers_give_what_the_library_gives_for_each_alone() => Prop.ForAll(
        Numbers.Three().Zip(Gen.Elements<byte>(0, 1, 0, 1, 2)).ArrayOf().ToArbitrary(),
        static given => AssertSame([.. given.Take(Secp256k1Batch.MaxCount).Select(static one => (one.Item1.Item1, new Signature(one.Item1.Item2, one.Item1.Item3, one.Item2)))]))
        .Check(Config.QuickThrowOnFailure.WithMaxTest(500));

    [Fact]
    public void The_lanes_alone_find_the_signer_of_each_ordinary_signature()
    {
        Assert.SkipUnless(Avx2.IsSupported, "This machine has no AVX2.");
        for (int round = 0; round < 200; round++)
        {
            byte[][] keys = [.. Enumerable.Range(0, 1 + (round % Secp256k1Batch.MaxCount)).Select(i => DigestOf(Any((round * 100) + i)).ToArray())];
            Hash256[] digests = [.. keys.Select(static key => Keccak256.Hash(key))];
            Address?[] signers = new Address?[keys.Length];
            Secp256k1Batch.RecoverInLanes(digests, [.. keys.Select((key, i) => Secp256k1.Sign(key, digests[i]))], signers);
            Assert.Equal(keys.Select(static key => Secp256k1.TryGetAddress(key, out Address address) ? address : (Address?)null), signers);
        }
    }

    [Fact]
    public void Where_R_is_a_small_multiple_of_G_and_sums_meet_or_cancel_the_answers_are_the_librarys()
    {
        byte[] key = new byte[Secp256k1.PublicKeyLength];
        List<(UInt256, Signature)> all = [];
        for (ulong multiple = 1; multiple <= 3; multiple++)
        {
            Assert.True(Secp256k1.TryGetPublicKey(DigestOf(multiple).ToArray(), key));
            UInt256 r = UInt256.FromBigEndian(key.AsSpan(0, UInt256.Length));

            // The key is (s / r) R - (z / r) G: both factors are small here, and for one z it is the point at infinity.
            all.AddRange(
                from ofR in Enumerable.Range(1, 40)
                from ofG in Enumerable.Range(-4, 9).Append(ofR * (int)multiple)
                from parity in Enumerable.Range(0, 2)
                select (Times(r, ofG), new Signature(r, Times(r, ofR), (byte)parity)));
        }

        Assert.Contains(all, static one => one.Item2.Check() == SignatureFault.None && !Secp256k1.TryRecover(DigestOf(one.Item1), one.Item2, out _));
        Array.ForEach([.. all.Chunk(Secp256k1Batch.MaxCount)], AssertSame);

        static UInt256 Times(UInt256 r, int factor) => (UInt256)((BigInteger)r * (factor + (BigInteger)Order) % (BigInteger)Order);
    }

    [Fact]
    public void A_batch_allocates_nothing()
    {
        Hash256[] digests = [.. Enumerable.Range(0, 7).Select(static i => DigestOf(Any(i)))];
        Signature[] signatures = [.. digests.Select(static digest => Secp256k1.Sign(digest.ToArray(), digest))];
        Address?[] signers = new Address?[digests.Length];
        Allocations.AssertNone(() => Secp256k1Batch.Recover(digests, signatures, signers));
    }

    private static UInt256 Any(int seed) => UInt256.FromBigEndian(Keccak256.Hash(BitConverter.GetBytes(seed)).ToArray());

    private static Hash256 DigestOf(UInt256 value)
    {
        byte[] bytes = new byte[UInt256.Length];
        value.WriteBigEndian(bytes);
        return new Hash256(bytes);
    }

    private static void AssertSame((UInt256 Digest, Signature Signature)[] given)
    {
        Address?[] signers = new Address?[given.Length];
        Secp256k1Batch.Recover([.. given.Select(static one => DigestOf(one.Digest))], [.. given.Select(static one => one.Signature)], signers);
        Assert.Equal(given.Select(static one => Secp256k1.TryRecover(DigestOf(one.Digest), one.Signature, out Address signer) ? signer : (Address?)null), signers);
    }
}
