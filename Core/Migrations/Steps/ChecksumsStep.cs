using Cloud.Storage.Lmdb;

namespace Cloud.Migrations.Steps;

/// <summary>Formats 1 to 3 have records without checksums.</summary>
internal sealed class ChecksumsStep : StoreStep
{
    public override string Name => "adding checksums";

    protected override bool IsDue(string format, bool hasChecksums) => !hasChecksums;

    protected override (string Format, bool HasChecksums) Change(OpenStore store)
    {
        LmdbWriteTransaction transaction = store.Transaction;
        LmdbDatabase[] databases = [.. transaction.ListDatabases().Select(transaction.OpenDatabase)];
        (double done, long all) = (0, databases.Sum(transaction.Count));
        foreach (LmdbDatabase database in databases)
        {
            using LmdbCursor cursor = transaction.OpenCursor(database);
            for (bool more = cursor.MoveToFirst(); more; more = cursor.MoveNext())
            {
                byte[] key = cursor.Key.ToArray();
                byte[] stored = new byte[RecordChecksums.StoredLength(cursor.Value.Length)];
                cursor.Value.CopyTo(RecordChecksums.RoomOf(stored));
                RecordChecksums.Seal(stored, RecordChecksums.SeedOf(key, stored.Length));
                transaction.Put(database, key, stored);

                // The write may have split the cursor's page.
                _ = cursor.MoveToAtLeast(key);
                store.Progress(++done / all);
            }
        }

        return (store.Format, true);
    }
}
