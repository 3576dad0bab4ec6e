using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Views;

namespace Cloud.Replica.Node;

/// <summary>Moves settled blocks from memory to storage, and releases what was kept for them.</summary>
internal sealed class SettledBlocks(
    BlockTree tree,
    IChainStorage storage,
    NodeJournal journal,
    JournalCompaction compaction,
    TurnQueue turns,
    WorkLane lane,
    CurrentView view,
    ChunkVerdicts verdicts,
    CheckpointBook checkpoints,
    AttestedFlashblocks attested,
    ProofBook proofs,
    TransactionHistories histories)
{
    /// <summary>Stores what is settled. While a journal is replayed, at once.</summary>
    internal void Store()
    {
        if (tree.BeginStoring() is not { } blocks)
        {
            return;
        }

        if (journal.IsReplaying)
        {
            storage.Store(blocks);
            Stored(blocks, journal.ReplayTime);
            return;
        }

        lane.Enqueue(
            () =>
            {
                storage.Store(blocks);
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
        foreach (ExecutedBlock old in tree.EndStoring(blocks))
        {
            if (old.Proposal is { } proposal)
            {
                verdicts.Forget(proposal.Header.Hash);
            }
        }

        // After the turn's statuses are shown, so that none of them comes back.
        turns.Afterwards(() => ForgetHistories(blocks));
        proofs.ForgetThrough(last.Number, last.Slot ?? 0);
        checkpoints.ForgetThrough(last.Slot ?? 0);
        attested.ForgetThrough((last.Slot ?? 0) == 0 ? 0 : last.Slot!.Value - 1);
        view.Change();
        journal.Raise(new ReplicaEvent.Stored(last.Id), now);
        if (tree.HasUnstored)
        {
            Store();
        }
        else
        {
            compaction.CompactIfLong(now);
        }
    }

    private void ForgetHistories(ExecutedBlock[] blocks)
    {
        foreach (ExecutedBlock block in blocks)
        {
            foreach (Hash256 transaction in block.Proposal?.Header.Transactions ?? [])
            {
                histories.Remove(transaction);
            }
        }
    }
}
