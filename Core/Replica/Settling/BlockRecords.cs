using Cloud.Replica.Attestation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;
using Cloud.Replica.Turns;
using Cloud.Replica.Verdicts;
using Cloud.Replica.Views;

namespace Cloud.Replica.Settling;

/// <summary>Releases what other parts keep for a block, once the storage has it. Called in turns only.</summary>
internal sealed class BlockRecords(
    ChunkVerdicts verdicts,
    CheckpointBook checkpoints,
    AttestedFlashblocks attested,
    ProofBook proofs,
    TransactionHistories histories,
    TurnQueue turns)
{
    /// <param name="stored">The blocks that the storage has now.</param>
    /// <param name="evicted">The blocks that have left memory with them, side branches included.</param>
    internal void Forget(ExecutedBlock[] stored, ExecutedBlock[] evicted)
    {
        foreach (ExecutedBlock old in evicted)
        {
            if (old.Proposal is { } proposal)
            {
                verdicts.Forget(proposal.Header.Hash);
            }
        }

        // After the turn's statuses are shown, so that none of them comes back.
        turns.Afterwards(() => ForgetHistories(stored));
        ulong slot = stored[^1].Slot ?? 0;
        proofs.ForgetThrough(stored[^1].Number, slot);
        checkpoints.ForgetThrough(slot);
        attested.ForgetThrough(slot == 0 ? 0 : slot - 1);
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
