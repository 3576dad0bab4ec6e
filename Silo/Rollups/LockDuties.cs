using System.Diagnostics.Metrics;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Inputs;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>Repairs wrong checkpoints, posts or calls for missing ones, and slashes for withholding.</summary>
/// <remarks>A member posts its backlog by <see cref="BacklogDuty"/>.</remarks>
internal sealed partial class LockDuties(
    Func<WatcherView, bool> postsMissing,
    CheckpointRepairer repairer,
    WithholdingSender? withholding,
    ReplicaLocks locks,
    CallRule? calls,
    AlarmRegistry alarms,
    IMeterFactory meters,
    ILogger<LockDuties> logger)
{
    internal const string MeterName = "PreconfCloud.LockDuties";

    /// <summary>It has a lifetime because another process may take these duties over.</summary>
    private static readonly AlarmKind CalledCheckpointMissing = new(
        "called-checkpoint-missing",
        AlarmSeverity.Degraded,
        "Run cloud publish with the --url of a gateway that has the checkpoint, or start a silo that has it. "
        + "Otherwise the chain resumes in the slot that the cause names.")
    {
        Lifetime = TimeSpan.FromMinutes(5),
    };

    private readonly Counter<long> _steps = CreateCounter(meters.Create(MeterName));

    internal static Counter<long> CreateCounter(Meter meter) => meter
        .CreateCounter<long>("preconf.locked.late", "{attempt}", "Locked checkpoints that were not posted in time, by what was done: posted, called, punished, useless or delayed");

    /// <summary>Does what is due next.</summary>
    /// <param name="view">L1 as it was seen last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    internal async Task StepAsync(WatcherView view, CancellationToken cancellationToken)
    {
        string? cause = await FindUnansweredCallAsync(view, cancellationToken).ConfigureAwait(false);
        alarms.Update(CalledCheckpointMissing, cause);
        Task<LateStep?> step = await locks.FindDamagedAsync(view.State).ConfigureAwait(false) is { } damage
            ? repairer.TickAsync(view, damage, cancellationToken)
            : postsMissing(view) ? repairer.PostMissingAsync(view, cancellationToken)
            : Task.FromResult<LateStep?>(null);
        switch (await step.ConfigureAwait(false))
        {
            case LateStep.Posted posted:
                LogPosted(posted.Slot, posted.Deed, posted.Transaction);
                Count(nameof(posted));

                // The view still lacks the checkpoint, and would show a reason to call for it.
                return;
            case LateStep.Delayed delayed:
                LogDelayed(delayed.Slot, delayed.Reason.TrimEnd('.'), delayed.Wait);
                Count(nameof(delayed));
                break;
            default:
                break;
        }

        switch (withholding is null ? null : await withholding.TickAsync(view, locks, cancellationToken).ConfigureAwait(false))
        {
            case WithholdingStep.Called called:
                LogCalled(called.Slot, called.Transaction);
                Count(nameof(called));
                break;
            case WithholdingStep.Punished punished:
                LogPunished(punished.Proposer, EtherAmount.Text(punished.Amount), punished.Slot, punished.Transaction);
                Count(nameof(punished));
                break;
            case WithholdingStep.Useless useless:
                LogUseless(useless.Proposer, useless.Slot, useless.Reason);
                Count(nameof(useless));
                break;
            case WithholdingStep.Delayed delayed:
                LogDelayed(delayed.Slot, delayed.Reason.TrimEnd('.'), delayed.Wait);
                Count(nameof(delayed));
                break;
            default:
                break;
        }
    }

    private async Task<string?> FindUnansweredCallAsync(WatcherView view, CancellationToken cancellationToken) =>
        calls?.FindOpen(view) is { } call
        && !await locks.HasAsync(call.PayloadHash, cancellationToken).ConfigureAwait(false)
            ? $"L1 reserves the next place for the locked checkpoint of slot {call.Slot}, which this node does not "
                + $"have. Publishing another one would cost stake, so none is sent before slot {calls.EndOf(call)}."
            : null;

    private void Count(string outcome) => _steps.Add(1, new KeyValuePair<string, object?>("outcome", outcome));

    [LoggerMessage(1, LogLevel.Warning, "The locked checkpoint of slot {Slot} {Deed}, in L1 transaction {Transaction}")]
    private partial void LogPosted(ulong slot, string deed, Hash256 transaction);

    [LoggerMessage(2, LogLevel.Warning, "The locked checkpoint of slot {Slot} is not on L1 yet: {Reason}. Next attempt in {Wait}")]
    private partial void LogDelayed(ulong slot, string reason, TimeSpan wait);

    [LoggerMessage(3, LogLevel.Warning, "The locked checkpoint of slot {Slot} is missing on L1, and was called for in L1 transaction {Transaction}")]
    private partial void LogCalled(ulong slot, Hash256 transaction);

    [LoggerMessage(4, LogLevel.Warning, "{Proposer} lost {Amount} of its stake: it did not post the locked checkpoint of slot {Slot}. L1 transaction {Transaction}")]
    private partial void LogPunished(Address proposer, string amount, ulong slot, Hash256 transaction);

    [LoggerMessage(5, LogLevel.Information, "{Proposer} pays nothing for the locked checkpoint of slot {Slot}: {Reason}")]
    private partial void LogUseless(Address proposer, ulong slot, string reason);
}
