using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Silo.Health;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Host.Tests;

public sealed class SteadyClockTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _truth = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly MachineClock _machine;
    private readonly SteadyClock _clock;
    private readonly AlarmRegistry _alarms;
    private readonly DutyLoop _watch;
    private DateTimeOffset? _l1;

    public SteadyClockTests()
    {
        _machine = new MachineClock(_truth);
        _clock = new SteadyClock(_machine);
        _alarms = new AlarmRegistry(_clock);
        _watch = _clock.Watch(_ => Task.FromResult(_l1), _alarms);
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
    [InlineData(-3600, "3600 s back")]
    [InlineData(-20, "20 s back")]
    [InlineData(20, "20 s ahead")]
    [InlineData(120, "120 s ahead")]
    public async Task A_wrong_jump_is_named_and_changes_no_time_while_L1_makes_blocks(int seconds, string named)
    {
        DateTimeOffset head = _truth.GetUtcNow() - TimeSpan.FromSeconds(11);
        _machine.Error = TimeSpan.FromSeconds(seconds);
        for (int second = 0; second < 40; second++)
        {
            // A block arrives 4 s after its time.
            head += TimeSpan.FromSeconds(_truth.GetUtcNow() - head >= TimeSpan.FromSeconds(16) ? 12 : 0);
            await WatchAsync(head);
            Assert.Equal(_truth.GetUtcNow(), _clock.GetUtcNow());
            Assert.Contains(named, Assert.Single(_alarms.Active).Cause, StringComparison.Ordinal);
            _truth.Advance(TimeSpan.FromSeconds(1));
        }

        _machine.Error = TimeSpan.Zero;
        await WatchAsync(head);
        Assert.Equal(_truth.GetUtcNow(), _clock.GetUtcNow());
        Assert.Empty(_alarms.Active);
    }

    [Fact]
    public async Task A_clock_that_was_ahead_is_set_back_with_the_next_block_of_L1()
    {
        _machine.Error = TimeSpan.FromSeconds(-90);
        await WatchAsync(_machine.GetUtcNow() - TimeSpan.FromSeconds(13));
        await WatchAsync(_machine.GetUtcNow() - TimeSpan.FromSeconds(13));
        Assert.Equal(_truth.GetUtcNow(), _clock.GetUtcNow());

        await WatchAsync(_machine.GetUtcNow() - TimeSpan.FromSeconds(1));
        Assert.Equal(_machine.GetUtcNow(), _clock.GetUtcNow());
        Assert.Contains("late for 90 s", Assert.Single(_alarms.Active).Cause, StringComparison.Ordinal);

        _truth.Advance(TimeSpan.FromSeconds(90));
        await WatchAsync(null);
        Assert.Empty(_alarms.Active);
    }

    [Theory]
    [InlineData(15, false)]
    [InlineData(-1, false)]
    [InlineData(-15, true)]
    public async Task A_short_jump_is_followed_at_once_and_named_if_it_delays_blocks(int seconds, bool isNamed)
    {
        _machine.Error = TimeSpan.FromSeconds(seconds);
        Assert.Equal(_truth.GetUtcNow() + _machine.Error, _clock.GetUtcNow());
        await WatchAsync(null);
        Assert.Equal(isNamed ? 1 : 0, _alarms.Active.Length);
    }

    [Theory]
    [InlineData(12u, 15u, null)]
    [InlineData(600u, null, "clock-behind-chain")]
    [InlineData(null, 16u, "clock-behind-l1")]
    public void A_clock_that_is_behind_a_block_is_named_until_it_has_reached_it(uint? chain, uint? l1, string? alarm)
    {
        ulong start = (ulong)_clock.GetUtcNow().ToUnixTimeSeconds();
        Assert.Equal(alarm, Observe());
        _truth.Advance(TimeSpan.FromSeconds(600));
        Assert.Null(Observe());

        string? Observe()
        {
            ClockRules.Observe(_alarms, _clock.GetUtcNow(), start + chain, TimeSpan.FromSeconds(12), start + l1);
            return _alarms.Active.SingleOrDefault()?.Kind.Name;
        }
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

    private Task WatchAsync(DateTimeOffset? l1)
    {
        _l1 = l1;
        return _watch.Step(TestContext.Current.CancellationToken);
    }

    /// <summary>Its time can be set, and its monotonic clock cannot.</summary>
    private sealed class MachineClock(TimeProvider truth) : TimeProvider
    {
        internal TimeSpan Error { get; set; }

        public override long TimestampFrequency => truth.TimestampFrequency;

        public override long GetTimestamp() => truth.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => truth.GetUtcNow() + Error;
    }
}
