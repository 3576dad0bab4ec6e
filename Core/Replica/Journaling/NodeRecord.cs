using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Journaling;

/// <summary>A record of a node's journal: an input that changed something, in the order in which it was handled. Handling all of them again gives the same node.</summary>
internal abstract record NodeRecord(DateTimeOffset At)
{
    /// <summary>How a node's journal is opened.</summary>
    internal static JournalOptions Options { get; } = new() { Format = "preconf-node/3" };

    /// <summary>The node starts here: what came before is settled.</summary>
    internal record Base(DateTimeOffset At, ChainStart Start) : NodeRecord(At);

    /// <summary>A base that names the records before it which are still needed. One record, so that a crash leaves all of it or nothing.</summary>
    /// <param name="At">When.</param>
    /// <param name="Start">Where the node starts.</param>
    /// <param name="Number">Its number among the node's records; those that it keeps have the next ones.</param>
    /// <param name="Kept">Their places in the journal, in the order in which they are handled.</param>
    internal sealed record Rebase(DateTimeOffset At, ChainStart Start, long Number, ImmutableArray<(long First, int Count)> Kept) : Base(At, Start);

    /// <summary>An old record once more, so that the files around it can go. It counts only where a <see cref="Rebase"/> names it.</summary>
    internal sealed record Copy(NodeRecord Record) : NodeRecord(Record.At);

    /// <summary>Formats 1 and 2 have a plain <see cref="Base"/>, then what is still needed of the time before, then this.</summary>
    internal sealed record BaseEnd(DateTimeOffset At) : NodeRecord(At);

    /// <summary>The plain base before this has no end: what stands between the two counts for nothing.</summary>
    internal sealed record BaseAbandoned(DateTimeOffset At) : NodeRecord(At);

    /// <remarks>Anchor and conditions are in the encoding only if there are any, so older records are read.</remarks>
    internal sealed record Submitted(DateTimeOffset At, Bytes Raw, Hash256 Hash, bool IsOwn, InclusionTerms Terms = default) : NodeRecord(At);

    internal sealed record Shown(DateTimeOffset At, Flashblock Flashblock) : NodeRecord(At);

    /// <summary>The flashblock that vouches for an unsigned chunk. It was never shown here.</summary>
    internal sealed record Seal(DateTimeOffset At, Flashblock Flashblock) : NodeRecord(At);

    internal sealed record Executed(DateTimeOffset At, ChunkProposal Proposal) : NodeRecord(At);

    /// <summary>Takes the place of <see cref="Executed"/> for a chunk whose transactions the storage has.</summary>
    internal sealed record Outlined(DateTimeOffset At, ChunkProposal Outline) : NodeRecord(At);

    /// <summary>The locked checkpoints up to a slot go to the storage before L1 has them.</summary>
    internal sealed record Parked(DateTimeOffset At, ulong Slot) : NodeRecord(At);

    /// <summary>A chunk outside of the chain that a late lock can bring back. A replay does not execute it.</summary>
    internal sealed record Abandoned(DateTimeOffset At, ChunkProposal Proposal) : NodeRecord(At);

    internal sealed record Certified(DateTimeOffset At, ChunkCertificate Certificate) : NodeRecord(At);

    internal sealed record CheckpointProposed(DateTimeOffset At, CheckpointProposal Proposal) : NodeRecord(At);

    /// <summary>A node that waits for its peers keeps the slots whose windows the block closes.</summary>
    internal sealed record L1Moved(DateTimeOffset At, L1Update Update, bool KeepsUnpublished = false) : NodeRecord(At);

    /// <summary>The blocks were given up with their descendants. Records of formats 1 to 3 name none.</summary>
    internal sealed record GaveUp(DateTimeOffset At, ImmutableArray<Hash256> Blocks) : NodeRecord(At);

    internal sealed record Dropped(DateTimeOffset At, Hash256 Transaction, string Reason) : NodeRecord(At);

    /// <summary>What this process is about to sign. After a crash it signs exactly this: the ledger may have it already, and allows nothing else.</summary>
    internal sealed record Intended(DateTimeOffset At, FlashblockPayload Payload) : NodeRecord(At);

    /// <summary>The journal has every flashblock that the key signs in the slot, or a later one's mark.</summary>
    internal sealed record Term(DateTimeOffset At, ulong Slot, Address Producer, FlashblockMark? Newest)
        : NodeRecord(At);

    internal sealed record FlashblockCertified(DateTimeOffset At, FlashblockCertificate Certificate) : NodeRecord(At);

    internal sealed record Locked(DateTimeOffset At, LockCertificate Certificate) : NodeRecord(At);

    /// <summary>A proposal has a quorum's votes or commits.</summary>
    internal sealed record Agreed(DateTimeOffset At, ViewCertificate Certificate) : NodeRecord(At);

    /// <summary>A lock is void. A replay cannot find that again, since the journal does not keep the inbox.</summary>
    internal sealed record Displaced(DateTimeOffset At, BreakReason.DepositsReorged Reason) : NodeRecord(At);

    /// <summary>L1 does not have the committee that has decided a checkpoint. Replaces its certificates.</summary>
    internal sealed record Voided(DateTimeOffset At, CheckpointHeader Checkpoint) : NodeRecord(At)
    {
        /// <summary>Whether it is of an earlier epoch than that committee, so that its own one may be sound.</summary>
        public bool IsAdopted { get; init; }
    }

    internal sealed record BatchStored(DateTimeOffset At, Batch Batch) : NodeRecord(At);

    internal sealed record BatchCertified(DateTimeOffset At, BatchCertificate Certificate) : NodeRecord(At);

    /// <summary>Earlier releases expired batches by the clock, and their records have only one time.</summary>
    internal sealed record BatchesExpired(DateTimeOffset At, DateTimeOffset ChainTime, ImmutableArray<ulong> Unlocked)
        : NodeRecord(At);

    /// <summary>The chain has passed a batch, in a slot's order or without listing it.</summary>
    internal sealed record BatchReleased(DateTimeOffset At, Hash256 Batch, ulong? Slot) : NodeRecord(At);

    /// <summary>The node has reported that it lost what it had promised for a transaction.</summary>
    internal sealed record PromiseLost(DateTimeOffset At, Hash256 Transaction) : NodeRecord(At);
}
