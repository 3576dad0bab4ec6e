using Cloud.Settlement.Work;

namespace Cloud.Settlement.Tests.Work;

public sealed class PollTimesTests
{
    [Theory]
    [InlineData(0, 1000)]
    [InlineData(300, 700)]
    [InlineData(5300, 700)]
    [InlineData(997, 1003)]
    public void The_next_look_is_at_the_next_step_however_long_the_last_one_took(int passedMs, int waitMs)
    {
        Clock time = new() { Milliseconds = 77 };
        PollTimes polls = new(TimeSpan.FromSeconds(1), time);
        time.Milliseconds += passedMs;
        Assert.False(polls.NextAsync(TestContext.Current.CancellationToken).IsCompleted);
        Assert.Equal(TimeSpan.FromMilliseconds(waitMs), time.Awaited);
    }

    private sealed class Clock : TimeProvider
    {
        public override long TimestampFrequency => 1000;

        internal long Milliseconds { get; set; }

        internal TimeSpan Awaited { get; private set; }

        public override long GetTimestamp() => Milliseconds;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Awaited = dueTime;
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
