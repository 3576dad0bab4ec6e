using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Blocks;

/// <summary>Where the transactions of stored blocks are, by hash: in sorted runs, each of some blocks in a row, under the number of the last.</summary>
/// <remarks>
/// A tree by hash writes a page for nearly each transaction once it has many more pages than a block has transactions: 32 MB for a block of 8,000 after ten minutes, for which every
/// flashblock's journal record waits. A run is written in one piece, and again when it is merged with one of its size.
/// </remarks>
/// <param name="runs">Their database.</param>
/// <param name="longest">Entries of a run that is merged, at most. The default is 10 MiB; a search for an unknown hash looks into a run for each 130,000 to 260,000 transactions.</param>
internal sealed class TransactionRuns(LmdbDatabase runs, int longest = 1 << 18)
{
    /// <summary>Adds the next block.</summary>
    internal void Add(LmdbWriteTransaction transaction, ulong number, ImmutableArray<Transaction> transactions)
    {
        Entry[] block = new Entry[transactions.Length];
        for (int i = 0; i < block.Length; i++)
        {
            block[i] = new Entry(transactions[i].Hash, new TransactionPlace(number, i));
        }

        Array.Sort(block);
        List<ulong> merged = [];
        int length = block.Length;
        using (LmdbCursor cursor = transaction.OpenCursor(runs))
        {
            for (bool more = cursor.MoveToLast(); more && EntriesOf(cursor.Value).Length is var older && older < 2 * length && older + length <= longest; more = cursor.MovePrevious())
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
        Span<Entry> run = MemoryMarshal.Cast<byte, Entry>(transaction.Reserve(runs, KeyOf(number), length * Entry.Length));
        int from = length - block.Length;
        block.CopyTo(run[from..]);
        foreach (ulong older in merged)
        {
            _ = transaction.TryGet(runs, KeyOf(older), out ReadOnlySpan<byte> stored);
            from -= EntriesOf(stored).Length;
            Merge(EntriesOf(stored), run[from..]);
        }

        Delete(transaction, merged);
    }

    /// <summary>Finds the newest place of a transaction. Its block may be gone.</summary>
    internal bool TryFind(LmdbTransaction transaction, in Hash256 hash, out TransactionPlace place)
    {
        using LmdbCursor cursor = transaction.OpenCursor(runs);
        for (bool more = cursor.MoveToLast(); more; more = cursor.MovePrevious())
        {
            ReadOnlySpan<Entry> run = EntriesOf(cursor.Value);
            if (FirstAbove(run, in hash) is > 0 and var above && run[above - 1].Hash == hash)
            {
                place = run[above - 1].Place;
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
        List<Entry> kept = [];
        using (LmdbCursor cursor = transaction.OpenCursor(runs))
        {
            for (bool more = cursor.MoveToAtLeast(KeyOf(number)); more; more = cursor.MoveNext())
            {
                gone.Add(NumberOf(cursor));
                foreach (Entry entry in EntriesOf(cursor.Value))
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

    /// <summary>Lets go of the runs that end below a block.</summary>
    internal void RemoveBefore(LmdbWriteTransaction transaction, ulong number)
    {
        List<ulong> gone = [];
        using (LmdbCursor cursor = transaction.OpenCursor(runs))
        {
            for (bool more = cursor.MoveToFirst(); more && NumberOf(cursor) < number; more = cursor.MoveNext())
            {
                gone.Add(NumberOf(cursor));
            }
        }

        Delete(transaction, gone);
    }

    private static ReadOnlySpan<Entry> EntriesOf(ReadOnlySpan<byte> stored) => MemoryMarshal.Cast<byte, Entry>(stored);

    private static ulong NumberOf(LmdbCursor cursor) => BinaryPrimitives.ReadUInt64BigEndian(cursor.Key);

    private static byte[] KeyOf(ulong number)
    {
        byte[] key = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(key, number);
        return key;
    }

    /// <summary>Merges a run into one that begins with room for it.</summary>
    private static void Merge(ReadOnlySpan<Entry> older, Span<Entry> run)
    {
        int at = 0;
        int newer = older.Length;
        foreach (ref readonly Entry entry in older)
        {
            while (newer < run.Length && run[newer].CompareTo(entry) < 0)
            {
                run[at++] = run[newer++];
            }

            run[at++] = entry;
        }
    }

    /// <summary>Begins where hashes that are spread evenly would have it, so that few pages are read; takes twice a bisection's steps at most where they are not.</summary>
    private static int FirstAbove(ReadOnlySpan<Entry> run, in Hash256 hash)
    {
        int low = (int)Math.BigMul(BinaryPrimitives.ReadUInt64BigEndian(Hash256.AsSpan(in hash)), (ulong)run.Length, out _);
        int high = low;
        for (int step = 64; low > 0 && run[low - 1].Hash > hash; step *= 2)
        {
            (low, high) = (Math.Max(0, low - step), low);
        }

        for (int step = 64; high < run.Length && run[high].Hash <= hash; step *= 2)
        {
            (low, high) = (high, Math.Min(run.Length, high + step));
        }

        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = run[middle].Hash > hash ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    private void Delete(LmdbWriteTransaction transaction, List<ulong> numbers)
    {
        foreach (ulong number in numbers)
        {
            transaction.Delete(runs, KeyOf(number));
        }
    }

    /// <summary>As it is stored: the hash, then in 8 bytes of the machine's order, as LMDB's own, the block's number above 20 bits of index.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly struct Entry(Hash256 hash, TransactionPlace place) : IComparable<Entry>
    {
        internal const int Length = Hash256.Length + sizeof(ulong);
        private const int IndexBits = 20;

        internal readonly Hash256 Hash = hash;
        private readonly ulong _place = (place.BlockNumber << IndexBits) | (uint)place.Index;

        internal TransactionPlace Place => new(_place >> IndexBits, (int)(_place & ((1 << IndexBits) - 1)));

        public int CompareTo(Entry other) => Hash.CompareTo(other.Hash) is var order and not 0 ? order : _place.CompareTo(other._place);
    }
}
