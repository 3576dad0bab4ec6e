using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>The tallies that keep each chunk and count its attestations.</summary>
internal interface IChunkTallies
{
    /// <summary>The most transactions that one pull may ask for.</summary>
    int MaxBodies { get; }

    /// <summary>The most flashblocks of one call.</summary>
    int MaxFlashblocks { get; }

    /// <summary>Copies consecutive flashblocks, for those who pull them.</summary>
    Task Add(ulong slot, uint chunk, ImmutableArray<Flashblock> flashblocks);

    /// <summary>Submits a sealed chunk.</summary>
    Task<Delivery> Propose(ulong slot, uint chunk, ChunkProposal proposal);

    /// <summary>Stores a chunk that this node has executed and a proposal names, however late or unsigned.</summary>
    Task Keep(ChunkProposal chunk);

    /// <summary>Submits attestations of the sealed chunk.</summary>
    Task<TallyAnswer> Attest(ulong slot, uint chunk, ImmutableArray<ChunkAttestation> attestations);

    /// <summary>Submits attestations of the chunk up to a flashblock.</summary>
    Task<Delivery> Attest(ulong slot, uint chunk, uint index, Hash256 blockHash, ImmutableArray<byte[]> signatures);

    /// <summary>What a tally has; null for nothing.</summary>
    Task<ChunkSnapshot?> Pull(ulong slot, uint chunk);

    /// <summary>The same for a caller that likely has the transactions. They may be left out.</summary>
    Task<ChunkSnapshot?> PullOutline(ulong slot, uint chunk);

    /// <summary>A checkpoint's chunks, perhaps without transactions; null if one is missing.</summary>
    Task<ImmutableArray<ChunkProposal>?> Pull(CheckpointHeader checkpoint);

    /// <summary>Flashblocks from an index on, without gaps.</summary>
    Task<ImmutableArray<Flashblock>> PullFlashblocks(ulong slot, uint chunk, uint from);

    /// <summary>The flashblock that gives a block, whichever rivals its proposer has signed; null for none.</summary>
    Task<Flashblock?> PullFlashblock(ulong slot, uint chunk, Hash256 block);

    /// <summary>Transactions in the order of their hashes; a missing one is empty.</summary>
    Task<ImmutableArray<byte[]>> PullBodies(ulong slot, uint chunk, ImmutableArray<Hash256> hashes);
}
