using System.Diagnostics.Metrics;
using Cloud.Duties;
using Cloud.L1.Work;
using Cloud.Network.Node;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Adapters;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>Runs the <see cref="BacklogPoster"/> in the process that publishes, and reports what it does.</summary>
/// <remarks>It has a loop of its own, because the keeper's duties wait for their receipts.</remarks>
internal sealed partial class BacklogDuty(
    BacklogPoster poster,
    PollTimes polls,
    RollupL1 l1,
    IMeterFactory meters,
    ILogger<BacklogDuty> logger) : IDutyService
{
    private readonly Meter _meter = meters.Create(LockDuties.MeterName);

    /// <summary>Asks the validators' grains, and the members of other installations over the links.</summary>
    internal static BatchVoter VoterOf(GrainBatchSigners own, PeerNetwork? peers) => peers is not null
        ? peers.BatchVotes.VoteAsync
        : (member, batch) =>
            own.SignAsync(member, batch.Checkpoints[0].Header.Hash, batch.Last.Header.Hash, batch.Blobs.Hash);

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops()
    {
        Instruments counts = new(
            LockDuties.CreateCounter(_meter),
            _meter.CreateCounter<long>(
                "preconf.locked.batches", "{batch}", "Batches of locked checkpoints, by outcome: posted or failed"),
            _meter.CreateCounter<long>("preconf.locked.batched", "{checkpoint}", "Checkpoints in posted batches"),
            _meter.CreateCounter<long>("preconf.locked.batch.blobs", "{blob}", "Blobs of posted batches"));
        return [L1Loops.AfterEachPoll("post-backlog", l1, StepAsync) with { Pause = polls.NextAsync }];

        async Task StepAsync(WatcherView view, CancellationToken token)
        {
            if (poster.IsPublisher())
            {
                foreach (BacklogStep step in await poster.StepAsync(view, token).ConfigureAwait(false))
                {
                    Report(step, counts);
                }
            }
        }
    }

    private static KeyValuePair<string, object?> Outcome(string outcome) => new("outcome", outcome);

    private void Report(BacklogStep step, Instruments counts)
    {
        switch (step)
        {
            case BacklogStep.Queued queued:
                LogQueued(queued.Checkpoints, queued.FirstSlot, queued.LastSlot);
                break;
            case BacklogStep.Posted posted:
                LogPosted(posted.Checkpoints, posted.LastSlot);
                counts.Late.Add(posted.Checkpoints, Outcome(nameof(posted)));
                if (posted.Checkpoints > 1)
                {
                    counts.Batches.Add(1, Outcome(nameof(posted)));
                    counts.Batched.Add(posted.Checkpoints);
                    counts.Blobs.Add(posted.Blobs);
                }

                break;
            case BacklogStep.Unbatched failed:
                LogUnbatched(failed.FirstSlot, failed.LastSlot, failed.Reason);
                counts.Batches.Add(1, Outcome(nameof(failed)));
                break;
            case BacklogStep.Delayed delayed:
                LogDelayed(delayed.Slot, delayed.Reason.TrimEnd('.'), delayed.Wait);
                counts.Late.Add(1, Outcome(nameof(delayed)));
                break;
            default:
                throw new InvalidOperationException("A step of an unknown kind.");
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Queued {Count} locked checkpoints for L1, slots {First} to {Last}")]
    private partial void LogQueued(int count, ulong first, ulong last);

    [LoggerMessage(2, LogLevel.Information, "Posted {Count} locked checkpoints on L1, up to slot {Last}")]
    private partial void LogPosted(int count, ulong last);

    [LoggerMessage(3, LogLevel.Warning, "Posting slots {First} to {Last} one by one, which costs more: {Reason}")]
    private partial void LogUnbatched(ulong first, ulong last, string reason);

    [LoggerMessage(
        4, LogLevel.Warning, "The locked checkpoint of slot {Slot} is not on L1 yet: {Reason}. Next attempt in {Wait}")]
    private partial void LogDelayed(ulong slot, string reason, TimeSpan wait);

    private sealed record Instruments(
        Counter<long> Late, Counter<long> Batches, Counter<long> Batched, Counter<long> Blobs);
}
