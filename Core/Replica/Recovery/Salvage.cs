using Cloud.Execution.Blocks;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Journaling;
using Cloud.Replica.Views;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Recovery;

/// <summary>Reads what is intact in a replica's folder that a repair has set aside.</summary>
internal static class Salvage
{
    /// <summary>The journal's records, oldest first.</summary>
    internal static List<NodeRecord> ReadJournal(string folder) =>
        Decode(Journal.Salvage(ReplicaFolder.JournalOf(folder)));

    /// <inheritdoc cref="ReadJournal"/>
    internal static List<NodeRecord> Decode(IEnumerable<JournalRecord> journal)
    {
        SortedDictionary<long, NodeRecord> records = [];
        foreach (JournalRecord stored in journal)
        {
            if (NodeRecordCodec.Decode(stored.Content.Span, SubmittedBefore) is { } record)
            {
                records[stored.Sequence] = record;
            }

            Bytes? SubmittedBefore(long distance) =>
                records.GetValueOrDefault(stored.Sequence - distance) is NodeRecord.Submitted submitted
                    ? submitted.Raw
                    : default(Bytes?);
        }

        return [.. records.Values.Select(static record => record is NodeRecord.Copy copy ? copy.Record : record)];
    }

    /// <summary>The settled blocks that the rebuilt chain does not have, oldest first.</summary>
    /// <remarks>They are read one at a time, because a revocation takes weeks of blocks back.</remarks>
    /// <param name="folder">The former folder.</param>
    /// <param name="view">The rebuilt chain. Blocks below its snapshot are left out until it has their headers.</param>
    /// <param name="end">The number of the first block to leave out, from 1.</param>
    internal static IEnumerable<Block> ReadRevertedBlocks(string folder, ReplicaView view, ulong end = ulong.MaxValue)
    {
        using SalvagedBlocks store = new(ReplicaFolder.BlocksOf(folder));
        ulong last = Math.Min(store.Head ?? 0, end - 1);
        ulong kept = last;
        while (kept > 0 && store.TryGetBlock(kept) is { } block && IsReverted(block))
        {
            kept--;
        }

        for (ulong number = kept + 1; number <= last && store.TryGetBlock(number) is { } block; number++)
        {
            yield return block;
        }

        bool IsReverted(Block block) => view.FindHeader(block.Header.Number) is { } present
            ? present.ComputeHash() != block.Hash
            : block.Header.Number > view.Latest.Number;
    }
}
