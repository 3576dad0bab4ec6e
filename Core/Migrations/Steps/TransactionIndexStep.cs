using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Cloud.Execution.Blocks;
using Cloud.Storage.Lmdb;

namespace Cloud.Migrations.Steps;

/// <summary>Formats 1 and 2 have a tree of transactions by hash, which formats 3 to 5 kept beside their runs.</summary>
internal sealed class TransactionIndexStep : StoreStep
{
    private const string Tree = "transactions";
    private const int RunLength = 1 << 18;

    public override string Name => "moving the index of transactions";

    protected override bool IsDue(string format, bool hasChecksums) =>
        format is "preconf-blocks/1" or "preconf-blocks/2";

    protected override long BytesFor(LmdbEnvironment store, LmdbTransaction reading) =>
        reading.FindDatabase(Tree) is { } tree ? 2 * IndexEntry.Length * reading.Count(tree) : 0;

    protected override (string Format, bool HasChecksums) Change(OpenStore store)
    {
        LmdbWriteTransaction transaction = store.Transaction;
        (LmdbDatabase tree, LmdbDatabase runs) =
            (transaction.OpenDatabase(Tree), transaction.OpenDatabase("transaction runs"));
        SortedDictionary<ulong, int> blocks = [];
        Visit(entry => blocks[entry.Place.BlockNumber] = blocks.GetValueOrDefault(entry.Place.BlockNumber) + 1);

        // The tree's blocks are older than those of all runs. One pass for each run keeps only that run in memory.
        (ulong first, int length, int done) = (0, 0, 0);
        foreach ((ulong last, int count) in blocks)
        {
            length += count;
            if (++done == blocks.Count || length >= RunLength)
            {
                List<IndexEntry> run = new(length);
                Visit(entry =>
                {
                    if (entry.Place.BlockNumber >= first && entry.Place.BlockNumber <= last)
                    {
                        run.Add(entry);
                    }
                });
                run.Sort();
                transaction.Put(
                    runs, TransactionRuns.KeyOf(last), MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(run)));
                (first, length) = (last + 1, 0);
                store.Progress((double)done / blocks.Count);
            }
        }

        transaction.Clear(tree);

        // Formats 1 to 3 lack these, and a process that only reads cannot add them.
        foreach (string name in (string[])["transaction segments", "transaction shards", "headers", "ancestors"])
        {
            _ = transaction.OpenDatabase(name);
        }

        return ("preconf-blocks/3", store.HasChecksums);

        void Visit(Action<IndexEntry> visit)
        {
            using LmdbCursor cursor = transaction.OpenCursor(tree);
            for (bool more = cursor.MoveToFirst(); more; more = cursor.MoveNext())
            {
                TransactionPlace place = new(
                    BinaryPrimitives.ReadUInt64BigEndian(cursor.Value),
                    BinaryPrimitives.ReadInt32BigEndian(cursor.Value[sizeof(ulong)..]));
                visit(new IndexEntry(new Hash256(cursor.Key), place));
            }
        }
    }
}
