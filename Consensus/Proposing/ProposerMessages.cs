using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>
/// How a proposer's messages get to the others: to all silos without waiting, and to the grain that must have them.
/// </summary>
internal sealed partial class ProposerMessages(
    ITransport transport,
    ulong slot,
    RollupSettings rollup,
    PipelineOptions options,
    IChunkTallies chunkTallies,
    ISlotTallies slotTallies,
    DutyRunner duties,
    TimeProvider time,
    ILogger logger)
{
    internal Task Send(ChunkProposal proposal, CancellationToken cancellationToken)
    {
        ChunkProposal kept = transport.ForTally(proposal);
        transport.Announce(kept);
        return Deliver(() => chunkTallies.Propose(slot, proposal.Header.Index, kept), cancellationToken);
    }

    internal Task Send(CheckpointProposal proposal, CancellationToken cancellationToken)
    {
        CheckpointProposal kept = proposal.LastChunk is { } last
            ? new(proposal.Context, proposal.Header, proposal.Signature, transport.ForTally(last))
            : proposal;
        transport.Announce(kept);
        return Deliver(() => slotTallies.Propose(slot, kept), cancellationToken);
    }

    /// <summary>Sends until it is taken, or nobody would take it any more.</summary>
    private async Task Deliver(Func<Task<Delivery>> send, CancellationToken cancellationToken)
    {
        DateTimeOffset deadline = rollup.Timetable.Consensus.ReceiveDeadline(slot);
        RetryPolicy policy = new(deadline, DeadlineCheck.AfterEachFailure) { RetriesExceptions = true };
        await duties.RetryAsync(DutyKind.Broadcast, slot, policy, TryAsync, cancellationToken);

        async Task<bool> TryAsync(int attempt)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Delivery reply = await send().Within(options.CallTimeout, time, cancellationToken);
            if (reply.IsHere)
            {
                return true;
            }

            LogNotTaken(logger, slot, reply.Outcome, reply.Reason);
            return !reply.MayRetry;
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Slot {Slot}: a message was not taken: {Outcome} {Reason}")]
    private static partial void LogNotTaken(ILogger logger, ulong slot, string outcome, string reason);
}
