using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Migrations.Steps;

/// <summary>Moves some stores from LMDB to RocksDB. The new files grow beside the old one, which goes last.</summary>
/// <param name="stores">Their paths in a data folder.</param>
internal abstract class LeaveLmdbStep(params string[] stores) : IMigrationStep
{
    public abstract string Name { get; }

    public IEnumerable<(string Path, long Bytes)> FindDue(string folder) =>
    [
        .. from path in stores.Select(name => Path.Combine(folder, name))
           where LmdbEnvironment.Exists(path)
           select (path, FileOf(path) is { Exists: true } file ? file.Length : 0),
    ];

    public virtual void Run(string folder, string path, Action<double> progress)
    {
        progress(0);
        LmdbEnvironment.CheckPages(path, StorageRemedy.Rebuild, long.MaxValue);
        DeleteFiles(path, name => name is not (LmdbEnvironment.DataFileName or DirectoryLock.FileName));
        LmdbOptions options = new() { IsReadOnly = true, Remedy = StorageRemedy.Rebuild };
        using (LmdbEnvironment old = LmdbEnvironment.Open(path, options))
        {
            using LmdbReadTransaction reading = old.BeginRead();
            Convert(reading, path, progress);
        }

        DeleteFiles(path, static name => name == "lock.mdb");
        FileOf(path).Delete();
        DurableFolder.Flush(path);
    }

    protected static FileInfo FileOf(string path) => new(Path.Combine(path, LmdbEnvironment.DataFileName));

    /// <summary>Writes the new store into the old one's folder, and makes it durable.</summary>
    protected abstract void Convert(LmdbTransaction old, string path, Action<double> progress);

    private static void DeleteFiles(string path, Func<string, bool> isGone) =>
        Array.ForEach([.. Directory.GetFiles(path).Where(file => isGone(Path.GetFileName(file)))], File.Delete);
}
