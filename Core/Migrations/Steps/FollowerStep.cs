using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;

namespace Cloud.Migrations.Steps;

/// <summary>In formats 1 to 5 the node's prover has a state of its own, whose block names its bookmark.</summary>
/// <remarks>The bookmark stays, because L1 may no longer have the blobs below it.</remarks>
internal sealed class FollowerStep : IMigrationStep
{
    // The second is what an interrupted start from a snapshot has left.
    private static readonly string[] Folders = ["follower", "follower.snapshot"];

    public string Name => "deleting the prover's copy of the state";

    public IEnumerable<(string Path, long Bytes)> FindDue(string folder) =>
        [.. Folders.Select(name => (Path.Combine(folder, name), 0L)).Where(static one => Directory.Exists(one.Item1))];

    public void Run(string folder, string path, Action<double> progress)
    {
        progress(0);
        string watcher = Path.Combine(folder, StoredWatcher.FolderName);
        if (LmdbEnvironment.Exists(watcher))
        {
            using LmdbEnvironment store =
                LmdbEnvironment.Open(watcher, StoredWatcher.Store with { HasChecksums = true });
            store.Write(RenameBookmark);
            store.Sync();
        }

        Directory.Delete(path, recursive: true);
        DurableFolder.Flush(folder);
    }

    /// <summary>A crash can have left two. The prover has followed both, so either will do.</summary>
    private static void RenameBookmark(LmdbWriteTransaction transaction)
    {
        LmdbDatabase records = transaction.OpenDatabase(RecordStore.DatabaseName);
        List<(byte[] Key, byte[] Value)> found = [];
        using (LmdbCursor cursor = transaction.OpenCursor(records))
        {
            for (bool has = cursor.MoveToAtLeast(RecordKey.Of(WatchLog.Bookmarks, default(Hash256)));
                has && cursor.Key[0] == WatchLog.Bookmarks;
                has = cursor.MoveNext())
            {
                found.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
            }
        }

        found.ForEach(old => transaction.Delete(records, old.Key));
        if (found is [var first, ..])
        {
            transaction.Put(records, RecordKey.Of(WatchLog.Bookmarks, SharedState.BookmarkName), first.Value);
        }
    }
}
