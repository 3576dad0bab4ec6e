using System.Runtime.InteropServices;

namespace Cloud.Bench.Execution;

/// <summary>A process's CPU time to the microsecond. The framework reads another's in ticks of 10 ms.</summary>
internal static partial class CpuClock
{
    internal static TimeSpan Read(int process)
    {
        Span<long> time = stackalloc long[2];
        return FindClock(process, out int clock) == 0 && ReadClock(clock, time) == 0
            ? TimeSpan.FromSeconds(time[0], microseconds: time[1] / 1000)
            : throw new InvalidOperationException($"Process {process} has ended.");
    }

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int FindClock(int process, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, Span<long> time);
}
