using System.Runtime.InteropServices;

namespace Cloud.Settlement.Work;

/// <summary>Lets other threads go before this one. .NET's priorities of threads mean nothing on Linux. Where a call is not allowed, the thread stays like the others.</summary>
public static partial class ThreadNiceness
{
    private const int OfProcess = 0;

    // Linux takes the process 0 for the calling thread.
    private const int ThisThread = 0;

    // Of a processor that others want as well a thread gets a quarter: so that proofs still come when the machine is busy for long.
    private const int Niceness = 5;

    // Nanoseconds. From Linux 6.12 on a thread that wakes takes the processor at once from one with a longer slice; the usual one is 1 to 3 ms (sched_setattr(2)).
    private const ulong LongSlice = 30_000_000;

    /// <summary>False leaves the threads that this process starts from then on as they are.</summary>
    public static bool IsEnabled { get; set; } = true;

    /// <summary>Makes the calling thread a nice one, for ever.</summary>
    internal static void Yield()
    {
        if (IsEnabled && OperatingSystem.IsLinux())
        {
            _ = SetPriority(OfProcess, ThisThread, Niceness);
        }
    }

    /// <summary>Lets threads that wake interrupt the calling one, for ever. Its share of a busy processor stays the same.</summary>
    internal static void GiveWay()
    {
        // The C library has no function for it before glibc 2.41.
        long? setAttributes = RuntimeInformation.ProcessArchitecture switch { Architecture.X64 => 314, Architecture.Arm64 => 274, _ => null };
        if (IsEnabled && OperatingSystem.IsLinux() && setAttributes is { } number)
        {
            SchedulingAttributes attributes = new() { Size = SchedulingAttributes.Length, Niceness = GetPriority(OfProcess, ThisThread), Slice = LongSlice };
            _ = SystemCall(number, ThisThread, in attributes, 0);
        }
    }

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int which, uint who, int priority);

    [LibraryImport("libc", EntryPoint = "getpriority")]
    private static partial int GetPriority(int which, uint who);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long SystemCall(long number, long thread, in SchedulingAttributes attributes, long flags);

    /// <summary>The kernel's <c>sched_attr</c>; zeros elsewhere mean the usual policy.</summary>
    [StructLayout(LayoutKind.Explicit, Size = Length)]
    private struct SchedulingAttributes
    {
        public const int Length = 48;

        [FieldOffset(0)]
        public int Size;

        [FieldOffset(16)]
        public int Niceness;

        [FieldOffset(24)]
        public ulong Slice;
    }
}
