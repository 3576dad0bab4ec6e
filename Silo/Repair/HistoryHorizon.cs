using Cloud.Duties;
using Cloud.Replica.Chains;
using Cloud.Replica.Snapshots;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Repair;

/// <summary>Lets the replica prune up to the newest checkpoint that L1 cannot take back, and no further.</summary>
/// <remarks>A repair begins there (<see cref="OwnState"/>), and reports the promises of the later blocks.</remarks>
/// <param name="deployment">The rollup.</param>
/// <param name="storage">The replica's storage.</param>
/// <param name="watcher">The node's watcher.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class HistoryHorizon(
    RollupDeployment deployment,
    DiskChainStorage storage,
    StoredWatcher watcher,
    TimeProvider time,
    ILogger<HistoryHorizon> logger) : IDutyService
{
    private ulong _safe;

    private TimeSpan Epoch => deployment.Genesis.Timing.Slot * deployment.Genesis.Committee.SlotsPerEpoch;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("release-history", Epoch, time, StepAsync) with { Timeout = null }];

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

        try
        {
            ulong proven = StartPoint.FindLastFinal(watcher);
            _safe = await StartPoint
                .FindLastSafeAsync(deployment, watcher.Client, proven, _safe, view.Head.Timestamp, token)
                .ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            LogUnread(failure.Message);
            return;
        }

        storage.KeepsFrom = StartPoint.DownFrom(watcher, _safe).FirstOrDefault()?.LastBlock ?? 0;
    }

    [LoggerMessage(1, LogLevel.Information, "Old states are kept for longer, because L1 gives no proofs: {Cause}")]
    private partial void LogUnread(string cause);
}
