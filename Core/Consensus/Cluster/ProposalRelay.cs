using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Cluster;

/// <summary>Sends what this silo's validators propose to the other silos, in the shortest form they can use.</summary>
internal sealed class ProposalRelay(
    IFeedSender streams,
    Peers peers,
    GossipQueues queues,
    FlashblockCopies copies,
    RollupSettings rollup,
    ILocal<IReplicaReader> replica,
    DutyRunner duties)
{
    // Two slots' flashblocks can meet here. A wrong answer then only moves the time of a batch.
    private readonly FlashblockCadence _cadence = new(rollup.AttestationInterval);

    internal void Send(Flashblock flashblock)
    {
        if (replica.Node.Batches is { } batches && ListedFlashblock.Of(flashblock, batches.PlaceOf) is { } listed)
        {
            streams.Publish(FeedTopic.ListedFlashblocks, listed.Encode());
        }
        else
        {
            streams.Publish(FeedTopic.Flashblocks, flashblock.Encode());
            if (_cadence.EndsFrame(flashblock.Payload))
            {
                queues.FlushFlashblocks();
            }
        }

        // A copy has the bodies, which batches are there to keep off this uplink. A tally then serves its silo's own.
        if (replica.Node.Batches is null)
        {
            copies.Add(flashblock);
        }
    }

    internal void Send(ChunkProposal proposal) =>
        streams.Publish(FeedTopic.Chunks, proposal.WithoutBodies().Encode());

    internal void Send(ImmutableArray<Skip> skips) =>
        streams.Publish(FeedTopic.Skips, [.. skips.Select(static skip => skip.Encode())]);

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
}
