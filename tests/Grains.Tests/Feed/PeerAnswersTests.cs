using Cloud.Consensus.Cluster;

namespace Cloud.Grains.Tests.Feed;

public sealed class PeerAnswersTests
{
    private static readonly DateTimeOffset Begin = new(2026, 12, 23, 0, 0, 0, TimeSpan.Zero);
    private static readonly string[] Peers = ["one", "two"];

    // Questions until a silo counts as warm.
    private const int Warm = 151;
    private readonly PeerAnswers _answers = new(
        TimeSpan.FromMilliseconds(200),
        TimeSpan.FromSeconds(1),
        static peer => TimeSpan.FromSeconds(peer switch { "old" => 60, "slow" => 1, _ => 0 }));

    private DateTimeOffset _now = Begin;

    [Fact]
    public void The_one_that_builds_is_lost_when_it_is_silent_for_too_long_and_the_others_are_heard()
    {
        Ask(Warm, Peers, Peers);
        Ask(3, Peers, "two");
        Assert.False(_answers.IsLost("one", _now));
        Ask(1, Peers, "two");
        Assert.True(_answers.IsLost("one", _now));
        Assert.False(_answers.IsLost("two", _now));
        _answers.Answer("one", _now);
        Assert.False(_answers.IsLost("one", _now));
    }

    [Fact]
    public void Who_hears_nobody_is_cut_off_itself()
    {
        Ask(20, Peers);
        Assert.False(_answers.IsItsOwn("one", _now));
        Assert.False(_answers.IsLost("one", _now));
    }

    [Fact]
    public void Where_others_are_slow_too_nobody_is_lost()
    {
        Ask(20, ["one", "two", "three"], "two");
        Assert.True(_answers.IsItsOwn("one", _now));
        Assert.False(_answers.IsLost("one", _now));
    }

    [Fact]
    public void Of_two_silos_one_decides()
    {
        Ask(Warm, ["one"], "one");
        Ask(20, ["one"]);
        Assert.True(_answers.IsLost("one", _now));
    }

    [Fact]
    public void Who_stood_still_itself_waits_anew()
    {
        Ask(5, Peers, "two");
        _now += TimeSpan.FromSeconds(3);
        Ask(1, Peers, "two");
        Assert.False(_answers.IsLost("one", _now));
    }

    [Fact]
    public void One_that_has_just_started_may_be_silent_for_longer()
    {
        Ask(5, Peers, Peers);
        Ask(13, Peers, "two");
        Assert.False(_answers.IsLost("one", _now));
        Ask(1, Peers, "two");
        Assert.True(_answers.IsLost("one", _now));
    }

    [Fact]
    public void One_that_has_just_started_gives_an_old_one_no_extra_time()
    {
        Ask(5, ["old", "two"], "old", "two");
        Ask(4, ["old", "two"], "two");
        Assert.True(_answers.IsLost("old", _now));
    }

    [Fact]
    public void One_that_started_earlier_but_took_long_gets_the_extra_time()
    {
        Ask(Warm, ["two"], "two");
        Ask(5, ["slow", "two"], "slow", "two");
        Ask(4, ["slow", "two"], "two");
        Assert.False(_answers.IsLost("slow", _now));
    }

    [Fact]
    public void One_that_is_gone_is_forgotten()
    {
        Ask(1, Peers, "two");
        Ask(20, ["two"], "two");
        Assert.False(_answers.IsLost("one", _now));
    }

    [Theory]
    [InlineData(3, 0, 1600)]
    [InlineData(9, 0, 3000)]
    [InlineData(9, 50, 1000)]
    public void A_silo_may_be_silent_twice_as_long_as_a_living_one_was_lately(int missed, int calm, int allowedMs)
    {
        Ask(Warm, Peers, Peers);
        Ask(missed, Peers, "one");
        Ask(1 + calm, Peers, Peers);
        Ask((allowedMs / 200) - 2, Peers, "two");
        Assert.False(_answers.IsLost("one", _now));
        Ask(1, Peers, "two");
        Assert.True(_answers.IsLost("one", _now));
    }

    private void Ask(int times, string[] peers, params string[] answering)
    {
        for (int time = 0; time < times; time++)
        {
            _answers.Ask(peers, _now);
            foreach (string peer in answering)
            {
                _answers.Answer(peer, _now);
            }

            _now += TimeSpan.FromMilliseconds(200);
        }
    }
}
