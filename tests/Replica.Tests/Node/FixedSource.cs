using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Sync;

namespace Cloud.Replica.Tests.Node;

/// <summary>Gives the same chunks for every checkpoint, and answers no pull.</summary>
internal sealed class FixedSource(params ImmutableArray<ChunkProposal> chunks) : IFeedSource
{
    public Task<ImmutableArray<ChunkProposal>?> ReadCheckpointAsync(
        ulong? number, CheckpointHeader header, CancellationToken cancellationToken) =>
        Task.FromResult<ImmutableArray<ChunkProposal>?>(chunks);

    public Task<ImmutableArray<Validated<ChunkProposal>>> PullChunksAsync(
        ulong slot, uint from, uint through, CancellationToken cancellationToken) =>
        Nothing<Validated<ChunkProposal>>();

    public Task<Validated<ChunkProposal>?> PullBlockAsync(
        Hash256 blockHash, ulong beforeSlot, CancellationToken cancellationToken) =>
        Task.FromResult<Validated<ChunkProposal>?>(null);

    public Task<ImmutableArray<Validated<Flashblock>>> PullFlashblocksAsync(
        ulong slot, uint chunk, uint from, CancellationToken cancellationToken) => Nothing<Validated<Flashblock>>();

    public Task<ImmutableArray<Bytes>> PullTransactionsAsync(
        ChunkHeader chunk, ImmutableArray<Hash256> hashes, CancellationToken cancellationToken) => Nothing<Bytes>();

    private static Task<ImmutableArray<T>> Nothing<T>() => Task.FromResult<ImmutableArray<T>>([]);
}
