using Cloud.L1.Work;
using Microsoft.Extensions.Time.Testing;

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
        FakeTimeProvider time = new(DateTimeOffset.UnixEpoch.AddMilliseconds(77));
        PollTimes polls = new(TimeSpan.FromSeconds(1), time);
        time.Advance(TimeSpan.FromMilliseconds(passedMs));
        Task next = polls.NextAsync(TestContext.Current.CancellationToken);
        time.Advance(TimeSpan.FromMilliseconds(waitMs) - TimeSpan.FromTicks(1));
        Assert.False(next.IsCompleted);
        time.Advance(TimeSpan.FromTicks(1));
        Assert.True(next.IsCompletedSuccessfully);
    }
}
