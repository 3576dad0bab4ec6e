using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Pulls;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Node;

/// <summary>The chunks' tallies of an installation: votes also go to the peers, and pulls also ask them.</summary>
internal sealed class PeerChunkTallies(
    IChunkTallies inner,
    PeerRouter router,
    Gossip gossip,
    GossipPool pool,
    PeerPulls pulls,
    ICommittees committees) : IChunkTallies
{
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

    public async Task<ImmutableArray<ChunkProposal>?> Pull(CheckpointHeader checkpoint) =>
        await inner.Pull(checkpoint) ?? (router.HasPeers ? await pulls.PullCheckpointAsync(checkpoint) : null);

    public Task<ImmutableArray<Flashblock>> PullFlashblocks(ulong slot, uint chunk, uint from)
    {
        return router.HasPeers ? AskAsync() : inner.PullFlashblocks(slot, chunk, from);

        async Task<ImmutableArray<Flashblock>> AskAsync() =>
            await inner.PullFlashblocks(slot, chunk, from) is { IsEmpty: false } own
                ? own
                : await pulls.PullFlashblocksAsync(slot, chunk, from);
    }

    public async Task<Flashblock?> PullFlashblock(ulong slot, uint chunk, Hash256 block) =>
        await inner.PullFlashblock(slot, chunk, block)
        ?? (router.HasPeers ? await pulls.PullFlashblockAsync(slot, chunk, block) : null);

    public Task<ImmutableArray<byte[]>> PullBodies(ulong slot, uint chunk, ImmutableArray<Hash256> hashes)
    {
        return router.HasPeers ? AskAsync() : inner.PullBodies(slot, chunk, hashes);

        async Task<ImmutableArray<byte[]>> AskAsync() =>
            await pulls.PullBodiesAsync(slot, chunk, hashes, await inner.PullBodies(slot, chunk, hashes));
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
        ChunkSnapshot? own = await inner.Pull(slot, index);
        if (own is null || PeerPulls.IsCertified(own))
        {
            return own;
        }

        ChunkSnapshot found = PeerPulls.Merge(
            own,
            pool.At<ChunkProposal>(new(GossipTopic.Chunk, slot, index)),
            pool.At<ChunkCertificate>(new(GossipTopic.ChunkCertificate, slot, index)));
        return PeerPulls.IsCertified(found) ? found : await pulls.PullChunkAsync(slot, index, found);
    }
}
