using Cloud.Consensus.Feed;
using Cloud.Protocol.Primitives;

namespace Cloud.Grains.Tests.Feed;

public sealed class AnchoredTransactionTests
{
    [Fact]
    public void A_transaction_reaches_the_other_silos_with_its_anchor_and_without_one_as_it_is()
    {
        Bytes raw = new byte[] { 0x02, 0xc1, 0x80 };
        Hash256 anchor = Hash256.Parse($"0x{new string('7', 64)}");
        Assert.Equal(raw.ToArray(), AnchoredTransaction.Encode(raw, null));
        foreach (Hash256? named in new Hash256?[] { null, anchor })
        {
            (ReadOnlyMemory<byte> read, Hash256? found) = AnchoredTransaction.Decode(AnchoredTransaction.Encode(raw, named));
            Assert.Equal(raw.ToArray(), read.ToArray());
            Assert.Equal(named, found);
        }
    }
}
