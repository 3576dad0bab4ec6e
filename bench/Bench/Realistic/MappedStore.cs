using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Bench.Realistic;

/// <summary>A database's file that a child process has mapped, and its pages in Linux's page cache.</summary>
/// <param name="Process">The child's id.</param>
/// <param name="Path">The file.</param>
/// <param name="Start">Its address in the child.</param>
/// <param name="Length">Its length in bytes.</param>
internal sealed unsafe partial record MappedStore(int Process, string Path, long Start, long Length)
{
    private const int PidfdOpen = 434;
    private const int ProcessMadvise = 440;
    private const int PageOut = 21;
    private const int DontNeed = 4;
    private const int Readable = 1;
    private const int Shared = 1;
    private const int Populate = 0x8000;
    private const int NotMapped = 12;

    /// <summary>The stores of a child that are in its data folder.</summary>
    internal static IEnumerable<MappedStore> Of(int process, string folder)
    {
        foreach (string line in File.ReadAllLines($"/proc/{process}/maps"))
        {
            if (line.IndexOf($"{folder}/", StringComparison.Ordinal) is > 0 and var at
                && new FileInfo(line[at..]) is { Exists: true, Extension: ".mdb" or ".sst", Name: not "lock.mdb" } file)
            {
                long start = long.Parse(line.Split('-')[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
                yield return new MappedStore(process, file.FullName, start, file.Length);
            }
        }
    }

    /// <summary>The bytes of a range that are in memory.</summary>
    internal long Resident(long offset, long length)
    {
        using SafeFileHandle? file = TryOpen();
        if (file is null)
        {
            return 0;
        }

        nint map = (nint)Check(Map(0, length, Readable, Shared, file, offset), "mmap");
        try
        {
            byte[] pages = new byte[((length - 1) / Environment.SystemPageSize) + 1];
            Check(InCore(map, length, pages), "mincore");
            return (long)(pages.Length - pages.AsSpan().Count((byte)0)) * Environment.SystemPageSize;
        }
        finally
        {
            Check(Unmap(map, length), "munmap");
        }
    }

    /// <summary>Reads the file, and keeps it in memory: some machines evict idle pages with memory to spare.</summary>
    /// <returns>What lets go of it. Without CAP_IPC_LOCK the file is only read.</returns>
    internal Action Warm()
    {
        using SafeFileHandle? file = TryOpen();
        if (file is null)
        {
            return static () => { };
        }

        nint map = (nint)Check(Map(0, Length, Readable, Shared | Populate, file, 0), "mmap");
        _ = Pin(map, Length);
        return () => Check(Unmap(map, Length), "munmap");
    }

    /// <summary>Asks Linux to drop a range: first what the child has touched, then what it has only written.</summary>
    /// <exception cref="Win32Exception">Linux refuses.</exception>
    internal void Evict(long offset, long length)
    {
        using SafeFileHandle child = new((nint)Check(Call(PidfdOpen, Process, 0, 0, 0, 0), "pidfd_open"), true);
        long* range = stackalloc long[] { Start + offset, length };
        long result = Call(ProcessMadvise, child.DangerousGetHandle(), (long)range, 1, PageOut, 0);

        // A map moves when it grows. The next round finds it.
        Check(Marshal.GetLastPInvokeError() == NotMapped ? 0 : result, "process_madvise, which needs CAP_SYS_NICE");
        using SafeFileHandle? file = TryOpen();
        if (file is not null && Advise(file, offset, length, DontNeed) is not 0 and var error)
        {
            throw new Win32Exception(error);
        }
    }

    private static long Check(long result, string call) =>
        result != -1 ? result : throw new Win32Exception($"{call}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    private static partial nint Map(nint at, long length, int protection, int flags, SafeFileHandle file, long offset);

    [LibraryImport("libc", EntryPoint = "munmap", SetLastError = true)]
    private static partial int Unmap(nint at, long length);

    [LibraryImport("libc", EntryPoint = "mlock")]
    private static partial int Pin(nint at, long length);

    [LibraryImport("libc", EntryPoint = "mincore", SetLastError = true)]
    private static partial int InCore(nint at, long length, Span<byte> pages);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial long Call(long number, long first, long second, long third, long fourth, long fifth);

    /// <returns>Null if a compaction has deleted the file.</returns>
    private SafeFileHandle? TryOpen()
    {
        try
        {
            return File.OpenHandle(Path, share: FileShare.ReadWrite);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }
}
