using Cloud.L1.Client;
using Cloud.Settlement.Watching;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;

namespace Cloud.Migrations.Steps;

/// <summary>Formats 4 and 5 have the posting transactions, whose calldata every reader had to search.</summary>
internal sealed class PostingsStep : StoreStep
{
    private static readonly (byte Old, byte New)[] Tables = [(8, WatchLog.Postings), (11, WatchLog.EarlierPostings)];

    public override string Name => "storing the headers and blobs of postings";

    protected override bool IsDue(string format, bool hasChecksums) => format == "preconf-cloud watcher 2";

    protected override (string Format, bool HasChecksums) Change(OpenStore store)
    {
        LmdbWriteTransaction transaction = store.Transaction;
        LmdbDatabase records = transaction.OpenDatabase(RecordStore.DatabaseName);
        (double done, long most) = (0, transaction.Count(records));

        // Each move is by key, because a write may split the cursor's page.
        using LmdbCursor cursor = transaction.OpenCursor(records);
        for (ulong next = 0; TryMove(WatchLog.Blocks, next); store.Progress(++done / most))
        {
            (L1Block block, var logs, _) = WatchCodec.DecodeBlock(cursor.Value.ToArray());
            next = block.Number + 1;
            foreach (var sent in PostedCheckpoint.In(block, logs).GroupBy(static posted => posted.Transaction))
            {
                foreach ((byte old, byte table) in Tables)
                {
                    L1TransactionData[] stored = transaction.TryGet(records, RecordKey.Of(old, sent.Key), out var value)
                        ? [WatchCodec.DecodeTransaction(value.ToArray())]
                        : [];
                    foreach (PostingRecord posting in PostingRecord.AllIn(stored, sent))
                    {
                        transaction.Put(records, RecordKey.Of(table, posting.Id), WatchCodec.Encode(posting));
                    }
                }
            }
        }

        foreach ((byte old, _) in Tables)
        {
            while (TryMove(old, 0))
            {
                transaction.Delete(records, cursor.Key.ToArray());
            }
        }

        return ("preconf-cloud watcher 3", store.HasChecksums);

        bool TryMove(byte table, ulong from) =>
            cursor.MoveToAtLeast(RecordKey.Of(table, from)) && cursor.Key[0] == table;
    }
}
