using Cloud.Consensus.Feed;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;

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
            (ReadOnlyMemory<byte> read, InclusionTerms found) = AnchoredTransaction.Decode(AnchoredTransaction.Encode(raw, named));
            Assert.Equal(raw.ToArray(), read.ToArray());
            Assert.Equal(named, found.Anchor);
        }
    }

    [Theory]
    [InlineData(Conditions.MaxKnown, Conditions.MaxBundle, true)]
    [InlineData(Conditions.MaxKnown + 1, 0, false)]
    [InlineData(0, Conditions.MaxBundle + 1, false)]
    public void Conditions_arrive_whole_or_leave_no_envelope(int values, int members, bool isRead)
    {
        Bytes raw = new byte[] { 0x02, 0xc1, 0x80 };
        InclusionTerms terms = new(Hash256.Zero, new Conditions
        {
            Known = [.. Enumerable.Repeat(new KnownValue(Address.Zero, KnownPart.Slot, 1, 2), values)],
            Bundle = [.. Enumerable.Repeat(new BundleMember(Hash256.Zero, MayRevert: true), members)],
        });
        byte[] message = AnchoredTransaction.Encode(raw, terms);
        (ReadOnlyMemory<byte> read, InclusionTerms found) = AnchoredTransaction.Decode(message);
        Assert.Equal(isRead ? raw.ToArray() : message, read.ToArray());
        Assert.Equal(isRead ? terms : default, found);
    }
}
