using Cloud.Execution.Building;
using Cloud.Execution.Tests.Pool;

namespace Cloud.Execution.Tests.Building;

public sealed class FlashblockPaceTests
{
    private static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(5);
    private readonly ManualTime _time = new();

    [Fact]
    public void Without_a_spacing_no_flashblock_closes_early() => Assert.Null(new FlashblockPace(TimeSpan.Zero, _time).Left);

    [Fact]
    public void After_a_quiet_time_the_next_one_may_close_at_once()
    {
        FlashblockPace pace = new(Spacing, _time);
        Assert.InRange(pace.Left!.Value, TimeSpan.MinValue, TimeSpan.Zero);
        pace.Closing(1);
        Assert.InRange(pace.Left!.Value, Spacing, Spacing * 1.1);
        _time.Advance(Spacing * 2);
        Assert.InRange(pace.Left!.Value, TimeSpan.MinValue, TimeSpan.Zero);
    }

    [Theory]
    [InlineData(3, 5)]
    [InlineData(5, 5)]
    [InlineData(8, 2)]
    [InlineData(10, 5)]
    public void A_timer_that_fires_late_does_not_delay_the_next_flashblock(int closesAfterMs, int leftMs)
    {
        FlashblockPace pace = new(Spacing, _time);
        pace.Closing(0);
        _time.Advance(TimeSpan.FromMilliseconds(closesAfterMs));
        pace.Closing(0);
        Assert.Equal(TimeSpan.FromMilliseconds(leftMs), pace.Left);
    }

    [Theory]
    [InlineData(9, 9, 5)]
    [InlineData(2, 300, 5)]
    [InlineData(300, 2, 5)]
    [InlineData(12, 13, 21)]
    [InlineData(300, 300, 50)]
    public void Flashblocks_are_fewer_only_while_one_after_another_is_slow_to_go_out(int firstMs, int secondMs, int waitMs)
    {
        FlashblockPace pace = new(Spacing, _time);
        foreach (int took in (int[])[firstMs, secondMs])
        {
            pace.Closing(0);
            _time.Advance(TimeSpan.FromMilliseconds(took));
            pace.Emitted(ChunkBuilder.DefaultEmissionBudget);
        }

        Assert.Equal(TimeSpan.FromMilliseconds(waitMs), pace.Longest);
    }

    [Theory]
    [InlineData(200, 5, 6)]
    [InlineData(1_000, 6, 8)]
    [InlineData(2_000, 9, 11)]
    [InlineData(10_000, 25, 25)]
    public void The_more_transactions_come_the_fewer_flashblocks_show_them(int eachSecond, int least, int most)
    {
        FlashblockPace pace = new(Spacing, _time);
        for (int i = 0; i < 50; i++)
        {
            pace.Closing((int)Math.Round(pace.Longest.TotalSeconds * eachSecond));
        }

        Assert.InRange(pace.Longest.TotalMilliseconds, least, most);
    }
}
