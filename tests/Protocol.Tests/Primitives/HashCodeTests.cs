using Cloud.Ethereum.Primitives;

namespace Cloud.Protocol.Tests.Primitives;

/// <summary>Senders choose addresses, slots and topics, which are the keys of the node's tables.</summary>
public sealed class HashCodeTests
{
    private const int Count = 1_000;

    [Fact]
    public void Keys_whose_words_have_equal_halves_do_not_collide()
    {
        byte[][] keys =
        [
            .. Enumerable.Range(1, Count).Select(static number =>
                (byte[])[.. BitConverter.GetBytes(number), .. BitConverter.GetBytes(number), .. new byte[24]]),
        ];

        AssertSpread(keys.Select(static key => new Address(key.AsSpan(0, Address.Length)).GetHashCode()));
        AssertSpread(keys.Select(static key => new Hash256(key).GetHashCode()));
        AssertSpread(keys.Select(static key => UInt256.FromBigEndian(key).GetHashCode()));
    }

    private static void AssertSpread(IEnumerable<int> hashes) =>
        Assert.InRange(hashes.Distinct().Count(), Count - 10, Count);
}
