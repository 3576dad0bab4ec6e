using Cloud.Ethereum.Crypto;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Tests.Publishing;

public sealed class PublicationLedgerTests
{
    [Fact]
    public void A_publication_that_only_waits_for_depth_does_not_hold_up_a_shutdown()
    {
        (PublicationJob mined, PublicationJob sent, PublicationJob queued) = (JobOf(1), JobOf(2), JobOf(3));
        LaneState lane = new(default, [new(0, mined, [], new Inclusion(7, default, true)), new(1, sent, [])]);
        PublicationLedger ledger = PublicationLedger.Empty with
        {
            Lanes = [lane],
            Queue = [new(mined, default, 0), new(sent, default, 0), new(queued, default, 0)],
        };

        Assert.Equal(2, ledger.CountUnmined());
    }

    private static PublicationJob JobOf(byte slot) => new(Keccak256.Hash([slot]), slot, 1_000, 2_000_000, 1);
}
