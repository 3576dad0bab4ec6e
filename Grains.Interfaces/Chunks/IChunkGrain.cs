using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Orleans.Concurrency;

namespace Cloud.Grains.Interfaces.Chunks;

/// <summary>One chunk position: the body, the tally and the certificate, and the flashblocks while it is under construction. Keyed by <see cref="RollupGrains.Chunk"/>.</summary>
[Alias("IChunkGrain")]
public interface IChunkGrain : IGrainWithStringKey
{
    /// <summary>Takes a silo's signatures on the chunk under construction, up to a flashblock.</summary>
    /// <param name="index">Index of the flashblock.</param>
    /// <param name="blockHash">What they signed: hash of the block as if it ended with it.</param>
    /// <param name="signatures">65 bytes r || s || v each; at most <see cref="FeedLimits.MaxAttestations"/>.</param>
    /// <returns>What was done.</returns>
    [Alias("AttestFlashblock")]
    Task<MessageReply> Attest(uint index, Hash256 blockHash, [Immutable] ImmutableArray<byte[]> signatures);

    /// <summary>The chunk, with its bodies.</summary>
    /// <param name="proposal">The proposal.</param>
    /// <returns>What was done.</returns>
    [Alias("Propose")]
    Task<MessageReply> Propose([Immutable] ChunkProposal proposal);

    /// <summary>Stores a chunk that a node of this installation has executed and a proposal adopts.</summary>
    /// <param name="chunk">The chunk, of any age. It has no signature if the nodes have sealed it.</param>
    /// <returns>When it is stored.</returns>
    [Alias("Keep")]
    Task Keep(ChunkProposal chunk);

    /// <summary>Attestations, such as one silo sends for its validators.</summary>
    /// <param name="batch">At most <see cref="FeedLimits.MaxAttestations"/>.</param>
    /// <returns>What was done with each.</returns>
    [Alias("Attest")]
    Task<BatchReply> Attest([Immutable] ImmutableArray<ChunkAttestation> batch);

    /// <summary>A flashblock of the chunk, for silos that have missed it.</summary>
    /// <param name="flashblock">The flashblock.</param>
    /// <returns>What was done.</returns>
    [Alias("AddFlashblock")]
    Task<MessageReply> Add([Immutable] Flashblock flashblock);

    /// <summary>Several flashblocks of the chunk, in their order.</summary>
    /// <param name="flashblocks">From 1 to <see cref="FeedLimits.MaxFlashblocks"/>.</param>
    /// <returns>What was done with the last one, or with the first that was refused.</returns>
    [Alias("AddFlashblocks")]
    Task<MessageReply> Add([Immutable] ImmutableArray<Flashblock> flashblocks);

    /// <summary>The slot can no longer get to L1: what is stored of this position goes, unless it is posted late.</summary>
    /// <returns>When it is gone, or stays.</returns>
    [Alias("Expire")]
    Task Expire();

    /// <summary>The chunk.</summary>
    /// <param name="withBodies">False for a caller that may have its transactions already.</param>
    /// <returns>Null where nothing is known of it.</returns>
    [Alias("Pull")]
    [AlwaysInterleave]
    [ReadOnly]
    Task<ChunkView?> Pull(bool withBodies = true);

    /// <summary>The attestations of a payload of this position: what its attesters answer for if re-execution shows it to be invalid.</summary>
    /// <param name="chunk">The chunk's hash.</param>
    /// <returns>One of each member that signed it; none where the payload is not here.</returns>
    [Alias("PullAttestations")]
    [AlwaysInterleave]
    [ReadOnly]
    Task<ImmutableArray<ChunkAttestation>> PullAttestations(Hash256 chunk);

    /// <summary>Flashblocks of the chunk.</summary>
    /// <param name="from">Index of the first one.</param>
    /// <returns>At most <see cref="FeedLimits.MaxFlashblocks"/>, in order without gaps.</returns>
    [Alias("PullFlashblocks")]
    [AlwaysInterleave]
    [ReadOnly]
    Task<ImmutableArray<Flashblock>> PullFlashblocks(uint from);

    /// <summary>Transactions of the chunk by hash.</summary>
    /// <param name="hashes">At most <see cref="FeedLimits.MaxBodies"/>; more are not looked at.</param>
    /// <returns>Encodings in the same order; empty where a transaction is not here.</returns>
    [Alias("PullBodies")]
    [AlwaysInterleave]
    [ReadOnly]
    Task<ImmutableArray<byte[]>> PullBodies(ImmutableArray<Hash256> hashes);
}
