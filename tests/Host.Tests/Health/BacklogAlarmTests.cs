using Cloud.Duties.Alarms;
using Cloud.Protocol.Proposing;
using Cloud.Silo.Health;

namespace Cloud.Host.Tests.Health;

public sealed class BacklogAlarmTests
{
    private readonly AlarmRegistry _alarms = new(TimeProvider.System);

    [Fact]
    public void The_backlog_of_a_quiet_rollup_is_no_alarm_and_one_near_the_bound_is()
    {
        BacklogAlarms backlog = new(maxSlots: 50, _alarms);
        for (ulong slots = 0; slots <= 45; slots++)
        {
            backlog.Observe(100 + slots, slots, null);
            Assert.Empty(_alarms.Active);
        }

        backlog.Observe(146, 46, null);
        AlarmKind high = Assert.Single(_alarms.Active).Kind;
        Assert.Equal(("backlog-high", AlarmSeverity.Degraded), (high.Name, high.Severity));

        backlog.Observe(150, 50, new RunAheadStop.BacklogFull(100, 50));
        AlarmKind full = Assert.Single(_alarms.Active).Kind;
        Assert.Equal(("backlog-full", AlarmSeverity.NotReady), (full.Name, full.Severity));

        backlog.Observe(151, 1, null);
        Assert.Empty(_alarms.Active);
    }
}
