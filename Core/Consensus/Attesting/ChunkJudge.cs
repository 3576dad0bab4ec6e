using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Protocol.Attesting;
using Cloud.Replica.Node;
using Cloud.Replica.Verdicts;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Attesting;

/// <summary>Gets the replica's verdicts on a chunk, and raises an alarm where one shows a fault.</summary>
internal sealed partial class ChunkJudge(
    AgreementPulse pulse, ILocal<IVotingReplica> replica, AlarmRegistry alarms, DutyScope scope)
{
    private static readonly AlarmKind Mismatch = new(
        "execution-mismatch",
        AlarmSeverity.Degraded,
        "The chunk gets no attestation here. Check this machine's memory and disk, and that all silos run one release.")
    {
        Lifetime = TimeSpan.FromHours(1),
    };

    private static readonly AlarmKind Overcharged = new(
        "fee-target-too-high",
        AlarmSeverity.Degraded,
        "The chunk gets no vote here. Compare the L1 prices of this node with those of the slot's proposer.")
    {
        Lifetime = TimeSpan.FromHours(1),
    };

    private static readonly AlarmKind OutOfOrder = new(
        "order-violated",
        AlarmSeverity.Degraded,
        "The chunk gets no attestation here. Check the slot's proposer, and that all silos run one release.")
    {
        Lifetime = TimeSpan.FromHours(1),
    };

    /// <summary>Tells the agreement of a verdict, and the operator of one that costs the attestation.</summary>
    internal void Report(ulong slot, uint index, ChunkCheck check)
    {
        pulse.Wake();
        if (check.Verdict == ChunkVerdict.Valid)
        {
            return;
        }

        LogNotAttested(scope.Logger, slot, index, check.Verdict.ToString(), check.Detail);
        if (VerdictTable.BlameOf(check.Verdict) == Blame.Proposer)
        {
            alarms.Raise(Mismatch, $"Re-execution disagrees with chunk {index} of slot {slot}: {check.Detail}.");
        }
        else if (check.Verdict == ChunkVerdict.Overcharged)
        {
            alarms.Raise(Overcharged, $"Chunk {index} of slot {slot} is refused: {check.Detail}.");
        }
    }

    internal async Task<OrderVerdict> CheckOrder(ulong slot, Hash256 block)
    {
        OrderVerdict verdict = await replica.Node.CheckOrderAsync(slot, block);
        if (verdict is OrderVerdict.Omits omits)
        {
            alarms.Raise(
                OutOfOrder,
                $"Chunk {omits.Chunk} of slot {slot}, or of a slot that it adopts, leaves out the ordered "
                + $"transaction {omits.Transaction}.");
        }

        return verdict;
    }

    internal async Task<ChunkCheck> WaitForVerdict(Hash256 chunkHash, DateTimeOffset deadline)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(scope.Stopped);
        TimeSpan left = deadline - scope.Now;
        using ITimer timer = scope.Time.CreateTimer(
            static state => ((CancellationTokenSource)state!).Cancel(), limit,
            left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        try
        {
            return await replica.Node.WaitForVerdictAsync(chunkHash, limit.Token);
        }
        catch (OperationCanceledException) when (!scope.Stopped.IsCancellationRequested)
        {
            return new ChunkCheck(ChunkVerdict.TimedOut, default);
        }
    }

    [LoggerMessage(3, LogLevel.Information, "Chunk {Index} of slot {Slot} is not attested: {Verdict} {Detail}")]
    private static partial void LogNotAttested(ILogger logger, ulong slot, uint index, string verdict, string? detail);
}
