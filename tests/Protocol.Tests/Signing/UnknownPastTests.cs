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
}
