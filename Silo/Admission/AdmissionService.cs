using System.Diagnostics.Metrics;
using Cloud.Duties;
using Cloud.L1.Work;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.Following;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Admission;

/// <summary>Gives the mempool the limit that <see cref="AdmissionPace"/> finds.</summary>
/// <param name="replica">The process's replica.</param>
/// <param name="proofs">Stays empty in a process that does not publish.</param>
/// <param name="followed">How far the process's prover is; null without one.</param>
/// <param name="verified">The block that the second provers have reached; null if they do not report.</param>
/// <param name="meters">For the metric.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class AdmissionService(
    ReplicaNode replica,
    ProofQueue proofs,
    Func<FollowerProgress?> followed,
    Func<ulong?> verified,
    IMeterFactory meters,
    TimeProvider time,
    ILogger<AdmissionService> logger) : IDutyService
{
    private double _share = 1;

    public IEnumerable<DutyLoop> Loops()
    {
        meters.Create("PreconfCloud.Admission").CreateObservableGauge(
            "preconf.admission.share",
            () => Volatile.Read(ref _share),
            description: "Share of the chain's capacity that is admitted; below 1 while settlement is behind");
        TimeSpan slot = replica.Genesis.Timing.Slot;
        AdmissionPace pace = new(slot, replica.Genesis.Backlog?.MaxSlots ?? 0);
        PollTimes steps = new(slot / AdmissionPace.StepsPerSlot, time);
        return [new(new DutyKind("admit"), _ => StepAsync(pace), steps.NextAsync) { WaitsFirst = true }];
    }

    private Task StepAsync(AdmissionPace pace)
    {
        (SettlementLag lag, double load) = (Measure(), replica.Pool.Load);
        double share = pace.Step(lag, load);
        if (share < 1)
        {
            LogLimit(logger, _share == 1 ? LogLevel.Information : LogLevel.Debug, share, load, lag);
        }

        Volatile.Write(ref _share, share);
        replica.Pool.LimitAdmission(share);
        return Task.CompletedTask;
    }

    private SettlementLag Measure()
    {
        ReplicaView view = replica.View;
        FollowerProgress? prover = followed();
        ulong posted = view.Tips.Checkpointed.Number;
        return new SettlementLag
        {
            Proofs = proofs.At(time.GetUtcNow()),
            Unposted = view.Locks.Length,
            UnpostedBlobs = view.Locks.Sum(static held => held.Data?.Blobs.VersionedHashes.Length ?? 1),
            Posted = view.Checkpoints,
            Followed = prover?.Number,
            UnfollowedBlocks = posted - Math.Min(posted, prover?.Block ?? posted),
            Locked = view.Tips.Locked.Number,
            Verified = verified(),
        };
    }

    [LoggerMessage(EventId = 1, Message = "Admitting {Share:P0} of capacity, at a load of {Load:P0}: {Lag}")]
    private static partial void LogLimit(ILogger logger, LogLevel level, double share, double load, SettlementLag lag);
}
