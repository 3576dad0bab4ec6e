using Cloud.Protocol.Locks;
using Cloud.Protocol.Signing;

namespace Cloud.Protocol.Tests.Signing;

public sealed class UnknownPastTests
{
    private static readonly SigningWatermarks Restored = UnknownPast.SitOut(default, signFrom: 20, inclusionWindow: 2);

    [Theory]
    [InlineData(0UL, null, false)]
    [InlineData(25UL, null, false)]
    [InlineData(11UL, 10UL, false)]
    [InlineData(22UL, 22UL, false)]
    [InlineData(23UL, 22UL, true)]
    public void An_entry_is_signed_only_above_every_vote_that_may_be_forgotten(
        ulong unlockedFrom, ulong? firstVote, bool isSigned) =>
        Assert.Equal(isSigned, UnknownPast.MaySignEntry(unlockedFrom, Restored, firstVote));

    [Theory]
    [InlineData(5UL, 7UL, false)]
    [InlineData(17UL, 19UL, false)]
    [InlineData(17UL, 20UL, true)]
    [InlineData(19UL, 0UL, true)]
    public void A_checkpoint_skips_forgotten_slots_only_once_L1_has_closed_them(
        ulong parent, ulong landsFrom, bool isAttested)
    {
        LockStep below = new(new LockPoint(new LockRank(parent, 1), default), true);
        LockGround ground = new(30, [below]) { LandsFrom = landsFrom, IsCheckpoint = true };
        Assert.Equal(isAttested, UnknownPast.MayAttest(ground, Restored));
    }
}
