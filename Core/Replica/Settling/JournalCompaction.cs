using Cloud.Ethereum.Blocks;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Batches;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Settling;

/// <summary>Rewrites the journal from a new base once most of its records are obsolete. Called in turns only.</summary>
internal sealed class JournalCompaction(
    NodeJournal journal,
    TurnQueue turns,
    BlockTree tree,
    PendingChunks pending,
    TransactionStatuses statuses,
    BatchStore? batches,
    Func<FlashblockPayload, bool> isIntended,
    Func<DateTimeOffset, IEnumerable<NodeRecord>> terms,
    int compactAfter,
    bool holdsLocks)
{
    internal void CompactIfLong(DateTimeOffset now)
    {
        ChainStart start = tree.Tips.Restart;

        // A busy chain needs more than compactAfter records by itself, and each compaction reads all of them.
        if (journal.IsReplaying
            || journal.Length - journal.Kept <= Math.Max(compactAfter, journal.Kept / 2)
            || tree.Tips.Tree.Ground.Block != tree.Chain[0].Id)
        {
            return;
        }

        // L1 is followed from the block after the base, so the base's L1 block must hold no unsettled checkpoint.
        if (tree.Tips.Landed.Any(checkpoint => checkpoint.Number > start.Checkpoint && checkpoint.Block == start.L1))
        {
            return;
        }

        // A late lock needs these chunks. Their old records go, since a replay would put them back into the chain.
        IEnumerable<ChunkProposal> abandoned = holdsLocks ? tree.Abandoned.After(start.Slot) : [];
        HashSet<NodeRecord> renewed = new(ReferenceEqualityComparer.Instance);
        foreach (NodeRecord record in terms(now).Concat(abandoned.Select(one => new NodeRecord.Abandoned(now, one))))
        {
            renewed.Add(record);
            journal.Record(record);
        }

        turns.Afterwards(journal.Compact(start, NeededAbove(start, renewed), Shorten, now));
        tree.Rebase(start);
    }

    /// <summary>Kept records stay in memory, so those of parked chunks must not have transactions.</summary>
    private NodeRecord Shorten(NodeRecord record) =>
        record is NodeRecord.Executed { Proposal.Header: var header }
        && tree.FindParked(header.Block.Number) is { } parked && parked.Hash == header.Hash
            ? new NodeRecord.Outlined(record.At, parked.Outline)
            : record;

    /// <summary>Selects the records that the new base does not cover. Call it from the newest to the oldest.</summary>
    private Func<NodeRecord, bool> NeededAbove(ChainStart start, HashSet<NodeRecord> renewed)
    {
        // Flashblocks of an abandoned chunk would open it again, and make its settled transactions pending.
        HashSet<(ulong Slot, uint Chunk)> chunks = [.. pending.Positions];
        chunks.UnionWith(tree.Blocks
            .Where(block => block.Proposal is not null)
            .Select(block => (block.Slot!.Value, block.Proposal!.Header.Index)));

        // An abandoned chunk or a dropped transaction can come back: only the newest record of each counts.
        HashSet<Hash256> executed = [];
        HashSet<Hash256> submitted = [];
        HashSet<Hash256> dropped = [];
        HashSet<(ulong Slot, uint Chunk)> attested = [];

        // What came before a reorganisation below the base is in the base, or has left L1.
        bool isBeforeReorg = false;
        return record => record switch
        {
            NodeRecord.Submitted { Hash: var hash } => statuses.Find(hash) is not null && submitted.Add(hash),
            NodeRecord.Intended { Payload: var intended } => isIntended(intended),
            NodeRecord.Shown { Flashblock.Payload: var shown } =>
                shown.BlockNumber > tree.Chain[0].Number && !(shown.Slot <= start.Slot)
                && chunks.Contains((shown.Slot, shown.Chunk)),
            NodeRecord.FlashblockCertified { Certificate: var newest } =>
                newest.Slot > (start.Slot ?? 0)
                && chunks.Contains((newest.Slot, newest.Chunk))
                && attested.Add((newest.Slot, newest.Chunk)),
            NodeRecord.Executed { Proposal.Header.Block: var block } => IsNewestInTree(block),
            NodeRecord.Outlined { Outline.Header.Block: var block } => IsNewestInTree(block),
            NodeRecord.Seal seal => !tree.Tips.IsOverForGood(seal.Flashblock.Payload.Slot),
            NodeRecord.Parked parked => !(parked.Slot <= start.Slot),
            NodeRecord.Abandoned or NodeRecord.Term => renewed.Contains(record),
            NodeRecord.Certified certified => !(certified.Certificate.Slot <= start.Slot),
            NodeRecord.BatchStored stored => batches?.Find(stored.Batch.Header.Hash).Batch is not null,
            NodeRecord.BatchCertified certified => batches?.Find(certified.Certificate.Header.Hash).Batch is not null,
            NodeRecord.BatchReleased released => batches?.Find(released.Batch).Batch is not null,
            NodeRecord.Agreed { Certificate: var agreed } =>
                tree.Tips.Checkpoints.Views.Find(agreed.View)?.IsCommit == agreed.IsCommit,
            NodeRecord.Locked held => !(held.Certificate.Checkpoint.Slot <= start.Slot),
            NodeRecord.Voided voided => !(voided.Checkpoint.Slot <= start.Slot),
            NodeRecord.Displaced displaced => !(displaced.Reason.Slot <= start.Slot),
            NodeRecord.CheckpointProposed proposed => !(proposed.Proposal.Header.Slot <= start.Slot),
            NodeRecord.L1Moved when isBeforeReorg => false,
            NodeRecord.L1Moved { Update: L1Update.Block moved } =>
                start.L1 is not { } l1 || moved.Id.Number > l1.Number,
            NodeRecord.L1Moved { Update: L1Update.Reorged reorged } =>
                !(isBeforeReorg = reorged.Ancestor.Number < start.L1?.Number),
            NodeRecord.PromiseLost lost => statuses.Find(lost.Transaction) is not null,
            NodeRecord.Dropped { Transaction: var transaction } =>
                statuses.Find(transaction) is { Status: TransactionStatus.Dropped } && dropped.Add(transaction),

            // What L1 has finalized is in the base. Abandoned chunks have left the tree, so their records go too.
            NodeRecord.L1Moved or NodeRecord.GaveUp => false,
            _ => false,
        };

        bool IsNewestInTree(BlockHeader block) =>
            block.Number > start.Block.Number
            && block.ComputeHash() is var hash
            && tree.Tips.FindParent(hash) is not null
            && executed.Add(hash);
    }
}
