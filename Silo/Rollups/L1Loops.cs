using Cloud.Duties;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Health;

namespace Cloud.Silo.Rollups;

/// <summary>The loops of duties that send transactions to L1.</summary>
internal static class L1Loops
{
    /// <summary>Runs a step on L1's newest view, once there is one.</summary>
    /// <remarks>It waits for a poll that begins after the step, or it would send the same transaction again.</remarks>
    internal static DutyLoop AfterEachPoll(string name, RollupL1 l1, Func<WatcherView, CancellationToken, Task> step) =>
        new(
            new DutyKind(name),
            token => l1.View is { } view ? step(view, token) : Task.CompletedTask,
            l1.Watcher.WaitForPollAsync)
        {
            WaitsFirst = true,
            Alarm = NodeAlarms.L1DutiesFailed,
        };

    /// <summary>The duties of a follower with a funded key: evidence, and locked checkpoints that L1 lacks.</summary>
    /// <param name="evidence">Slashes those who sign twice.</param>
    /// <param name="locks">Posts and calls; null where L1 takes nothing late.</param>
    /// <param name="l1">L1 as this process sees it.</param>
    internal static IEnumerable<DutyLoop> OfWatchtower(EvidenceDuty evidence, LockDuties? locks, RollupL1 l1)
    {
        yield return AfterEachPoll("send-evidence", l1, evidence.StepAsync);
        if (locks is not null)
        {
            yield return AfterEachPoll("post-late", l1, locks.StepAsync);
        }
    }
}
