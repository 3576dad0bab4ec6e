using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Pulls;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Node;

/// <summary>The chunks' tallies of an installation: votes also go to the peers, and pulls also ask them.</summary>
internal sealed class PeerChunkTallies(
    IChunkTallies inner,
    PeerRouter router,
    Gossip gossip,
    GossipPool pool,
    PeerPulls pulls,
    RollupSettings rollup,
    ICommittees committees,
    TimeProvider time) : IChunkTallies
{
    // The replica pulls a locked checkpoint chunk by chunk, and starts again after its timeout. With these it gets
    // further each time, however long a round trip is.
    private static readonly TimeSpan PulledKept = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<ChunkPosition, (ChunkSnapshot Chunk, long At)> _pulled = new();

    public int MaxBodies => inner.MaxBodies;

    public int MaxFlashblocks => inner.MaxFlashblocks;

    public Task Add(ulong slot, uint chunk, ImmutableArray<Flashblock> flashblocks) =>
        inner.Add(slot, chunk, flashblocks);

    public Task<Delivery> Propose(ulong slot, uint chunk, ChunkProposal proposal) =>
        inner.Propose(slot, chunk, proposal);

    public Task Keep(ChunkProposal chunk) => inner.Keep(chunk);

    public Task<TallyAnswer> Attest(ulong slot, uint chunk, ImmutableArray<ChunkAttestation> attestations) =>
        router.IsActive ? AttestAsync(slot, chunk, attestations) : inner.Attest(slot, chunk, attestations);

    public Task<Delivery> Attest(
        ulong slot, uint chunk, uint index, Hash256 blockHash, ImmutableArray<byte[]> signatures)
    {
        return router.HasPeers ? SendAsync() : inner.Attest(slot, chunk, index, blockHash, signatures);

        async Task<Delivery> SendAsync()
        {
            Task<Delivery> counting = inner.Attest(slot, chunk, index, blockHash, signatures);
            await gossip.PublishAsync(
                signatures.Select(vote => new FlashblockVote(slot, chunk, index, blockHash, vote)));
            return await counting;
        }
    }

    public Task<ChunkSnapshot?> Pull(ulong slot, uint chunk) =>
        router.IsActive ? PullAsync(slot, chunk) : inner.Pull(slot, chunk);

    public Task<ChunkSnapshot?> PullOutline(ulong slot, uint chunk) =>
        router.IsActive ? PullAsync(slot, chunk) : inner.PullOutline(slot, chunk);

    public Task<ImmutableArray<Flashblock>> PullFlashblocks(ulong slot, uint chunk, uint from)
    {
        return router.HasPeers ? AskAsync() : inner.PullFlashblocks(slot, chunk, from);

        async Task<ImmutableArray<Flashblock>> AskAsync() =>
            await inner.PullFlashblocks(slot, chunk, from) is { IsEmpty: false } own
                ? own
                : await pulls.PullFlashblocksAsync(slot, chunk, from);
    }

    public Task<ImmutableArray<byte[]>> PullBodies(ulong slot, uint chunk, ImmutableArray<Hash256> hashes)
    {
        return router.HasPeers ? AskAsync() : inner.PullBodies(slot, chunk, hashes);

        async Task<ImmutableArray<byte[]>> AskAsync() =>
            await pulls.PullBodiesAsync(slot, chunk, hashes, await inner.PullBodies(slot, chunk, hashes));
    }

    /// <summary>Drops the pulled chunks that are no longer of use.</summary>
    internal void Expire()
    {
        foreach ((ChunkPosition position, (_, long at)) in _pulled)
        {
            if (time.GetElapsedTime(at) > PulledKept)
            {
                _pulled.TryRemove(position, out _);
            }
        }
    }

    private async Task<TallyAnswer> AttestAsync(ulong slot, uint chunk, ImmutableArray<ChunkAttestation> own)
    {
        // The tally comes first: a follower must not slow down a node that has a quorum by itself.
        Task<TallyAnswer> counting = inner.Attest(slot, chunk, own);
        bool isNew = await gossip.PublishAsync(own);
        TallyAnswer answer = await counting;
        if (isNew || answer.IsCertified || committees.Known(slot) is not SlotCommittee.Known { Committee: var known })
        {
            return answer;
        }

        // A tally keeps votes in memory only, and peers send theirs once.
        ImmutableArray<ChunkAttestation> all =
        [
            .. pool.Find(GossipTopic.ChunkVote, slot).Where(item => item.Key.Chunk == chunk)
                .Select(static item => (ChunkAttestation)item.Message),
        ];
        return all.Length >= known.Quorum ? await inner.Attest(slot, chunk, all) : answer;
    }

    private async Task<ChunkSnapshot?> PullAsync(ulong slot, uint index)
    {
        if (_pulled.TryGetValue(new(slot, index), out (ChunkSnapshot Chunk, long At) pulled))
        {
            return pulled.Chunk;
        }

        ChunkSnapshot? own = await inner.Pull(slot, index);
        if (own is null || PeerPulls.IsCertified(own))
        {
            return own;
        }

        ChunkSnapshot found = PeerPulls.Merge(
            own,
            pool.At<ChunkProposal>(new(GossipTopic.Chunk, slot, index)),
            pool.At<ChunkCertificate>(new(GossipTopic.ChunkCertificate, slot, index)));
        if (PeerPulls.IsCertified(found))
        {
            return found;
        }

        found = await pulls.PullChunkAsync(slot, index, found);
        if (!found.Proposals.IsEmpty && time.GetUtcNow() > rollup.Timetable.Consensus.AttestationDeadline(slot))
        {
            _pulled[new(slot, index)] = (found, time.GetTimestamp());
        }

        return found;
    }
}
