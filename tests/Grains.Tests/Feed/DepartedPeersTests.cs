using Cloud.Consensus.Cluster;

namespace Cloud.Grains.Tests.Feed;

public sealed class DepartedPeersTests
{
    [Theory]
    [InlineData("one", "first process", 600, true)]
    [InlineData("one", "second process", 1, true)]
    [InlineData("one", "second process", 3, false)]
    [InlineData("two", "third process", 1, false)]
    public void A_process_that_comes_back_from_a_standstill_stays_dead_and_a_new_one_may_have_its_name(string name, string feed, int seconds, bool isDead)
    {
        DepartedPeers gone = new();
        gone.Add("one", "first process", DateTimeOffset.UnixEpoch);
        Assert.Equal(isDead, gone.Has(name, feed, DateTimeOffset.UnixEpoch.AddSeconds(seconds)));
    }
}
