using System.Runtime.InteropServices;

namespace Cloud.Storage;

/// <summary>What tells a file or folder from its copy.</summary>
/// <param name="Device">Its file system. The number can change when the machine restarts.</param>
/// <param name="Inode">Its number there.</param>
/// <param name="Created">In Unix seconds; 0 where the file system does not keep that. No copy can set it.</param>
public readonly partial record struct FileIdentity(ulong Device, ulong Inode, ulong Created)
{
    // From statx(2), whose result has one layout on all processors.
    private const int WorkingFolder = -100;
    private const uint WantsInodeAndBirth = 0x900;
    private const int ResultWords = 32;
    private const int InodeWord = 4;
    private const int BirthWord = 10;
    private const int DeviceWord = 17;

    /// <summary>Looks a path up. One that does not exist yet has the identity of its nearest parent.</summary>
    /// <param name="path">A file or folder. Links are followed.</param>
    /// <returns>Its identity.</returns>
    /// <exception cref="StorageException">It cannot be looked up.</exception>
    public static FileIdentity Of(string path)
    {
        string found = Path.GetFullPath(path);
        while (!Path.Exists(found))
        {
            found = Path.GetDirectoryName(found)!;
        }

        Span<ulong> result = stackalloc ulong[ResultWords];
        return Statx(WorkingFolder, found, flags: 0, WantsInodeAndBirth, result) == 0
            ? new FileIdentity(result[DeviceWord], result[InodeWord], result[BirthWord])
            : throw StorageException.FromErrno(found, Marshal.GetLastPInvokeError(), "statx");
    }

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int folder, string path, int flags, uint mask, Span<ulong> result);
}
