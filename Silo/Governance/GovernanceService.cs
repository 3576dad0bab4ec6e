using System.Diagnostics.Metrics;
using Cloud.Replica.Node;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.Governance;
using Cloud.Storage;
using Microsoft.Extensions.Hosting;

namespace Cloud.Silo.Governance;

/// <summary>Reads the rollup's governance from L1 on a slow poll, for the L2's rules, alarms and the API.</summary>
internal sealed class GovernanceService(
    GovernanceWatch watch, ReplicaNode replica, AlarmRegistry alarms, IMeterFactory meters, TimeProvider time)
    : BackgroundService
{
    private ulong Now => (ulong)time.GetUtcNow().ToUnixTimeSeconds();

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        meters.Create("PreconfCloud.Governance").CreateObservableGauge(
            "preconf.fork.unknown.remaining", Remaining, "s", "Time until a fork that this release does not know");
        TimeSpan block = replica.Genesis.Timing.L1Slot;

        // A fork has at least six slots of notice.
        TimeSpan poll =
            new(Math.Min(block.Ticks * GovernanceWatch.PollInL1Blocks, replica.Genesis.Timing.Slot.Ticks * 2));
        DateTimeOffset due = watch.State is null ? default : time.GetUtcNow() + poll;
        while (!watch.IsImmutable && !stoppingToken.IsCancellationRequested)
        {
            string? failure = null;
            if (time.GetUtcNow() >= due || Now >= watch.Schedule.FixedUntil)
            {
                failure = await RefreshAsync(stoppingToken);
                due = failure is null ? time.GetUtcNow() + poll : default;
                replica.RetryWaitingChunks();
            }

            // A schedule that has run out although L1 answers belongs to a halted L1, which has alarms of its own.
            ulong now = failure is null ? Math.Min(Now, Math.Max(watch.Schedule.FixedUntil, 1) - 1) : Now;
            string? obstacle = watch.Schedule.FindObstacle(now);
            GovernanceAlarms.Update(alarms, watch.State, obstacle is null ? null : $"{obstacle} {failure}".TrimEnd());
            await Task.Delay(block, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Gives the cause of a failure, or null.</summary>
    private async Task<string?> RefreshAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await watch.RefreshAsync(cancellationToken))?.Message;
        }
        catch (StorageException exception)
        {
            return exception.Message;
        }
    }

    private IEnumerable<Measurement<double>> Remaining() =>
        watch.State?.UnknownForks.FirstOrDefault() is { } fork ? [new((double)fork.Time - Now)] : [];
}
