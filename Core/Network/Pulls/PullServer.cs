using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Ports;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Network.Pulls;

/// <summary>Answers pulls from the pool, the replica and the blob store. Thread-safe.</summary>
/// <remarks>It asks no grain, because a stranger could then activate one for each slot that there ever was.</remarks>
internal sealed class PullServer(
    PeerRouter router,
    GossipPool pool,
    ILocal<IReplicaReader> replica,
    IBlobShelf blobs,
    DutyScope scope)
{
    // In requests. A blob is read from the disk.
    private const int BlobCost = 8;

    // Requests of all followers together. Each gets a new budget of its own by dialing again.
    private readonly TokenBucket _followers = new(rate: 1000, capacity: 2000, scope.Time);

    internal async Task AnswerAsync(PeerSession peer, ulong id, PeerRequest request)
    {
        // Within a cluster the silos with links answer, and only if they have something.
        if (peer.IsSilos && !router.HasLinks)
        {
            return;
        }

        int cost = request.Kind switch
        {
            RequestKind.Blob => BlobCost,
            RequestKind.ChunkHashes => Math.Max(1, (int)request.Chunk),
            _ => 1,
        };
        ImmutableArray<byte[]> items =
            peer.IsSilos || (peer.Budget.Requests.TryTake(cost) && (peer.IsTrusted || _followers.TryTake(cost)))
                ? PeerFrame.Split(await FindAsync(request, peer.IsTrusted)).FirstOrDefault([])
                : [];
        bool isServed = peer.IsSilos || peer.Budget.Served.TryTake(items.Sum(static item => item.Length));
        if (!peer.IsSilos || !items.IsEmpty)
        {
            peer.Send(new PeerFrame(FrameKind.Answer, [id], isServed ? items : []));
        }
    }

    private static IEnumerable<byte[]> Encode(IEnumerable<IMessage?> messages) =>
        messages.OfType<IMessage>().Select(static message => GossipItem.Of(message).Encode());

    private static IEnumerable<ChunkProposal> Outlines(IEnumerable<ChunkProposal?> chunks) => chunks
        .OfType<ChunkProposal>().DistinctBy(static chunk => chunk.Header.Hash)
        .Select(static chunk => chunk.WithoutBodies());

    private async Task<IEnumerable<byte[]>> FindAsync(PeerRequest request, bool isTrusted)
    {
        (_, ulong slot, uint chunk, uint from) = request;
        ReplicaView view = replica.Node.View;
        return request switch
        {
            { Kind: RequestKind.Chunk } => Encode(
            [
                FindCertificate(view, slot, chunk),
                .. Outlines(
                    [FindChunk(view, slot, chunk), .. pool.At<ChunkProposal>(new(GossipTopic.Chunk, slot, chunk))]),
            ]),
            { Kind: RequestKind.ChunkHashes } => FindHashes(view, slot, chunk).Select(static hash => hash.ToArray()),
            { Kind: RequestKind.Block, Hashes: [var block] } =>
                Encode(Outlines([FindBlock(view, block)]).Where(static found => found.Signature != default)),
            { Kind: RequestKind.Flashblocks, Hashes: [var block] } =>
                Encode([replica.Node.FindFlashblock(slot, chunk, block)]),
            { Kind: RequestKind.Flashblocks } => Encode(replica.Node.FindFlashblocks(slot, chunk).Skip((int)from)),
            { Kind: RequestKind.Bodies } =>
                FindBodies(view, request, isTrusted).Select(static body => body.ToArray()),
            { Kind: RequestKind.Lock } => Encode([await replica.Node.FindLockAsync(slot)]),
            { Kind: RequestKind.Blob, Hashes: [var hash] } =>
                await blobs.FindAsync(hash, scope.Stopped) is { } blob ? [blob.ToArray()] : [],
            { Kind: RequestKind.Batch, Hashes: [var hash] }
                when replica.Node.Batches?.Find(in hash).Batch is { } batch => [batch.Encode()],
            _ => [],
        };
    }

    private IEnumerable<Hash256> FindHashes(ReplicaView view, ulong slot, uint count)
    {
        ChunkHeader[] headers =
        [
            .. Enumerable.Range(0, (int)count).Select(index => FindChunk(view, slot, (uint)index)?.Header)
                .TakeWhile(static header => header is not null).OfType<ChunkHeader>(),
        ];
        return headers is [.., var last] && headers.Length == count
            ? headers.Select(static header => header.WithLast(false).Hash).Append(last.WithLast(true).Hash)
            : [];
    }

    private ChunkCertificate? FindCertificate(ReplicaView view, ulong slot, uint index) =>
        pool.At<ChunkCertificate>(new(GossipTopic.ChunkCertificate, slot, index)).FirstOrDefault()
        ?? view.Parked.FirstOrDefault(parked => parked.Slot == slot && parked.Outline.Header.Index == index)
            ?.Certificate;

    private ChunkProposal? FindBlock(ReplicaView view, Hash256 block) => view.FindRecent(block)?.Proposal
        ?? pool.Find(GossipTopic.Chunk).Select(static item => (ChunkProposal)item.Message)
            .FirstOrDefault(chunk => chunk.Header.Block.ComputeHash() == block);

    /// <summary>With its transactions: from the chain in memory or on disk, or from a certified checkpoint.</summary>
    private ChunkProposal? FindChunk(ReplicaView view, ulong slot, uint index)
    {
        if (view.Recent.FirstOrDefault(block => block.Slot == slot && block.Proposal?.Header.Index == index)
            is { Proposal: { } recent })
        {
            return view.Complete(recent);
        }

        if (view.Parked.FirstOrDefault(parked => parked.Slot == slot && parked.Outline.Header.Index == index)
            is { } stored && view.FindBlock(stored.Block.Number) is { Transactions: var transactions })
        {
            ChunkProposal chunk = stored.Restore(transactions);
            return new(chunk.Context, chunk.Header, chunk.Signature, [.. transactions.Select(static one => one.Raw)]);
        }

        return view.Views.All.SelectMany(static known => known.Proposal.Checkpoints).Where(one => one.Slot == slot)
            .Concat(pool.At<LockCertificate>(new(GossipTopic.Lock, slot)).Select(static held => held.Checkpoint))
            .Select(header => view.FindChunks(header)?.ElementAtOrDefault((int)index))
            .FirstOrDefault(static found => found is not null);
    }

    private IEnumerable<Bytes> FindBodies(ReplicaView view, PeerRequest request, bool isTrusted)
    {
        // Anybody can learn the hash of a transaction that waits with conditions, and ask for it here.
        ImmutableArray<Hash256> visible = isTrusted
            ? request.Hashes
            : request.Hashes.RemoveAll(
                hash => !replica.Node.Pool.TryGetPublic(hash, out _) && view.FindTransaction(hash) is null);
        ImmutableArray<Bytes> inMemory = replica.Node.FindTransactions(visible.AsSpan());
        if (inMemory.Length == request.Hashes.Length
            || FindChunk(view, request.Slot, request.Chunk) is not { Bodies: { } bodies } chunk)
        {
            return inMemory;
        }

        HashSet<Hash256> wanted = [.. request.Hashes];
        Bytes[] stored = [.. bodies.Where((_, place) => wanted.Contains(chunk.Header.Transactions[place]))];
        return stored.Length > inMemory.Length ? stored : inMemory;
    }
}
