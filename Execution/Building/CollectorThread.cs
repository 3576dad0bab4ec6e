namespace Cloud.Execution.Building;

/// <summary>Keeps the garbage collector's pauses short in a program that runs chains in real time, by asking for many small collections. Not for a process that is somebody else's, such as a dApp's tests.</summary>
/// <remarks>
/// A pause is as long as moving what has survived takes, and much of what a transaction leaves behind lives until its block is settled. By itself the collector lets the middle generation
/// grow with the heap, and then stands still for 170 to 230 ms in a process of 50 rollups.
/// </remarks>
public static class CollectorThread
{
    // Less leaves too little behind to be worth a pause: a quiet process is left alone.
    private const long FewestBytes = 4L << 20;

    // Each collection looks at all threads, 3 ms with 50 rollups: at 100 ms more requests are slow, not fewer.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);

    // What a transaction leaves behind lives half a minute. While a load begins, the heap grows by a quarter every two seconds, and none of that is dead yet.
    private static readonly TimeSpan WholeInterval = TimeSpan.FromSeconds(8);

    private static int _isRunning;

    /// <summary>Whether it was started: builders leave the collector to it then.</summary>
    internal static bool IsRunning => Volatile.Read(ref _isRunning) != 0;

    /// <summary>Starts it, for as long as the process lives. Further calls do nothing.</summary>
    /// <param name="time">The machine's clock, not a chain's.</param>
    public static void Start(TimeProvider time)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0)
        {
            new Thread(() => Run(time)) { IsBackground = true, Name = "collector" }.Start();
        }
    }

    private static void Run(TimeProvider time)
    {
        long collectedAt = 0;
        long lookedAt = time.GetTimestamp();
        while (true)
        {
            Task.Delay(Interval, time).GetAwaiter().GetResult();
            long allocated = GC.GetTotalAllocatedBytes(precise: false);
            if (allocated - collectedAt >= FewestBytes)
            {
                collectedAt = allocated;

                // Compacting, so that what survives fills the holes of the oldest generation and does not add its own.
                GC.Collect(1, GCCollectionMode.Forced, blocking: true, compacting: true);
                if (time.GetElapsedTime(lookedAt) >= WholeInterval)
                {
                    lookedAt = time.GetTimestamp();
                    CollectorBound.Shared.CollectIfGrown();
                }
            }
        }
    }
}
