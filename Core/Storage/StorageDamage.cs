using System.Collections.Immutable;

namespace Cloud.Storage;

/// <summary>Tells a folder's owner of damage that any reader finds in it. Thread-safe.</summary>
/// <remarks>
/// The reader may be an RPC call, which turns the exception into an error response. The owner still has to stop.
/// </remarks>
public static class StorageDamage
{
    private static ImmutableList<Watcher> _watchers = [];

    /// <summary>Watches a folder and everything below it.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="found">Runs on the reader's thread, before its exception is thrown. It must not block.</param>
    /// <returns>Ends the watch when it is disposed.</returns>
    public static IDisposable Watch(string folder, Action<StorageException> found)
    {
        Watcher watcher = new(folder, found);
        ImmutableInterlocked.Update(ref _watchers, all => all.Add(watcher));
        return watcher;
    }

    /// <summary>Reports damage to the watchers of a file.</summary>
    /// <param name="file">The damaged file or folder.</param>
    /// <param name="rule">What was found.</param>
    /// <param name="remedy">What an operator can do.</param>
    /// <returns>The exception for the reader to throw.</returns>
    public static StorageException Report(string file, string rule, string remedy)
    {
        StorageException damage = new(StorageFault.CorruptFile, file, rule, remedy);
        foreach (Watcher watcher in Volatile.Read(ref _watchers))
        {
            if (IsIn(watcher.Folder, file))
            {
                watcher.Found(damage);
            }
        }

        return damage;
    }

    /// <summary>Whether a path is a folder or lies below it.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="path">The path.</param>
    /// <returns>True for the folder itself too.</returns>
    public static bool IsIn(string folder, string path) =>
        WithSeparator(path).StartsWith(WithSeparator(folder), StringComparison.Ordinal);

    private static string WithSeparator(string path) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) + Path.DirectorySeparatorChar;

    private sealed class Watcher(string folder, Action<StorageException> found) : IDisposable
    {
        internal string Folder => folder;

        internal Action<StorageException> Found => found;

        public void Dispose() => ImmutableInterlocked.Update(ref _watchers, all => all.Remove(this));
    }
}
