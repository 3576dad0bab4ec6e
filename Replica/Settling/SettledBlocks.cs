using Cloud.Protocol.Primitives;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Node;

/// <summary>Moves settled blocks from memory to storage, and starts the journal anew when most of it is not needed any more.</summary>
internal sealed class SettledBlocks(ReplicaParts parts)
{
    private readonly BlockTree _tree = parts.Tree;
    private readonly NodeJournal _journal = parts.Journal;

    /// <summary>Stores what is settled. While a journal is replayed, at once.</summary>
    internal void Store()
    {
        if (_tree.BeginStoring() is not { } blocks)
        {
            return;
        }

        if (_journal.IsReplaying)
        {
            parts.Storage.Store(blocks);
            Stored(blocks, _journal.ReplayTime);
            return;
        }

        parts.Lane.Enqueue(
            () =>
            {
                parts.Storage.Store(blocks);
                return blocks;
            },
            (result, now) =>
            {
                if (result is Exception defect)
                {
                    throw new InvalidOperationException("Settled blocks cannot be stored.", defect);
                }

                Stored(blocks, now);
            });
    }

    private void Stored(ExecutedBlock[] blocks, DateTimeOffset now)
    {
        ExecutedBlock last = blocks[^1];
        foreach (ExecutedBlock old in _tree.EndStoring(blocks))
        {
            if (old.Proposal is { } proposal)
            {
                parts.Verdicts.Forget(proposal.Header.Hash);
            }
        }

        // After the turn's statuses are shown, so that none of them comes back.
        parts.Turns.Afterwards(() => ForgetHistories(blocks));
        parts.Proofs.ForgetThrough(last.Number, last.Slot ?? 0);
        parts.Checkpoints.ForgetThrough(last.Slot ?? 0);
        parts.Attested.ForgetThrough((last.Slot ?? 0) == 0 ? 0 : last.Slot!.Value - 1);
        parts.View.Change();
        _journal.Raise(new ReplicaEvent.Stored(last.Id), now);
        if (_tree.HasUnstored)
        {
            Store();
        }
        else
        {
            CompactIfLong(now);
        }
    }

    private void ForgetHistories(ExecutedBlock[] blocks)
    {
        foreach (ExecutedBlock block in blocks)
        {
            foreach (Hash256 transaction in block.Proposal?.Header.Transactions ?? [])
            {
                parts.Histories.Remove(transaction);
            }
        }
    }

    private void CompactIfLong(DateTimeOffset now)
    {
        ChainStart start = _tree.Tips.Restart;

        // On a busy chain what is needed is more than that by itself, and all of it is looked at each time.
        if (_journal.IsReplaying || _journal.Length - _journal.Kept <= Math.Max(parts.Options.CompactAfter, _journal.Kept / 2) || start.Block != _tree.Chain[0].Id
            || _tree.Tips.Landed.Any(checkpoint => checkpoint.Number > start.Checkpoint && checkpoint.Block == start.L1))
        {
            // The last: L1 is followed from the block after the one at which the journal starts, which has more to say than is settled.
            return;
        }

        parts.Turns.Afterwards(_journal.Compact(start, NeededAbove(start), now));
        _tree.Rebase(start);
    }

    /// <summary>Tells which records say more than a new base does, asked from the newest to the oldest.</summary>
    private Func<NodeRecord, bool> NeededAbove(ChainStart start)
    {
        // Flashblocks of a chunk that was given up would open it again.
        HashSet<(ulong Slot, uint Chunk)> chunks = [.. parts.Pending.Positions];
        chunks.UnionWith(_tree.Blocks.Where(block => block.Proposal is not null).Select(block => (block.Slot!.Value, block.Proposal!.Header.Index)));

        // A chunk that was given up can come back, and a transaction that was dropped, to be dropped again: of each the newest record counts.
        HashSet<Hash256> executed = [];
        HashSet<Hash256> submitted = [];
        HashSet<Hash256> dropped = [];
        HashSet<(ulong Slot, uint Chunk)> attested = [];
        return record => record switch
        {
            NodeRecord.Submitted { Hash: var hash } => parts.Statuses.Find(hash) is not null && submitted.Add(hash),
            NodeRecord.Intended { Payload: var intended } => parts.Own.IsIntended(intended),
            NodeRecord.Shown { Flashblock.Payload: var shown } => shown.BlockNumber > start.Block.Number && chunks.Contains((shown.Slot, shown.Chunk)),
            NodeRecord.FlashblockCertified { Certificate: var newest } =>
                newest.Slot > (start.Slot ?? 0) && chunks.Contains((newest.Slot, newest.Chunk)) && attested.Add((newest.Slot, newest.Chunk)),
            NodeRecord.Executed { Proposal.Header.Block: var block } =>
                block.Number > start.Block.Number && block.ComputeHash() is var hash && _tree.Tips.FindParent(hash) is not null && executed.Add(hash),
            NodeRecord.Certified certified => certified.Certificate.Slot > (start.Slot ?? 0),
            NodeRecord.BatchStored stored => parts.Batches?.Find(stored.Batch.Header.Hash).Batch is not null,
            NodeRecord.BatchCertified certified => parts.Batches?.Find(certified.Certificate.Header.Hash).Batch is not null,
            NodeRecord.Locked held => held.Certificate.Checkpoint.Slot > (start.Slot ?? 0),
            NodeRecord.CheckpointProposed proposed => proposed.Proposal.Header.Slot > (start.Slot ?? 0),
            NodeRecord.L1Moved { Update: L1Update.Block moved } => start.L1 is not { } l1 || moved.Id.Number > l1.Number,
            NodeRecord.L1Moved { Update: L1Update.Reorged reorged } => start.L1 is not { } l1 || reorged.Ancestor.Number >= l1.Number,
            NodeRecord.Dropped { Transaction: var transaction } =>
                parts.Statuses.Find(transaction) is { Status: TransactionStatus.Dropped } && dropped.Add(transaction),

            // What L1 has made final is settled and in the base. Chunks that were given up are not in the tree any more: none of their records is kept.
            NodeRecord.L1Moved or NodeRecord.GaveUp => false,
            _ => false,
        };
    }
}
