using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Cluster;

/// <summary>Sends what this silo's validators propose to the other silos, in the shortest form they can use.</summary>
internal sealed partial class ProposalRelay(
    IFeedSender streams,
    Peers peers,
    PipelineOptions options,
    LocalReplica replica,
    IChunkTallies chunkTallies,
    DutyRunner duties,
    TimeProvider time,
    ILogger logger)
{
    internal async Task SendAsync(Flashblock flashblock, CancellationToken cancellationToken)
    {
        FlashblockPayload payload = flashblock.Payload;
        try
        {
            // A second place has it before anybody sees it.
            await chunkTallies.Add(payload.Slot, payload.Chunk, flashblock)
                .Within(options.FlashblockReplication, time, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // Its validator moves to another silo. What is signed goes out all the same: this silo builds on it.
        }
        catch (Exception exception)
        {
            LogNotReplicated(logger, exception, payload.Slot, payload.Chunk, payload.Index);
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

    internal void Send(ChunkProposal proposal) =>
        streams.Publish(FeedTopic.Chunks, (options.InlineBodies ? proposal : proposal.WithoutBodies()).Encode());

    internal void Send(CheckpointProposal proposal)
    {
        CheckpointProposal sent = proposal.LastChunk is { } last && !options.InlineBodies
            ? new(proposal.Context, proposal.Header, proposal.Signature, last.WithoutBodies())
            : proposal;
        streams.Publish(FeedTopic.Checkpoints, sent.Encode());
    }

    /// <summary>
    /// Silos with members were asked to sign, and have fetched the batch. If it is still not built, its signers may
    /// have moved away from it.
    /// </summary>
    internal void Send(BatchCertificate certificate, Batch batch, bool isRepeated)
    {
        byte[]? encoded = null;
        byte[]? body = null;
        foreach ((string name, IPeer feed) in peers.All)
        {
            encoded ??= certificate.Encode();
            feed.Send(
                FeedTopic.Batches, 0,
                peers.IsHost(name) && !isRepeated ? [encoded] : [encoded, body ??= batch.Encode()]).Forget(duties);
        }
    }

    [LoggerMessage(3, LogLevel.Information, "Slot {Slot}: flashblock {Index} of chunk {Chunk} has no second place yet")]
    private static partial void LogNotReplicated(
        ILogger logger, Exception exception, ulong slot, uint chunk, uint index);
}
