using Cloud.Protocol.Locks;

namespace Cloud.Settlement.Tests.Publishing;

public sealed class WaitRuleTests
{
    [Theory]
    [InlineData(50, 37.5)]
    [InlineData(6, 4)]
    [InlineData(2, 0)]
    [InlineData(1, 0)]
    public void The_default_wait_leaves_two_slots_below_the_bound(int bound, double slots) =>
        Assert.Equal(slots, BacklogRules.DefaultWait(bound));
}
