using Cloud.Replica.Turns;

namespace Cloud.Replica.Tests.Node;

public sealed class TurnAlarmTests
{
    private readonly ManualTime _time = new(DateTimeOffset.UnixEpoch);
    private int _rung;

    [Fact]
    public void What_is_overdue_is_not_put_off_by_turns_that_follow_each_other()
    {
        TurnAlarm alarm = new(_time, () => _rung++);
        for (int turn = 0; turn < 4; turn++)
        {
            alarm.RingWithin(TimeSpan.FromSeconds(-1));
            _time.Advance(TimeSpan.FromMicroseconds(300));
        }

        Assert.Equal(1, _rung);
    }

    [Fact]
    public void It_rings_at_the_earliest_time_that_it_was_set_to_and_can_be_set_again()
    {
        TurnAlarm alarm = new(_time, () => _rung++);
        alarm.RingWithin(TimeSpan.FromSeconds(5));
        alarm.RingWithin(TimeSpan.FromSeconds(2));
        alarm.RingWithin(TimeSpan.FromSeconds(4));
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(1, _rung);

        alarm.RingWithin(TimeSpan.FromSeconds(5));
        _time.Advance(TimeSpan.FromSeconds(4));
        Assert.Equal(1, _rung);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, _rung);
    }
}
