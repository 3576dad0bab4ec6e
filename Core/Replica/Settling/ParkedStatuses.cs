using System.Collections.Immutable;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Settling;

/// <summary>Emits the status changes of parked transactions, from their stored blocks. Called in turns.</summary>
internal sealed class ParkedStatuses(BlockTree tree, IChainStorage storage, NodeJournal journal)
{
    internal void Report(ChainEffect effect, DateTimeOffset now)
    {
        if (tree.Parked.IsEmpty)
        {
            return;
        }

        if (effect is ChainEffect.Reached reached)
        {
            Report(reached.Chunks, reached.Tip, reached.Proofs, null, now);
        }
        else if (effect is ChainEffect.FellBack fall)
        {
            ImmutableArray<L1Proof> landings = [.. tree.Tips.Landed.Select(static checkpoint => checkpoint.Landed)];
            Report(fall.Chunks, fall.Lost - 1, landings, fall.Reason, now);
        }
    }

    private void Report(
        ImmutableArray<ChainChunk> chunks,
        Tip tip,
        ImmutableArray<L1Proof> proofs,
        BreakReason? broken,
        DateTimeOffset now)
    {
        foreach (ChainChunk chunk in chunks)
        {
            ulong number = chunk.Block.Number;
            if (tree.FindParked(number) is not { Transactions: > 0 } parked)
            {
                continue;
            }

            TransactionStatus status = TransactionStatuses.StatusOf(
                tip,
                new TransactionPlace(chunk.Slot, chunk.Index, parked.Hash, chunk.Block),
                proofs.FirstOrDefault(proof => proof.LastBlock >= number));

            // Only a replay meets a pruned block: the storage keeps all that are not settled.
            foreach (Transaction transaction in storage.TryGetBlock(number)?.Transactions ?? [])
            {
                StatusChange change = new(transaction.Hash, status, broken, now);
                journal.Raise(new ReplicaEvent.StatusChanged(change) { IsOfParked = true }, now);
            }
        }
    }
}
