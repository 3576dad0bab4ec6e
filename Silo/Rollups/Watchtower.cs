using Cloud.Settlement.Alarms;
using Cloud.Settlement.Rollups;
using Microsoft.Extensions.Hosting;

namespace Cloud.Silo.Rollups;

/// <summary>The duties of a follower with a funded key: evidence, and locked checkpoints that L1 lacks.</summary>
/// <param name="evidence">Slashes those who sign twice.</param>
/// <param name="locks">Posts and calls; null on contract version 1, which knows no locks.</param>
/// <param name="l1">L1 as this process sees it.</param>
/// <param name="alarms">The rollup's alarms.</param>
internal sealed class Watchtower(EvidenceDuty evidence, LockDuties? locks, RollupL1 l1, AlarmRegistry alarms)
    : BackgroundService
{
    /// <remarks>A step waits for the next poll, or it would not see what the last one has sent.</remarks>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        new L1DutyLoop("Bringing evidence", "", alarms).RunAsync(
            token => l1.View is { } view ? evidence.StepAsync(view, token) : Task.CompletedTask,
            l1.Watcher.WaitForPollAsync,
            stoppingToken),
        locks is null ? Task.CompletedTask : new L1DutyLoop("Late publication", "late publication", alarms).RunAsync(
            token => l1.View is { } view ? locks.StepAsync(view, token) : Task.CompletedTask,
            l1.Watcher.WaitForPollAsync,
            stoppingToken));
}
