using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Sync;
using Cloud.Settlement.Rollups;

namespace Cloud.Settlement.Tests.Support;

/// <summary>Nobody is left but L1.</summary>
internal sealed class L1Source(RollupL1 l1) : IFeedSource
{
    public Task<ImmutableArray<Validated<ChunkProposal>>> PullChunksAsync(
        ulong slot, uint from, uint through, CancellationToken cancellationToken) =>
        Task.FromResult<ImmutableArray<Validated<ChunkProposal>>>([]);

    public Task<Validated<ChunkProposal>?> PullBlockAsync(
        Hash256 blockHash, ulong beforeSlot, CancellationToken cancellationToken) =>
        Task.FromResult<Validated<ChunkProposal>?>(null);

    public Task<ImmutableArray<Validated<Flashblock>>> PullFlashblocksAsync(
        ulong slot, uint chunk, uint from, CancellationToken cancellationToken) =>
        Task.FromResult<ImmutableArray<Validated<Flashblock>>>([]);

    public Task<ImmutableArray<Bytes>> PullTransactionsAsync(
        ChunkHeader chunk, ImmutableArray<Hash256> hashes, CancellationToken cancellationToken) =>
        Task.FromResult<ImmutableArray<Bytes>>([]);

    public Task<ImmutableArray<ChunkProposal>?> ReadCheckpointAsync(
        ulong? number, CheckpointHeader header, CancellationToken cancellationToken) =>
        l1.ReadAsync(number!.Value, header, cancellationToken);
}
