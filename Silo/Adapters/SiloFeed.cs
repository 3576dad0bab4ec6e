using System.Collections.Immutable;
using Cloud.Consensus.Cluster;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Ethereum.Primitives;
using Cloud.Grains.Chunks;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Network.Links;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Adapters;

/// <summary>Passes the direct calls of grains and peers to the silo's receiver.</summary>
internal sealed class SiloFeed(FeedReceiver receiver, IMembership silos, LocalReplica replica, PeerRouter? peers)
    : ISiloFeed
{
    public Task Take(string feed, FeedItem item) => feed switch
    {
        FeedStreams.Transactions => receiver.TakeTransactions(item.Messages),
        FeedStreams.Flashblocks => receiver.TakeFlashblocks(item.Messages),
        FeedStreams.ListedFlashblocks when receiver.HasBatches => receiver.TakeListed(item.Messages),
        FeedStreams.Batches when receiver.HasBatches => receiver.TakeBatch(item.Messages),
        FeedStreams.Peers when peers is not null => peers.ReceiveFromSilosAsync(item.Messages),
        FeedStreams.Skips => receiver.TakeSkips(item.Messages),
        FeedStreams.Standby => NoteStandby(item),
        _ => Task.CompletedTask,
    };

    public Task Take(ImmutableArray<VotingMessage> news)
    {
        receiver.Take(news);
        return Task.CompletedTask;
    }

    public Task Announce(ChunkNotice notice)
    {
        receiver.Announce(GrainCalls.ToAnnouncement(notice));
        return Task.CompletedTask;
    }

    public Task Certified(ChunkCertificate certificate)
    {
        receiver.Certified(certificate);
        return Task.CompletedTask;
    }

    public Task Certified(FlashblockCertificate certificate)
    {
        receiver.Certified(certificate);
        return Task.CompletedTask;
    }

    public Task<ImmutableArray<byte[]>> PullBodies(ImmutableArray<Hash256> hashes) =>
        Task.FromResult(hashes.IsDefaultOrEmpty
        ? []
        : FeedAnswers.Bodies(hashes, hash => replica.Node.FindTransactions([hash]) is [var raw] ? raw : Bytes.Empty));

    public Task<ImmutableArray<Flashblock>> PullFlashblocks(ulong slot, uint chunk, uint from)
    {
        ImmutableArray<Flashblock> all = replica.Node.FindFlashblocks(slot, chunk);
        return Task.FromResult<ImmutableArray<Flashblock>>(
            from >= (uint)all.Length ? [] : [.. all.Skip((int)from).Take(FeedLimits.MaxFlashblocks)]);
    }

    private Task NoteStandby(FeedItem item)
    {
        silos.NoteStandby(item.Source, StandbyNotices.Read(item.Messages));
        return Task.CompletedTask;
    }
}
