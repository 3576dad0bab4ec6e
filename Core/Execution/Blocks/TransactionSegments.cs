using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Blocks;

/// <summary>The old part of the transaction index. It keeps a lookup logarithmic in the chain's length.</summary>
/// <remarks>
/// 16 full runs of <see cref="TransactionRuns"/> become a segment of level 1, and 16 segments become one of the next
/// level. A segment of level n has 16^n shards by the first n nibbles of the hash, so a shard is as long as a run and a
/// lookup reads one shard of each segment. A merge writes one shard at a time and resumes after a restart.
/// </remarks>
/// <param name="runs">The runs, which are level 0.</param>
/// <param name="segments">For each segment, from the oldest to the newest, how many shards are written.</param>
/// <param name="shards">The entries, by segment and shard.</param>
internal sealed class TransactionSegments(TransactionRuns runs, LmdbDatabase segments, LmdbDatabase shards)
{
    private const int NibbleBits = 4;
    private const int FanIn = 1 << NibbleBits;

    /// <summary>Finds the newest place of a transaction in the segments.</summary>
    internal bool TryFind(LmdbTransaction transaction, in Hash256 hash, out TransactionPlace place)
    {
        using LmdbCursor cursor = transaction.OpenCursor(segments);
        using LmdbCursor shard = transaction.OpenCursor(shards);
        for (bool more = cursor.MoveToLast(); more; more = cursor.MovePrevious())
        {
            Segment segment = Segment.Read(cursor.Key);
            byte[] key = segment.KeyOf(segment.ShardOf(in hash));
            if (shard.MoveToAtLeast(key) && shard.Key.SequenceEqual(key)
                && IndexEntry.TryFind(shard, segment.Level * NibbleBits, in hash, out place))
            {
                return true;
            }
        }

        place = default;
        return false;
    }

    /// <summary>Writes the next shard of a merge that is due.</summary>
    /// <returns>False where no merge is due.</returns>
    internal bool MergeStep(LmdbWriteTransaction transaction)
    {
        if (FindDue(transaction) is not { } sources)
        {
            return false;
        }

        Segment target = new(sources[0].Level + 1, sources[^1].LastBlock);
        uint shard = transaction.TryGet(segments, target.Key, out ReadOnlySpan<byte> written)
            ? BinaryPrimitives.ReadUInt32BigEndian(written)
            : 0;
        int length = 0;
        foreach (Segment source in sources)
        {
            length += Slice(transaction, source, target, shard).Length;
        }

        if (length > 0)
        {
            Span<IndexEntry> merged = MemoryMarshal.Cast<byte, IndexEntry>(
                transaction.Reserve(shards, target.KeyOf(shard), length * IndexEntry.Length));
            foreach (Segment source in sources)
            {
                ReadOnlySpan<IndexEntry> slice = Slice(transaction, source, target, shard);
                length -= slice.Length;
                IndexEntry.Merge(slice, merged[length..]);
            }
        }

        BinaryPrimitives.WriteUInt32BigEndian(transaction.Reserve(segments, target.Key, sizeof(uint)), shard + 1);
        if ((shard + 1) % FanIn == 0)
        {
            foreach (Segment source in sources)
            {
                Delete(transaction, source, shard / FanIn);
            }
        }

        return true;
    }

    /// <summary>The oldest 16 of the lowest level that has so many; null where none has.</summary>
    private Segment[]? FindDue(LmdbTransaction transaction)
    {
        List<Segment> all = [.. runs.FindFull(transaction).Select(static last => new Segment(0, last))];
        using (LmdbCursor cursor = transaction.OpenCursor(segments))
        {
            for (bool more = cursor.MoveToFirst(); more; more = cursor.MoveNext())
            {
                Segment segment = Segment.Read(cursor.Key);
                if (BinaryPrimitives.ReadUInt32BigEndian(cursor.Value) == segment.Shards)
                {
                    all.Add(segment);
                }
            }
        }

        return all.GroupBy(static segment => segment.Level)
            .Where(static level => level.Count() >= FanIn)
            .MinBy(static level => level.Key)?.Take(FanIn).ToArray();
    }

    /// <summary>The entries of a source that belong into a shard of the target.</summary>
    private ReadOnlySpan<IndexEntry> Slice(LmdbTransaction transaction, Segment source, Segment target, uint shard)
    {
        using LmdbCursor cursor = source.Level == 0 ? runs.OpenCursor(transaction) : transaction.OpenCursor(shards);
        byte[] key = source.Level == 0 ? TransactionRuns.KeyOf(source.LastBlock) : source.KeyOf(shard / FanIn);
        if (!cursor.MoveToAtLeast(key) || !cursor.Key.SequenceEqual(key))
        {
            return default;
        }

        // The entries on both sides of the slice have decided its bounds, so they are checked too.
        ReadOnlySpan<IndexEntry> entries = IndexEntry.Of(cursor.UncheckedValue);
        (int from, int to) = (StartOf(entries, target, shard), StartOf(entries, target, shard + 1));
        cursor.CheckValue(Math.Max(0, Math.Min(from, to) - 1) * IndexEntry.Length, (to + 1) * IndexEntry.Length);
        return entries[from..to];
    }

    private static int StartOf(ReadOnlySpan<IndexEntry> entries, Segment target, uint shard)
    {
        (int low, int high) = (0, entries.Length);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = target.ShardOf(in entries[middle].Hash) >= shard ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    private void Delete(LmdbWriteTransaction transaction, Segment source, uint shard)
    {
        if (source.Level == 0)
        {
            runs.Delete(transaction, [source.LastBlock]);
            return;
        }

        transaction.Delete(shards, source.KeyOf(shard));
        if (shard + 1 == source.Shards)
        {
            transaction.Delete(segments, source.Key);
        }
    }

    private readonly record struct Segment(int Level, ulong LastBlock)
    {
        private const int KeyLength = 1 + sizeof(ulong);

        internal uint Shards => 1u << (Level * NibbleBits);

        internal byte[] Key => KeyOf(0)[..KeyLength];

        internal static Segment Read(ReadOnlySpan<byte> key) =>
            new(byte.MaxValue - key[0], BinaryPrimitives.ReadUInt64BigEndian(key[1..]));

        internal uint ShardOf(in Hash256 hash) => (uint)(IndexEntry.LeadOf(in hash) >> (64 - (Level * NibbleBits)));

        /// <summary>Higher levels hold older blocks, so they sort first.</summary>
        internal byte[] KeyOf(uint shard)
        {
            byte[] key = new byte[KeyLength + sizeof(uint)];
            key[0] = (byte)(byte.MaxValue - Level);
            BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), LastBlock);
            BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(KeyLength), shard);
            return key;
        }
    }
}
