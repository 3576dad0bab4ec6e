using System.Runtime.InteropServices;

namespace Cloud.Execution.Prefetching;

/// <summary>What Linux has counted so far. On another system it stays zero.</summary>
/// <param name="Processor">CPU time, with the kernel's.</param>
/// <param name="MajorFaults">Reads of mapped pages that waited for the disk.</param>
internal readonly partial record struct ResourceUse(TimeSpan Processor, long MajorFaults)
{
    internal static ResourceUse OfProcess() => Read(0);

    internal static ResourceUse OfThread() => Read(1);

    private static ResourceUse Read(int who)
    {
        // struct rusage: two times in seconds and microseconds, then 14 counters.
        Span<long> usage = stackalloc long[18];
        return OperatingSystem.IsLinux() && GetUsage(who, usage) == 0
            ? new(TimeSpan.FromSeconds(usage[0] + usage[2], microseconds: usage[1] + usage[3]), usage[9])
            : default;
    }

    [LibraryImport("libc", EntryPoint = "getrusage")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetUsage(int who, Span<long> usage);
}
