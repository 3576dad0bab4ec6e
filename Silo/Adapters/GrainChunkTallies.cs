using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Adapters;

/// <summary>The chunks' grains.</summary>
internal sealed class GrainChunkTallies(RollupGrains grains) : IChunkTallies
{
    public int MaxBodies => FeedLimits.MaxBodies;

    public int MaxFlashblocks => FeedLimits.MaxFlashblocks;

    public Task Add(ulong slot, uint chunk, ImmutableArray<Flashblock> flashblocks) =>
        grains.Chunk(slot, chunk).Add(flashblocks);

    public Task<Delivery> Propose(ulong slot, uint chunk, ChunkProposal proposal) =>
        grains.Chunk(slot, chunk).Propose(proposal).Map(GrainCalls.ToDelivery);

    public Task Keep(ChunkProposal chunk) => grains.Chunk(chunk.Header.Slot, chunk.Header.Index).Keep(chunk);

    public Task<TallyAnswer> Attest(ulong slot, uint chunk, ImmutableArray<ChunkAttestation> attestations) =>
        grains.Chunk(slot, chunk).Attest(attestations).Map(GrainCalls.ToAnswer);

    public Task<Delivery> Attest(
        ulong slot, uint chunk, uint index, Hash256 blockHash, ImmutableArray<byte[]> signatures) =>
        grains.Chunk(slot, chunk).Attest(index, blockHash, signatures).Map(GrainCalls.ToDelivery);

    public Task<ChunkSnapshot?> Pull(ulong slot, uint chunk) => grains.Chunk(slot, chunk).Pull().Map(ToSnapshot);

    public Task<ChunkSnapshot?> PullOutline(ulong slot, uint chunk) =>
        grains.Chunk(slot, chunk).Pull(withBodies: false).Map(ToSnapshot);

    public Task<ImmutableArray<ChunkProposal>?> Pull(CheckpointHeader checkpoint) => CheckpointChunks.PullAsync(
        checkpoint, async index => (await grains.Chunk(checkpoint.Slot, index).Pull())?.Proposals ?? []);

    public Task<ImmutableArray<Flashblock>> PullFlashblocks(ulong slot, uint chunk, uint from) =>
        grains.Chunk(slot, chunk).PullFlashblocks(from);

    public async Task<Flashblock?> PullFlashblock(ulong slot, uint chunk, Hash256 block)
    {
        // An answer has a bounded number of flashblocks.
        for (uint from = 0; await PullFlashblocks(slot, chunk, from) is [_, ..] page; from += (uint)page.Length)
        {
            if (page.FirstOrDefault(one => one.Payload.Diff.BlockHash == block) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    public Task<ImmutableArray<byte[]>> PullBodies(ulong slot, uint chunk, ImmutableArray<Hash256> hashes) =>
        grains.Chunk(slot, chunk).PullBodies(hashes);

    private static ChunkSnapshot? ToSnapshot(ChunkView? view) =>
        view is null ? null : new(view.Proposals, view.Certificate);
}
