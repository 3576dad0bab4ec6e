using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>
/// How a proposer's messages get to the others: to all silos without waiting, and to the grain that must have them.
/// </summary>
internal sealed partial class ProposerMessages(
    IFeedSender streams,
    ulong slot,
    RollupSettings rollup,
    PipelineOptions options,
    LocalReplica replica,
    IChunkTallies chunkTallies,
    ISlotTallies slotTallies,
    DutyRunner duties,
    TimeProvider time,
    ILogger logger)
{
    internal async Task Send(Flashblock flashblock, CancellationToken cancellationToken)
    {
        if (options.IsAlone)
        {
            // The journal has it, and there is no other replica.
            return;
        }

        try
        {
            // A second place has it before anybody sees it.
            await chunkTallies.Add(slot, flashblock.Payload.Chunk, flashblock)
                .Within(options.FlashblockReplication, time, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // Its validator moves to another silo. What is signed goes out all the same: this silo builds on it.
        }
        catch (Exception exception)
        {
            LogNotReplicated(logger, exception, slot, flashblock.Payload.Chunk, flashblock.Payload.Index);
        }

        if (replica.Node.Batches is { } batches && ListedFlashblock.Of(flashblock, batches.PlaceOf) is { } listed)
        {
            streams.Publish(FeedTopic.ListedFlashblocks, listed.Encode());
        }
        else
        {
            streams.Publish(FeedTopic.Flashblocks, flashblock.Encode());
        }
    }

    internal Task Send(ChunkProposal proposal, CancellationToken cancellationToken)
    {
        ChunkProposal full = ForGrain(proposal);
        streams.Publish(FeedTopic.Chunks, (options.InlineBodies ? full : proposal.WithoutBodies()).Encode());
        return Deliver(() => chunkTallies.Propose(slot, proposal.Header.Index, full), cancellationToken);
    }

    internal Task Send(CheckpointProposal proposal, CancellationToken cancellationToken)
    {
        CheckpointProposal full = proposal.LastChunk is { } last ? With(proposal, ForGrain(last)) : proposal;
        streams.Publish(
            FeedTopic.Checkpoints,
            (full.LastChunk is { } light && !options.InlineBodies ? With(proposal, light.WithoutBodies()) : full)
                .Encode());
        return Deliver(() => slotTallies.Propose(slot, full), cancellationToken);
    }

    private static CheckpointProposal With(CheckpointProposal proposal, ChunkProposal last) =>
        new(proposal.Context, proposal.Header, proposal.Signature, last);

    /// <summary>
    /// A grain keeps a chunk's transactions for other replicas. Where there is none, the journal is their one place.
    /// </summary>
    private ChunkProposal ForGrain(ChunkProposal proposal) =>
        options.IsAlone ? proposal.WithoutBodies() : replica.Node.View.Complete(proposal);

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

    [LoggerMessage(3, LogLevel.Information, "Slot {Slot}: flashblock {Index} of chunk {Chunk} has no second place yet")]
    private static partial void LogNotReplicated(
        ILogger logger, Exception exception, ulong slot, uint chunk, uint index);
}
