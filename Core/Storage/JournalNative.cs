using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Storage;

/// <summary>What the framework lacks: making a folder durable, and a file without its times.</summary>
internal static partial class JournalNative
{
    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    public static partial int Synchronize(int descriptor);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    public static partial int SynchronizeData(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "close")]
    public static partial int Close(int descriptor);
}
