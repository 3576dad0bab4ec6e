using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Node;
using Cloud.Replica.Sync;
using Cloud.Settlement.Rollups;

namespace Cloud.Consensus.Feed;

/// <summary>Pulls from chunk grains, and what is on L1 from there.</summary>
internal sealed class FeedSource(
    IL1 l1,
    ILocal<IReplicaReader> replica,
    RollupSettings rollup,
    ICommittees committees,
    IChunkTallies chunkTallies,
    IArchive archive,
    TimeProvider time) : IFeedSource
{
    public async Task<ImmutableArray<Validated<ChunkProposal>>> PullChunksAsync(
        ulong slot, uint from, uint through, CancellationToken cancellationToken)
    {
        ImmutableArray<Validated<ChunkProposal>>.Builder found =
            ImmutableArray.CreateBuilder<Validated<ChunkProposal>>();
        uint last = Math.Min(through, (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot - 1);
        for (uint index = from; index <= last && !cancellationToken.IsCancellationRequested; index++)
        {
            // A silo that keeps up has the transactions from flashblocks, and pulls those that it lacks afterwards.
            ChunkSnapshot? view = await (slot + 1 >= rollup.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow())
                ? chunkTallies.PullOutline(slot, index)
                : chunkTallies.Pull(slot, index)).WaitAsync(cancellationToken);
            foreach (ChunkProposal proposal in view?.Proposals ?? [])
            {
                if (await ValidateAsync(proposal) is { } validated)
                {
                    found.Add(validated);
                }
            }
        }

        return found.ToImmutable();
    }

    public async Task<Validated<ChunkProposal>?> PullBlockAsync(
        Hash256 blockHash, ulong beforeSlot, CancellationToken cancellationToken)
    {
        if (await archive.Find(blockHash).WaitAsync(cancellationToken) is not ChunkPosition place
            || place.Slot > beforeSlot)
        {
            return null;
        }

        foreach (ChunkProposal proposal in await PullAsync(place.Slot, place.Index, cancellationToken))
        {
            if (proposal.Header.Block.ComputeHash() == blockHash)
            {
                return await ValidateAsync(proposal);
            }
        }

        return null;
    }

    public async Task<ImmutableArray<Validated<Flashblock>>> PullFlashblocksAsync(
        ulong slot, uint chunk, uint from, CancellationToken cancellationToken)
    {
        ImmutableArray<Validated<Flashblock>>.Builder found = ImmutableArray.CreateBuilder<Validated<Flashblock>>();
        if (await committees.OfNearSlot(rollup, time, slot) is Committee committee)
        {
            foreach (Flashblock flashblock in await chunkTallies.PullFlashblocks(slot, chunk, from)
                .WaitAsync(cancellationToken))
            {
                DateTimeOffset now = rollup.Timetable.Consensus.ChunkWindow(slot, chunk).Nearest(time.GetUtcNow());
                found.Add(
                    new(flashblock, rollup.Validator.Validate(flashblock, new SlotCommittee.Known(committee), now)));
            }
        }

        return found.ToImmutable();
    }

    public async Task<ImmutableArray<Bytes>> PullTransactionsAsync(
        ChunkHeader chunk, ImmutableArray<Hash256> hashes, CancellationToken cancellationToken) =>
        [.. (await chunkTallies.PullBodies(chunk.Slot, chunk.Index, hashes).WaitAsync(cancellationToken))
            .Where(body => body.Length > 0).Select(body => new Bytes(body))];

    public Task<ImmutableArray<ChunkProposal>?> ReadCheckpointAsync(
        ulong? number, CheckpointHeader header, CancellationToken cancellationToken) =>
        number is { } landed ? l1.ReadAsync(landed, header, cancellationToken) : CollectAsync(
            header, cancellationToken);

    /// <summary>Gets the chunks of a locked checkpoint from the replica, their tallies, or its blobs.</summary>
    private async Task<ImmutableArray<ChunkProposal>?> CollectAsync(
        CheckpointHeader header, CancellationToken cancellationToken)
    {
        if (replica.Node.View.FindChunks(header) is { } kept)
        {
            return kept;
        }

        // The tallies of a lone process keep no transactions, so only the blobs have them after a repair.
        ImmutableArray<ChunkProposal>? tallied = await chunkTallies.Pull(header).WaitAsync(cancellationToken);
        if (tallied?.All(static chunk => chunk.Bodies is not null) == true
            || await replica.Node.FindLockAsync(header.Slot) is not { Data.Blobs: var blobs }
            || await l1.ReadLockedAsync(blobs, cancellationToken) is not { } stored)
        {
            return tallied;
        }

        // Blobs lack the proposer's signatures, which proofs need.
        return
        [
            .. stored.Select(chunk => tallied?.FirstOrDefault(signed => signed.Header == chunk.Header) is { } signed
                ? new ChunkProposal(chunk.Context, chunk.Header, signed.Signature, chunk.Bodies)
                : chunk),
        ];
    }

    private async Task<ImmutableArray<ChunkProposal>> PullAsync(
        ulong slot, uint index, CancellationToken cancellationToken) =>
        await chunkTallies.Pull(slot, index).WaitAsync(cancellationToken) is ChunkSnapshot view ? view.Proposals : [];

    private async Task<Validated<ChunkProposal>?> ValidateAsync(ChunkProposal proposal)
    {
        ChunkHeader header = proposal.Header;
        if (await committees.OfNearSlot(rollup, time, header.Slot) is not Committee committee)
        {
            return null;
        }

        // Its grain took it in time.
        DateTimeOffset now =
            rollup.Timetable.Consensus.ChunkWindow(header.Slot, header.Index).Nearest(time.GetUtcNow());
        return new Validated<ChunkProposal>(
            proposal, rollup.Validator.Validate(proposal, new SlotCommittee.Known(committee), now));
    }
}
