using Cloud.Duties;
using Cloud.Settlement.Alarms;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Host.Tests;

public sealed class SteadyClockTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _truth = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly MachineClock _machine;
    private readonly SteadyClock _clock;
    private readonly AlarmRegistry _alarms;

    public SteadyClockTests()
    {
        _machine = new MachineClock(_truth);
        _clock = new SteadyClock(_machine);
        _alarms = new AlarmRegistry(_clock);
    }

    [Fact]
    public async Task A_jump_forward_and_back_that_L1_does_not_confirm_never_shows()
    {
        _truth.Advance(Hour);
        _machine.Error = Hour;
        _truth.Advance(TimeSpan.FromMinutes(5));
        await WatchAsync(_truth.GetUtcNow());
        Assert.Equal(_truth.GetUtcNow(), _clock.GetUtcNow());
        Assert.Contains("jumped 3600 s ahead", Assert.Single(_alarms.Active).Cause, StringComparison.Ordinal);

        _machine.Error = TimeSpan.Zero;
        await WatchAsync(null);
        Assert.Equal(_truth.GetUtcNow(), _clock.GetUtcNow());
        Assert.Empty(_alarms.Active);
    }

    [Fact]
    public async Task A_machine_that_was_suspended_takes_the_new_time_once_L1_has_it()
    {
        DateTimeOffset before = _clock.GetUtcNow();
        _machine.Error = Hour;
        await WatchAsync(null);
        Assert.Equal(before, _clock.GetUtcNow());

        await WatchAsync(before + Hour - TimeSpan.FromSeconds(12));
        Assert.Equal(before + Hour, _clock.GetUtcNow());
        Assert.Empty(_alarms.Active);
    }

    [Theory]
    [InlineData(120)]
    [InlineData(-1)]
    [InlineData(-3600)]
    public void A_small_jump_forward_and_any_jump_back_are_followed_at_once(int seconds)
    {
        _machine.Error = TimeSpan.FromSeconds(seconds);
        Assert.Equal(_truth.GetUtcNow() + _machine.Error, _clock.GetUtcNow());
    }

    [Fact]
    public void Small_corrections_add_up_to_no_jump()
    {
        for (int day = 0; day < 365; day++)
        {
            _truth.Advance(TimeSpan.FromDays(1));
            _machine.Error += TimeSpan.FromSeconds(2);
            Assert.Equal(_machine.GetUtcNow(), _clock.GetUtcNow());
        }
    }

    private Task WatchAsync(DateTimeOffset? l1) =>
        _clock.Watch(_ => Task.FromResult(l1), _alarms).Step(TestContext.Current.CancellationToken);

    /// <summary>Its time can be set, and its monotonic clock cannot.</summary>
    private sealed class MachineClock(TimeProvider truth) : TimeProvider
    {
        internal TimeSpan Error { get; set; }

        public override long TimestampFrequency => truth.TimestampFrequency;

        public override long GetTimestamp() => truth.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => truth.GetUtcNow() + Error;
    }
}
