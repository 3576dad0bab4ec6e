using System.Diagnostics.Metrics;
using Cloud.Deployment.Governance;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Replica.Node;
using Cloud.Storage;

namespace Cloud.Silo.Governance;

/// <summary>Reads the rollup's governance from L1 on a slow poll, for the L2's rules, alarms and the API.</summary>
internal sealed class GovernanceService(
    GovernanceWatch watch, ReplicaNode replica, AlarmRegistry alarms, IMeterFactory meters, TimeProvider time)
    : IDutyService
{
    private DateTimeOffset _due;

    // A fork has at least six slots of notice.
    private TimeSpan Poll => new(Math.Min(
        replica.Genesis.Timing.L1Slot.Ticks * GovernanceWatch.PollInL1Blocks, replica.Genesis.Timing.Slot.Ticks * 2));

    private ulong Now => (ulong)time.GetUtcNow().ToUnixTimeSeconds();

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops()
    {
        meters.Create("PreconfCloud.Governance").CreateObservableGauge(
            "preconf.fork.unknown.remaining", Remaining, "s", "Time until a fork that this release does not know");
        _due = watch.State is null ? default : time.GetUtcNow() + Poll;
        return [DutyLoop.Every("read-governance", replica.Genesis.Timing.L1Slot, time, StepAsync)];
    }

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        if (watch.IsImmutable)
        {
            return;
        }

        string? failure = null;
        if (time.GetUtcNow() >= _due || Now >= watch.Schedule.FixedUntil)
        {
            failure = await RefreshAsync(cancellationToken);
            _due = failure is null ? time.GetUtcNow() + Poll : default;
            replica.RetryWaitingChunks();
        }

        // A schedule that has run out although L1 answers belongs to a halted L1, which has alarms of its own.
        ulong now = failure is null ? Math.Min(Now, Math.Max(watch.Schedule.FixedUntil, 1) - 1) : Now;
        string? obstacle = watch.Schedule.FindObstacle(now);
        GovernanceAlarms.Update(alarms, watch.State, obstacle is null ? null : $"{obstacle} {failure}".TrimEnd());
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
            return $"The schedule cannot be stored: {PublicCause.Of(exception)}.";
        }
    }

    private IEnumerable<Measurement<double>> Remaining() =>
        watch.State?.UnknownForks.FirstOrDefault() is { } fork ? [new((double)fork.Time - Now)] : [];
}
