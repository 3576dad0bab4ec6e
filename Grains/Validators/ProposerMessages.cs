using Cloud.Grains.Duties;
using Cloud.Grains.Feed;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Validators;

/// <summary>How a proposer's messages get to the others: to all silos without waiting, and to the grain that must have them.</summary>
internal sealed partial class ProposerMessages(SiloContext silo, FeedSender streams, ulong slot)
{
    internal async Task Send(Flashblock flashblock, CancellationToken cancellationToken)
    {
        if (silo.Options.IsAlone)
        {
            // The journal has it, and there is no other replica.
            return;
        }

        try
        {
            // A second place has it before anybody sees it.
            await silo.Grains.Chunk(slot, flashblock.Payload.Chunk).Add(flashblock).Within(silo.Options.FlashblockReplication, silo.Time, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // Its validator moves to another silo. What is signed goes out all the same: this silo builds on it.
        }
        catch (Exception exception)
        {
            LogNotReplicated(silo.Logger, exception, slot, flashblock.Payload.Chunk, flashblock.Payload.Index);
        }

        if (silo.Replica.Batches is { } batches && ListedFlashblock.Of(flashblock, batches.PlaceOf) is { } listed)
        {
            streams.Publish(FeedStreams.ListedFlashblocks, listed.Encode());
        }
        else
        {
            streams.Publish(FeedStreams.Flashblocks, flashblock.Encode());
        }
    }

    internal Task Send(ChunkProposal proposal, CancellationToken cancellationToken)
    {
        ChunkProposal full = ForGrain(proposal);
        streams.Publish(FeedStreams.Chunks, (silo.Options.InlineBodies ? full : proposal.WithoutBodies()).Encode());
        return Deliver(() => silo.Grains.Chunk(slot, proposal.Header.Index).Propose(full), cancellationToken);
    }

    internal Task Send(CheckpointProposal proposal, CancellationToken cancellationToken)
    {
        CheckpointProposal full = proposal.LastChunk is { } last ? With(proposal, ForGrain(last)) : proposal;
        streams.Publish(FeedStreams.Checkpoints, (full.LastChunk is { } light && !silo.Options.InlineBodies ? With(proposal, light.WithoutBodies()) : full).Encode());
        return Deliver(() => silo.Grains.Slot(slot).Propose(full), cancellationToken);
    }

    private static CheckpointProposal With(CheckpointProposal proposal, ChunkProposal last) => new(proposal.Context, proposal.Header, proposal.Signature, last);

    /// <summary>A grain keeps a chunk's transactions for other replicas. Where there is none, the journal is their one place.</summary>
    private ChunkProposal ForGrain(ChunkProposal proposal) => silo.Options.IsAlone ? proposal.WithoutBodies() : silo.Replica.View.Complete(proposal);

    /// <summary>Sends until it is taken, or nobody would take it any more.</summary>
    private async Task Deliver(Func<Task<MessageReply>> send, CancellationToken cancellationToken)
    {
        DateTimeOffset deadline = silo.Consensus.ReceiveDeadline(slot);
        RetryPolicy policy = new(deadline, DeadlineCheck.AfterEachFailure) { RetriesExceptions = true };
        await silo.Duties.RetryAsync(DutyKind.Broadcast, slot, policy, TryAsync, cancellationToken);

        async Task<bool> TryAsync(int attempt)
        {
            cancellationToken.ThrowIfCancellationRequested();
            MessageReply reply = await send().Within(silo.Options.CallTimeout, silo.Time, cancellationToken);
            if (reply.IsHere)
            {
                return true;
            }

            LogNotTaken(silo.Logger, slot, reply.Outcome, reply.Reason);
            return reply.Outcome
                is not (MessageOutcome.CommitteeUnknown or MessageOutcome.Rejected or MessageOutcome.NoSuchPosition);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Slot {Slot}: a message was not taken: {Outcome} {Reason}")]
    private static partial void LogNotTaken(ILogger logger, ulong slot, MessageOutcome outcome, string reason);

    [LoggerMessage(3, LogLevel.Information, "Slot {Slot}: flashblock {Index} of chunk {Chunk} has no second place yet")]
    private static partial void LogNotReplicated(ILogger logger, Exception exception, ulong slot, uint chunk, uint index);
}
