using Cloud.Execution.Blocks;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Journaling;
using Cloud.Replica.Views;
using Cloud.Storage;
using Cloud.Storage.Journals;
using Cloud.Storage.Lmdb;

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
        string blocks = ReplicaFolder.BlocksOf(folder);
        if (FindReverted(blocks, view, end) is not { } first)
        {
            yield break;
        }

        using BlockStore store = BlockStore.OpenReadOnly(blocks);
        for (ulong number = first; number < end && store.TryGetBlock(number) is { } block; number++)
        {
            yield return block;
        }
    }

    /// <summary>The number from which all blocks of a store are intact and reverted; null for none.</summary>
    private static ulong? FindReverted(string blocks, ReplicaView view, ulong end)
    {
        ulong? first = null;
        try
        {
            if (LmdbEnvironment.Exists(blocks))
            {
                LmdbEnvironment.CheckPages(blocks, StorageRemedy.Rebuild, long.MaxValue);
                using BlockStore store = BlockStore.OpenReadOnly(blocks);
                for (ulong number = Math.Min(store.Head ?? 0, end - 1);
                    number > 0 && store.TryGetBlock(number) is { } block && IsReverted(block);
                    number--)
                {
                    first = number;
                }
            }
        }
        catch (StorageException damage) when (damage.Fault is StorageFault.CorruptFile or StorageFault.VersionMismatch)
        {
            // This store is why the folder was set aside. Its blocks were on L1, which has given them back.
            return first;
        }

        return first;

        bool IsReverted(Block block) => view.FindHeader(block.Header.Number) is { } present
            ? present.ComputeHash() != block.Hash
            : block.Header.Number > view.Latest.Number;
    }
}
