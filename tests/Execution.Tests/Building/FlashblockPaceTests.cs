using Cloud.Execution.Building;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Execution.Tests.Building;

public sealed class FlashblockPaceTests
{
    private static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(5);
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Without_a_spacing_no_flashblock_closes_early() => Assert.Null(new FlashblockPace(TimeSpan.Zero, _time).Left);

    [Fact]
    public void A_few_flashblocks_may_follow_each_other_at_once_and_no_more_after_a_long_rest()
    {
        FlashblockPace pace = new(Spacing, _time);
        for (int round = 0; round < 2; round++)
        {
            int closed = 0;
            for (; pace.Left <= TimeSpan.Zero; closed++)
            {
                pace.Closing(0);
            }

            Assert.Equal(6, closed);
            _time.Advance(TimeSpan.FromMinutes(1));
        }
    }

    [Theory]
    [InlineData(100, 0, 100, 100)]
    [InlineData(1_000, 0, 100, 110)]
    [InlineData(10_000, 0, 39, 50)]
    [InlineData(150, 200, 150, 150)]
    [InlineData(150, 1_000, 100, 110)]
    public void The_more_transactions_come_and_the_slower_roots_are_the_fewer_flashblocks_show_them(
        int eachSecond, int rootMicroseconds, int least, int most)
    {
        FlashblockPace pace = new(Spacing, _time);
        (int waiting, int closed) = (0, 0);
        for (int i = 0; i < eachSecond; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1) / eachSecond);
            waiting++;
            if (pace.Left <= TimeSpan.Zero)
            {
                pace.Closing(waiting);
                pace.Closed(TimeSpan.FromMicroseconds(rootMicroseconds));
                (waiting, closed) = (0, closed + 1);
            }
        }

        Assert.InRange(closed, least, most);
    }
}
