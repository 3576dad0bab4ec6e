using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>
/// How a proposer's messages get to the others: to all silos without waiting, and to the grain that must have them.
/// </summary>
internal sealed partial class ProposerMessages(
    ulong slot,
    IGossip gossip,
    IHandover handover,
    FeedReceiver receiver,
    AgreementPulse pulse,
    RollupSettings rollup,
    PipelineOptions options,
    IChunkTallies chunkTallies,
    DutyScope scope)
{
    /// <summary>An own chunk is durable, so this silo's validators can attest it.</summary>
    internal void OnStored(ChunkProposal proposal) => receiver.Attest(proposal);

    /// <summary>The slot gets no more chunks, so the agreement can close it.</summary>
    internal void OnBuilt() => pulse.OnBuilt(slot);

    internal void Send(Flashblock flashblock) => gossip.Announce(flashblock);

    internal Task Send(ChunkProposal proposal, CancellationToken cancellationToken)
    {
        ChunkProposal kept = handover.ForTally(proposal);
        gossip.Announce(kept);
        return Deliver(
            attempt => chunkTallies.Propose(slot, proposal.Header.Index, Shorten(kept, attempt)), cancellationToken);
    }

    /// <summary>
    /// The tally's silo has the bodies from their batches. If it lacks them twice, it gets them here.
    /// </summary>
    private ChunkProposal Shorten(ChunkProposal chunk, int attempt) =>
        rollup.Batches is not null && attempt <= 2 && handover.FromBatches(chunk.WithoutBodies()) is not null
            ? chunk.WithoutBodies()
            : chunk;

    /// <summary>Sends until it is taken, or nobody would take it any more.</summary>
    private async Task Deliver(Func<int, Task<Delivery>> send, CancellationToken cancellationToken)
    {
        DateTimeOffset deadline = rollup.Timetable.Consensus.ReceiveDeadline(slot);
        RetryPolicy policy = new(deadline, DeadlineCheck.AfterEachFailure) { RetriesExceptions = true };
        await scope.Runner.RetryAsync(DutyKind.Broadcast, slot, policy, TryAsync, cancellationToken);

        async Task<bool> TryAsync(int attempt)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Delivery reply = await send(attempt).Within(options.CallTimeout, scope.Time, cancellationToken);
            if (reply.IsHere)
            {
                return true;
            }

            LogNotTaken(scope.Logger, slot, reply.Outcome, reply.Reason);
            return !reply.MayRetry;
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Slot {Slot}: a message was rejected: {Outcome} {Reason}")]
    private static partial void LogNotTaken(ILogger logger, ulong slot, string outcome, string reason);
}
