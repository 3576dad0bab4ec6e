using Cloud.Ethereum.Primitives;
using Cloud.Settlement.Slashing;

namespace Cloud.Settlement.Tests.Slashing;

public sealed class PenaltiesTests
{
    private static readonly Penalties Tenth = new(Equivocation: 1000, Withholding: 0, Reward: 0);

    [Fact]
    public void Two_faults_cost_no_more_than_the_stake() =>
        Assert.Equal((UInt256)200UL, Tenth.Of(8000, 1000UL, taken: 800UL));

    [Theory]
    [InlineData(2000UL, 1500UL)]
    [InlineData(1000UL, 1000UL)]
    public void Before_version_3_the_penalty_is_a_share_of_the_deposit_up_to_what_is_left(ulong stake, ulong wei) =>
        Assert.Equal((UInt256)wei, (Tenth with { Deposit = 15_000UL }).Of(Tenth.Equivocation, stake));
}
