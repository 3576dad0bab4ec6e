using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Blocks;
using Cloud.Replica.Blocks;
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
    /// <param name="unreadable">Told the folder and the number of blocks that are left out as damaged, if any.</param>
    internal static IEnumerable<Block> ReadRevertedBlocks(
        string folder, ReplicaView view, ulong end = ulong.MaxValue, Action<string, ulong>? unreadable = null)
    {
        using SalvagedBlocks earlier = new(ReplicaFolder.EarlierBlocksOf(folder));
        using SalvagedBlocks main = new(ReplicaFolder.BlocksOf(folder));

        // Blocks before a snapshot were shown only once they led to it. Until then they may be of a dead fork.
        bool wasShown = earlier.Range is (_, var top)
            && (main.TryGetHeader(top + 1)?.ParentHash ?? main.TryGetHeader(top)?.ComputeHash()) is { } parent
            && earlier.Has(top, parent);
        foreach (Block block in ((SalvagedBlocks[])(wasShown ? [earlier, main] : [main]))
            .SelectMany(store => ReadReverted(store, view, end, count => unreadable?.Invoke(folder, count))))
        {
            yield return block;
        }
    }

    private static IEnumerable<Block> ReadReverted(
        SalvagedBlocks store, ReplicaView view, ulong end, Action<ulong> unreadable)
    {
        (ulong first, ulong last) = store.Range ?? default;
        last = Math.Min(last, end - 1);
        ulong kept = last;
        while (kept >= Math.Max(first, 1) && MayBeReverted(kept))
        {
            kept--;
        }

        ulong lost = 0;
        for (ulong number = kept + 1; number <= last; number++)
        {
            if (store.TryGetBlock(number) is { } block)
            {
                yield return block;
            }
            else
            {
                lost++;
            }
        }

        if (lost > 0)
        {
            unreadable(lost);
        }

        bool MayBeReverted(ulong number) => view.FindHeader(number) is { } present
            ? !store.Has(number, present.ComputeHash())
            : number > view.Latest.Number;
    }
}
