using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.ForkChoice;

/// <summary>Why something that was promised does not hold, with what shows it.</summary>
public abstract record BreakReason
{
    private BreakReason()
    {
    }

    /// <summary>The slot could be posted on L1 no longer, and no checkpoint of it is there. Also the reason of the chunks that stand on it.</summary>
    /// <param name="Slot">The slot that was not posted.</param>
    /// <param name="Block">The L1 block that came in its stead.</param>
    public sealed record SlotUnpublished(ulong Slot, L1BlockRef Block) : BreakReason;

    /// <summary>A certified proposal has passed the chunks of the slot.</summary>
    /// <param name="Slot">The slot.</param>
    /// <param name="Deadline">Until when members that had the chunks voted for no such proposal.</param>
    public sealed record CheckpointMissing(ulong Slot, DateTimeOffset Deadline) : BreakReason;

    /// <summary>Only in records of earlier releases: a checkpoint's chunks were not re-executed in time.</summary>
    /// <param name="Slot">The slot.</param>
    /// <param name="PayloadHash">Hash of the checkpoint's header.</param>
    /// <param name="Deadline">Until when.</param>
    public sealed record CheckpointNotSynced(ulong Slot, Hash256 PayloadHash, DateTimeOffset Deadline) : BreakReason;

    /// <summary>The committee certified another chunk at the place of this one or of one below it.</summary>
    /// <param name="Certificate">Its certificate.</param>
    public sealed record CertifiedOtherwise(ChunkCertificate Certificate) : BreakReason;

    /// <summary>The committee locked another checkpoint at the place of this one or of one below it.</summary>
    /// <param name="Certificate">Its lock.</param>
    public sealed record LockedOtherwise(LockCertificate Certificate) : BreakReason;

    /// <summary>A checkpoint with other blocks is on L1.</summary>
    /// <param name="Number">Its number.</param>
    /// <param name="PayloadHash">Hash of its header.</param>
    /// <param name="Block">The L1 block.</param>
    public sealed record L1Mismatch(ulong Number, Hash256 PayloadHash, L1BlockRef Block) : BreakReason;

    /// <summary>L1 took the blocks back in which it was.</summary>
    /// <param name="Ancestor">The last L1 block that stayed.</param>
    public sealed record L1Reorged(L1BlockRef Ancestor) : BreakReason;

    /// <summary>L1 took back a deposit that a locked checkpoint has, and settled another one in its place.</summary>
    /// <param name="Slot">The slot of that checkpoint.</param>
    /// <param name="Block">A settled L1 block with the other deposit.</param>
    public sealed record DepositsReorged(ulong Slot, L1BlockRef Block) : BreakReason;

    /// <summary>The checkpoint or one below it had bad attestations, or the provers have disputed it.</summary>
    /// <param name="Number">Number of the checkpoint.</param>
    /// <param name="Block">The L1 block.</param>
    public sealed record CheckpointInvalidated(ulong Number, L1BlockRef Block) : BreakReason;

    /// <summary>No proof came within the window.</summary>
    /// <param name="ProvenNumber">The checkpoint that the chain went back to.</param>
    /// <param name="Block">The L1 block.</param>
    public sealed record EpochUnproven(ulong ProvenNumber, L1BlockRef Block) : BreakReason;

    /// <summary>The chunk was sealed without it, or another chunk took the place of the one whose flashblock held it.</summary>
    /// <param name="Slot">The slot.</param>
    /// <param name="Chunk">Index of the chunk.</param>
    /// <param name="Evidence">The producer's contradicting signatures; null where it gave up rather than contradicted itself.</param>
    public sealed record FlashblockAbandoned(ulong Slot, uint Chunk, Evidence? Evidence) : BreakReason;

    /// <summary>The node has lost or set aside the data that held it, and the rebuilt chain differs.</summary>
    public sealed record DataLost : BreakReason
    {
        /// <summary>Whether it is known to have been in a block. A replay of the journal does not know.</summary>
        public bool WasInBlock { get; init; }
    }

    /// <summary>Its batch expired before a proposer could build it in.</summary>
    /// <param name="Batch">The batch.</param>
    public sealed record BatchExpired(BatchHeader Batch) : BreakReason;

    /// <summary>It was ordered, and could not be executed at its place, or its slot ended before that place.</summary>
    /// <param name="Slot">The slot in which it was ordered.</param>
    /// <param name="Batch">Its batch.</param>
    public sealed record NotExecuted(ulong Slot, BatchHeader Batch) : BreakReason;
}
