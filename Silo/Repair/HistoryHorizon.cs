using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Replica.Snapshots;
using Cloud.Settlement.Watching;

namespace Cloud.Silo.Repair;

/// <summary>Lets the replica prune up to the newest checkpoint that L1 cannot take back, and no further.</summary>
/// <remarks>A repair begins there (<see cref="OwnState"/>), and reports the promises of the later blocks.</remarks>
/// <param name="deployment">The rollup.</param>
/// <param name="replica">The replica.</param>
/// <param name="storage">The replica's storage.</param>
/// <param name="watcher">The node's watcher.</param>
/// <param name="time">The clock.</param>
internal sealed class HistoryHorizon(
    RollupDeployment deployment,
    ReplicaNode replica,
    DiskChainStorage storage,
    StoredWatcher watcher,
    TimeProvider time) : IDutyService
{
    private static readonly AlarmKind Stalled = new(
        "pruning-stalled",
        AlarmSeverity.Degraded,
        "The log has the cause under release-history. Check L1, and the free disk space until it answers.");

    private ulong _safe;

    private TimeSpan Epoch => deployment.Genesis.Timing.Slot * deployment.Genesis.Committee.SlotsPerEpoch;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("release-history", Epoch, time, StepAsync) with { Alarm = Stalled, Timeout = null }];

    private async Task StepAsync(CancellationToken token)
    {
        // An outage of L1 has its own alarm.
        WatcherView? view;
        while ((view = watcher.View) is null)
        {
            await watcher.WaitForPollAsync(token).ConfigureAwait(false);
        }

        if (!storage.KeepsMoreThanAsked)
        {
            return;
        }

        ulong proven = StartPoint.FindLastFinal(watcher);
        _safe = await StartPoint
            .FindLastSafeAsync(deployment, watcher.Client, proven, _safe, view.Head.Timestamp, token)
            .ConfigureAwait(false);

        // The tag finalized also waits for L1's finality, and its block and state must be there.
        storage.KeepsFrom = Math.Min(
            StartPoint.DownFrom(watcher, _safe).FirstOrDefault()?.LastBlock ?? 0, replica.View.Tips.Finalized.Number);
    }
}
