using System.Runtime.InteropServices;

namespace Cloud.Storage;

/// <summary>Makes the entries of a folder durable: without it a power loss can undo a rename.</summary>
public static class DurableFolder
{
    // O_RDONLY is 0 everywhere and opens folders too. O_DIRECTORY differs by CPU: its x64 value is O_DIRECT on ARM64.
    private const int ReadOnly = 0;

    /// <summary>Returns when the folder's entries are on disk.</summary>
    /// <param name="folder">The folder.</param>
    /// <exception cref="StorageException">It cannot be opened or synchronized.</exception>
    public static void Flush(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        int descriptor = JournalNative.Open(folder, ReadOnly);
        if (descriptor < 0)
        {
            throw StorageException.FromErrno(folder, Marshal.GetLastPInvokeError(), "open");
        }

        int result = JournalNative.Synchronize(descriptor);
        int error = Marshal.GetLastPInvokeError();
        _ = JournalNative.Close(descriptor);
        if (result != 0)
        {
            throw StorageException.FromErrno(folder, error, "fsync");
        }
    }

    /// <summary>Renames a file within its folder, replacing what has that name, and flushes the folder.</summary>
    /// <param name="draft">The file, already flushed.</param>
    /// <param name="file">Its new name.</param>
    /// <exception cref="IOException">It cannot be renamed, or the folder cannot be synchronized.</exception>
    public static void Rename(string draft, string file)
    {
        File.Move(draft, file, overwrite: true);
        Flush(Path.GetDirectoryName(Path.GetFullPath(file))!);
    }
}
