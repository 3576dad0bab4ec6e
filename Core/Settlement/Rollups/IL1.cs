using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;

namespace Cloud.Settlement.Rollups;

/// <summary>L1 as the slot pipeline sees it.</summary>
public interface IL1
{
    /// <summary>Follows L1.</summary>
    /// <param name="after">The last block that the caller knows; null for the block of the contract's deployment. Where it is no longer on the chain, the first update says so.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>Every block after that one, and what happens to them, without end.</returns>
    IAsyncEnumerable<L1Update> FollowAsync(L1BlockRef? after, CancellationToken cancellationToken = default);

    /// <summary>Reads a landed checkpoint's chunks back from its blobs.</summary>
    /// <param name="number">Number of the checkpoint.</param>
    /// <param name="header">Its header, to tell it from another one that had the number before a reorganisation.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The chunks with bodies, in order; null where L1 does not show that checkpoint.</returns>
    /// <exception cref="IOException">It cannot be read at present. The message says why.</exception>
    Task<ImmutableArray<ChunkProposal>?> ReadAsync(ulong number, CheckpointHeader header, CancellationToken cancellationToken = default);

    /// <summary>Reads the chunks of a locked checkpoint from the blob store. L1 need not have it.</summary>
    /// <param name="blobs">The blobs that its lock names.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The chunks with bodies and without signatures, in order; null if the store lacks a blob.</returns>
    Task<ImmutableArray<ChunkProposal>?> ReadLockedAsync(
        LockedBlobs blobs, CancellationToken cancellationToken = default) =>
        Task.FromResult<ImmutableArray<ChunkProposal>?>(null);

    /// <summary>Whether stored blobs are a checkpoint with good attestations, in a form that L1 takes.</summary>
    /// <param name="header">The checkpoint.</param>
    /// <param name="blobs">The blobs that another member has named.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>False also if one is not stored here.</returns>
    Task<bool> IsDataOfAsync(
        CheckpointHeader header, LockedBlobs blobs, CancellationToken cancellationToken = default) =>
        Task.FromResult(false);

    /// <summary>Packs a certified checkpoint as the rollup's contract takes it, all but the signature, and keeps its blobs.</summary>
    /// <param name="publication">The checkpoint.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What has to be signed and queued for the publisher, or why there is nothing. What became of it shows in <see cref="FollowAsync"/>.</returns>
    Task<PackingOutcome> PackAsync(CheckpointPublication publication, CancellationToken cancellationToken = default);
}
