using System.Collections.Immutable;
using Cloud.Gateway.Status.Documents;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;

namespace Cloud.Gateway.Status;

/// <summary>How a transaction has come to its status.</summary>
/// <remarks>
/// Until it is attested the node has its steps, and gets them back from its journal. Then its chunk's body has them.
/// All transactions of a chunk take the later steps together, so those are the chunk's.
/// </remarks>
internal sealed class TransactionSteps(
    ReplicaNode node, SettlementBook settlement, SlotStore slots, IncidentStore incidents)
{
    /// <summary>The steps that hold: each reached after the last fall to below it.</summary>
    public static List<StatusEntry> Held(ImmutableArray<StatusEntry> history)
    {
        List<StatusEntry> held = [];
        foreach (StatusEntry entry in history)
        {
            held.RemoveAll(known => !known.Status.IsBelow(entry.Status));
            if (entry.Status.Level > 0)
            {
                held.Add(entry);
            }
        }

        return held;
    }

    /// <summary>Oldest first; none where the transaction is not known here.</summary>
    public ImmutableArray<StatusEntry> Of(in Hash256 hash, TransactionView? found)
    {
        if (found is null || found.Block.Number > slots.Tips.Attested.Number
            || slots.At(found.Block.Number) is not { } chunk || chunk.BlockHash != found.Block.Hash)
        {
            return node.FindReport(in hash) is not { } report ? LossOf(in hash)
                : report.History.IsEmpty && found is not null
                    ? [new StatusEntry(report.Status, ChainRecall.TimeOf(found.Block.Header.Timestamp), null)]
                    : report.History;
        }

        ImmutableArray<StatusEntry> own = slots.BodyOf(chunk).StepsOf(in hash).ToSteps();
        TransactionStatus attested = new TransactionStatus.Attested(chunk.Place);
        if (own.IsEmpty && !chunk.Reached.ContainsKey(Tip.Attested) && node.FindReport(in hash) is { } live)
        {
            own = [.. live.History.Where(step => !attested.IsBelow(step.Status))];
        }

        DateTimeOffset executed = chunk.ExecutedAt ?? chunk.OpenedAt;
        return
        [
            .. !own.IsEmpty ? own : [
                new(new TransactionStatus.Proposed(chunk.Place), executed, null),
                new(attested, chunk.Reached.GetValueOrDefault(Tip.Attested, executed), null)],
            .. Of(chunk),
        ];
    }

    /// <summary>A chunk's steps above attested. One that no event has told gets L1's time, or the last one.</summary>
    public List<StatusEntry> Of(ChunkRecord chunk)
    {
        List<StatusEntry> steps = [];
        CheckpointRecord? checkpoint = CheckpointOf(chunk.Slot);
        DateTimeOffset at = chunk.Reached.GetValueOrDefault(Tip.Attested, chunk.ExecutedAt ?? chunk.OpenedAt);
        for (Tip tip = Tip.Locked; tip <= Tip.Finalized && chunk.Number <= slots.Tips[tip].Number; tip++)
        {
            // What gets to L1 before its votes are here is never locked.
            bool isTold = chunk.Reached.TryGetValue(tip, out DateTimeOffset told);
            if (isTold || tip != Tip.Locked || chunk.Number > slots.Tips.Checkpointed.Number)
            {
                at = isTold ? told
                    : tip == Tip.Checkpointed && checkpoint?.Posted is { } posted ? ChainRecall.TimeOf(posted.Timestamp)
                    : tip == Tip.Proven ? checkpoint?.ProvenAt ?? at
                    : at;
                steps.Add(new StatusEntry(StatusOf(tip, chunk, checkpoint), at, null));
            }
        }

        return steps;
    }

    /// <summary>A slot's checkpoint, with what L1 says of it; null for none.</summary>
    public CheckpointRecord? CheckpointOf(ulong slot)
    {
        CheckpointRecord? record = slots.Find(slot)?.Checkpoint;
        if (record is not null)
        {
            settlement.Describe(record, isProven: record.LastBlock.Number <= slots.Tips.Proven.Number);
        }

        return record;
    }

    /// <summary>Its place on L1 has no payload's hash where it is not known.</summary>
    public static TransactionStatus StatusOf(Tip tip, ChunkRecord chunk, CheckpointRecord? checkpoint) =>
        TransactionStatuses.StatusOf(
            tip,
            chunk.Place,
            checkpoint is { Number: { } number }
            && (tip > Tip.Checkpointed ? checkpoint.ProvenIn : checkpoint.LandedIn) is L1BlockRef block
                ? new L1Proof(number, checkpoint.Hash, checkpoint.LastBlock.Number, block)
                : default);

    /// <summary>The last step of a transaction that the node has lost, once only its incident knows it.</summary>
    private ImmutableArray<StatusEntry> LossOf(in Hash256 hash)
    {
        // It may have been sent again since, and be in a block that this node lacks.
        ReplicaView view = node.View;
        return incidents.BrokenOf(hash) is [.., { Now: TransactionState.Dropped } last]
            && view.FindPrunedTransaction(in hash) is null
            && view.CanSearchSince(last.At)
                ? [new StatusEntry(TransactionStatus.Dropped.Lost, last.At, new BreakReason.DataLost())]
                : [];
    }
}
