using Cloud.Duties.Alarms;
using Cloud.Silo.Health;

namespace Cloud.Host.Tests.Health;

public sealed class SyncRulesTests
{
    private readonly AlarmRegistry _alarms = new(TimeProvider.System);
    private readonly SyncRules _rules;

    public SyncRulesTests() => _rules = new SyncRules(_alarms);

    private string[] Active => [.. _alarms.Active.Select(static alarm => alarm.Kind.Name)];

    [Fact]
    public void A_start_that_takes_long_is_rebuilding_and_is_not_stuck_while_it_makes_progress()
    {
        Observe(SyncRules.StartPolls, poll => new(100, 0, 100, true, poll), isSynced: false);
        Assert.Empty(Active);
        Observe(3 * SyncRules.StuckPolls, poll => new(100, 0, 100, true, 10 + poll), isSynced: false);
        Assert.Equal(["rebuilding"], Active);
        Observe(1, _ => new(100, 0, 100, false, 90), isSynced: true);
        Assert.Empty(Active);
    }

    [Fact]
    public void A_node_that_falls_far_behind_after_its_start_is_rebuilding_until_it_has_caught_up()
    {
        Observe(3 * SyncRules.StartPolls, poll => new(1002 + poll, 0, 1000 + poll, false, 7), isSynced: true);
        Assert.Empty(Active);
        Observe(SyncRules.StartPolls + 1, poll => new(9000, 0, 2000 + poll, false, 7), isSynced: true);
        Assert.Equal(["rebuilding"], Active);
        Observe(1, _ => new(9000, 0, 9000, false, 900), isSynced: true);
        Assert.Empty(Active);

        // The head stays the old one until the watcher has reached the new one.
        Observe(SyncRules.StartPolls + 1, poll => new(9000, 5000 - poll, 9000, false, 900), isSynced: true);
        Assert.Equal(["rebuilding"], Active);
    }

    [Theory]
    [InlineData(true, "lacks those of a checkpoint")]
    [InlineData(false, "up to block 50 of")]
    public void A_node_that_stays_behind_L1_is_stuck_with_the_last_failure(bool lacksCheckpoint, string lag)
    {
        _rules.RecordFailure("The blob is gone.");
        Observe(
            SyncRules.StuckPolls + 1,
            poll => lacksCheckpoint ? new(100 + poll, 0, 100 + poll, true, 7) : new(100 + poll, 0, 50, false, poll),
            isSynced: true);
        Assert.Equal(["sync-stuck"], Active);
        Assert.Contains(lag, _alarms.Active[0].Cause, StringComparison.Ordinal);
        Assert.Contains("The blob is gone.", _alarms.Active[0].Cause, StringComparison.Ordinal);
        Observe(1, _ => new(200, 0, 200, false, 8), isSynced: true);
        Assert.Empty(Active);
    }

    [Fact]
    public void An_L1_that_stands_still_does_not_make_a_node_stuck_that_has_all_of_it()
    {
        Observe(3 * SyncRules.StuckPolls, _ => new(100, 0, 100, false, 7), isSynced: true);
        Assert.Empty(Active);
    }

    private void Observe(int polls, Func<ulong, SyncObservation> at, bool isSynced)
    {
        for (int poll = 0; poll < polls; poll++)
        {
            _rules.Observe(at((ulong)poll), isSynced, repair: null);
        }
    }
}
