using Cloud.Duties.Alarms;
using Cloud.Replica.Node;
using Cloud.Settlement.Rollups;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Keeps a node unready until its answers are current and, after a restore, its chain has a block.</summary>
internal sealed class SyncWatch : IHealthCheck
{
    /// <summary>The name of the health check.</summary>
    internal const string Name = "sync";

    private const string NoSilo = "no silo of the cluster is running, and a gateway follows L1 only with one";

    private const string Unconfirmed =
        "the node has started without L1, and has neither caught up with L1 nor seen a new block since";

    // The alarm comes after 20 blocks of L1, which on a development chain is less than a busy machine may need.
    private static readonly TimeSpan LongestStuck = TimeSpan.FromMinutes(5);

    private readonly ReplicaNode _replica;
    private readonly RollupL1 _l1;
    private readonly AlarmRegistry _alarms;
    private readonly Func<string?> _repair;
    private readonly RestorePause _pause;
    private readonly Func<bool> _restsElsewhere;
    private readonly SyncRules _rules;
    private readonly long _startedAt;
    private volatile bool _hasBuilt;
    private volatile bool _isConfirmed;

    /// <param name="replica">The replica.</param>
    /// <param name="l1">L1.</param>
    /// <param name="alarms">The node's alarms.</param>
    /// <param name="repair">Gives the cause of the repair that runs; null for none.</param>
    /// <param name="pause">The pause of its validators.</param>
    /// <param name="restsElsewhere">Whether other processes, which were not restored, may let the chain idle.</param>
    /// <param name="now">The time of the start.</param>
    internal SyncWatch(
        ReplicaNode replica,
        RollupL1 l1,
        AlarmRegistry alarms,
        Func<string?> repair,
        RestorePause pause,
        Func<bool> restsElsewhere,
        DateTimeOffset now)
    {
        (_replica, _l1, _alarms, _repair, _pause) = (replica, l1, alarms, repair, pause);
        (_restsElsewhere, _rules) = (restsElsewhere, new SyncRules(alarms));
        (_startedAt, _isConfirmed) = (now.ToUnixTimeSeconds(), !l1.StartedWithoutL1);
        l1.Failed += failure => _rules.RecordFailure(failure.Message);
    }

    internal static AlarmKind RestoreIncomplete { get; } = new(
        "restore-incomplete",
        AlarmSeverity.NotReady,
        "Wait: restored validators sit out the slots that they may have signed. If no block follows, the alarm "
        + "chain-stalled is raised.");

    /// <summary>Whether the process is a gateway whose cluster has no silo yet.</summary>
    internal required Func<bool> WaitsForSilo { get; init; }

    private bool IsSynced => _replica.Synced.IsCompleted;

    private bool HasBuilt => _hasBuilt || (_hasBuilt = _pause.IsOver(_replica.View)) || _restsElsewhere();

    /// <summary>Whether L1 or a new block shows that the chain has not gone on without the stored state.</summary>
    private bool IsConfirmed => _isConfirmed
        || (long?)_replica.View.FindHeader(_replica.View.Tips.Attested.Number)?.Timestamp >= _startedAt;

    /// <summary>Waits until a replica has caught up with L1 after its start.</summary>
    /// <exception cref="RollupStartException">It has stopped, or makes no progress.</exception>
    internal static async Task WaitAsync(
        ReplicaNode replica, AlarmRegistry alarms, TimeProvider time, CancellationToken cancellationToken)
    {
        while (!replica.Synced.IsCompleted)
        {
            if (replica.Completion.IsCompleted)
            {
                Exception? cause = replica.Completion.Exception?.GetBaseException();
                throw new RollupStartException(
                    $"The node has stopped while it caught up with L1. {cause?.Message}", "Start it again.", cause);
            }

            if (alarms.Active.FirstOrDefault(static alarm => alarm.Kind == SyncRules.Stuck) is { } stuck
                && time.GetUtcNow() - stuck.Since > LongestStuck)
            {
                throw new RollupStartException(stuck.Cause, stuck.Remedy);
            }

            Task poll = Task.Delay(replica.Genesis.Timing.L1Slot, time, cancellationToken);
            await Task.WhenAny(replica.Synced, replica.Completion, poll).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        WaitsForSilo() ? HealthCheckResult.Unhealthy(NoSilo)
        : !IsSynced ? HealthCheckResult.Unhealthy("the node is catching up with L1")
        : !HasBuilt ? HealthCheckResult.Unhealthy("the node has built no block since its restore")
        : !IsConfirmed ? HealthCheckResult.Unhealthy(Unconfirmed)
        : HealthCheckResult.Healthy());

    /// <summary>Whether a block is due in a slot; null if that is not for the start to say.</summary>
    internal bool? IsBlockDue(ulong slot) => !IsSynced ? false : HasBuilt ? null : slot >= _pause.EndSlot;

    /// <summary>Raises and clears the alarms. Call it once per L1 slot.</summary>
    internal async Task PollAsync(CancellationToken cancellationToken)
    {
        if (_replica.Completion.IsCompleted || WaitsForSilo())
        {
            // The host reports why the replica has stopped, and the health check names the missing silo.
            return;
        }

        // L1's head first, so that a block which arrives in between is no lag.
        bool hasRead = _l1.HasReadL1;
        ulong? head = _l1.View?.Head.Number;
        (ulong followed, bool lacks) =
            await _replica.FindL1ProgressAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        _isConfirmed = IsConfirmed || (hasRead && !lacks && followed + SyncRules.UsualLag >= head);
        _rules.Observe(
            new SyncObservation(head, _l1.HistoryLeft, followed, lacks, _replica.View.Latest.Number),
            IsSynced,
            _repair());
        _alarms.Update(
            RestoreIncomplete,
            IsSynced && !HasBuilt
                ? Invariant($"The node has built no block since its restore. One is due by slot {_pause.EndSlot}.")
                : null);
    }

    /// <summary>Ends the alarm of a slow start at once, so that readiness does not wait for the next poll.</summary>
    internal void ClearIfSynced()
    {
        if (IsSynced)
        {
            _alarms.Clear(SyncRules.Rebuilding);
        }
    }
}
