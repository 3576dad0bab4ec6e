using Cloud.Replica.Blocks;
using Cloud.Replica.Recovery;
using Cloud.Settlement.Watching;
using Cloud.Storage.Lmdb;

namespace Cloud.Migrations.Steps;

/// <summary>A step that changes an LMDB file, in the transaction that also names the file's new format.</summary>
internal abstract class StoreStep : IMigrationStep
{
    private static readonly string[] Stores = ["grains", "publications", StoredWatcher.FolderName];

    public abstract string Name { get; }

    public IEnumerable<(string Path, long Bytes)> FindDue(string folder)
    {
        string replica = Path.Combine(folder, ReplicaFolder.Name);
        string[] paths =
        [
            .. Stores.Select(name => Path.Combine(folder, name)),
            ReplicaFolder.BlocksOf(replica),
            ReplicaFolder.EarlierBlocksOf(replica),
        ];
        List<(string, long)> due = [];
        foreach (string path in paths.Where(LmdbEnvironment.Exists))
        {
            using LmdbEnvironment store = Open(folder, path);
            using LmdbReadTransaction reading = store.BeginRead();
            if (LmdbFormat.Read(store, reading) is { } format && IsDue(format, store.HasChecksums))
            {
                due.Add((path, BytesFor(store, reading)));
            }
        }

        return due;
    }

    public void Run(string folder, string path, Action<double> progress)
    {
        using LmdbEnvironment store = Open(folder, path);
        store.Write(transaction =>
        {
            string format = LmdbFormat.Read(store, transaction)!;
            progress(0);
            (format, bool hasChecksums) = Change(new(folder, format, store.HasChecksums, transaction, progress));
            LmdbFormat.Write(store, transaction, format, hasChecksums);
        });
    }

    protected abstract bool IsDue(string format, bool hasChecksums);

    /// <summary>LMDB copies each page that changes, so by default the file can double.</summary>
    protected virtual long BytesFor(LmdbEnvironment store, LmdbTransaction reading) => store.UsedBytes;

    /// <summary>Changes the records. It runs again if the file must grow.</summary>
    /// <returns>What the file is afterwards.</returns>
    protected abstract (string Format, bool HasChecksums) Change(OpenStore store);

    private static LmdbEnvironment Open(string folder, string path) => LmdbEnvironment.Open(
        path, new LmdbOptions { SyncMode = LmdbSyncMode.Full, Remedy = FolderCheck.RemedyOf(folder, path) });

    /// <summary>A file inside its step's transaction. The folder is the data folder.</summary>
    protected sealed record OpenStore(
        string Folder, string Format, bool HasChecksums, LmdbWriteTransaction Transaction, Action<double> Progress);
}
