using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Blocks;

/// <summary>Where the transactions of stored blocks are, by hash: in sorted runs, each of some blocks in a row, under the number of the last.</summary>
/// <remarks>
/// A tree by hash writes a page for nearly each transaction once it has many more pages than a block has transactions: 32 MB for a block of 8,000 after ten minutes, for which every
/// flashblock's journal record waits. A run is written in one piece, and again when it is merged with one of its size.
/// </remarks>
/// <param name="runs">Their database.</param>
/// <param name="longest">Entries of a run that is merged, at most. The default is 10 MiB; full runs move to <see cref="TransactionSegments"/>.</param>
internal sealed class TransactionRuns(LmdbDatabase runs, int longest = 1 << 18)
{
    /// <summary>Adds the next block.</summary>
    internal void Add(LmdbWriteTransaction transaction, ulong number, ImmutableArray<Transaction> transactions)
    {
        IndexEntry[] block = new IndexEntry[transactions.Length];
        for (int i = 0; i < block.Length; i++)
        {
            block[i] = new IndexEntry(transactions[i].Hash, new TransactionPlace(number, i));
        }

        Array.Sort(block);
        List<ulong> merged = [];
        int length = block.Length;
        using (LmdbCursor cursor = transaction.OpenCursor(runs))
        {
            for (bool more = cursor.MoveToLast(); more && IndexEntry.Of(cursor.UncheckedValue).Length is var older && older < 2 * length && older + length <= longest; more = cursor.MovePrevious())
            {
                merged.Add(NumberOf(cursor));
                length += older;
            }
        }

        if (length == 0)
        {
            return;
        }

        // From the end: what is merged so far stands behind the room for what is still to come.
        Span<IndexEntry> run = MemoryMarshal.Cast<byte, IndexEntry>(transaction.Reserve(runs, KeyOf(number), length * IndexEntry.Length));
        int from = length - block.Length;
        block.CopyTo(run[from..]);
        foreach (ulong older in merged)
        {
            _ = transaction.TryGet(runs, KeyOf(older), out ReadOnlySpan<byte> stored);
            from -= IndexEntry.Of(stored).Length;
            IndexEntry.Merge(IndexEntry.Of(stored), run[from..]);
        }

        Delete(transaction, merged);
    }

    /// <summary>Finds the newest place of a transaction. Its block may be gone.</summary>
    internal bool TryFind(LmdbTransaction transaction, in Hash256 hash, out TransactionPlace place)
    {
        using LmdbCursor cursor = transaction.OpenCursor(runs);
        for (bool more = cursor.MoveToLast(); more; more = cursor.MovePrevious())
        {
            if (IndexEntry.TryFind(cursor, 0, in hash, out place))
            {
                return true;
            }
        }

        place = default;
        return false;
    }

    /// <summary>Takes back the blocks from a number on.</summary>
    internal void RemoveFrom(LmdbWriteTransaction transaction, ulong number)
    {
        List<ulong> gone = [];
        List<IndexEntry> kept = [];
        using (LmdbCursor cursor = transaction.OpenCursor(runs))
        {
            for (bool more = cursor.MoveToAtLeast(KeyOf(number)); more; more = cursor.MoveNext())
            {
                gone.Add(NumberOf(cursor));
                foreach (IndexEntry entry in IndexEntry.Of(cursor.Value))
                {
                    if (entry.Place.BlockNumber < number)
                    {
                        kept.Add(entry);
                    }
                }
            }
        }

        Delete(transaction, gone);
        if (kept.Count > 0)
        {
            // Only the first of them can have begun below.
            transaction.Put(runs, KeyOf(number - 1), MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(kept)));
        }
    }

    /// <summary>The last blocks of the runs that no new block is merged with any more, oldest first.</summary>
    internal List<ulong> FindFull(LmdbTransaction transaction)
    {
        List<ulong> full = [];
        long newer = 0;
        using LmdbCursor cursor = transaction.OpenCursor(runs);
        for (bool more = cursor.MoveToLast(); more; more = cursor.MovePrevious())
        {
            if (newer > longest)
            {
                full.Add(NumberOf(cursor));
            }

            newer += IndexEntry.Of(cursor.UncheckedValue).Length;
        }

        full.Reverse();
        return full;
    }

    /// <summary>A cursor over the runs, each under <see cref="KeyOf"/> its last block.</summary>
    internal LmdbCursor OpenCursor(LmdbTransaction transaction) => transaction.OpenCursor(runs);

    private static ulong NumberOf(LmdbCursor cursor) => BinaryPrimitives.ReadUInt64BigEndian(cursor.Key);

    internal static byte[] KeyOf(ulong number)
    {
        byte[] key = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(key, number);
        return key;
    }

    internal void Delete(LmdbWriteTransaction transaction, List<ulong> numbers)
    {
        foreach (ulong number in numbers)
        {
            transaction.Delete(runs, KeyOf(number));
        }
    }
}
