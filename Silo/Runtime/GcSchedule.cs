namespace Cloud.Silo.Runtime;

/// <summary>Decides when to collect. Not thread-safe.</summary>
/// <remarks>
/// A pause is as long as moving the survivors takes, and a transaction's objects live until its block is settled.
/// Left alone, .NET lets gen1 grow with the heap and then pauses a process of 50 rollups for 170 to 230 ms. It also
/// lets gen2 grow to several times what is needed.
/// </remarks>
internal sealed class GcSchedule(RuntimeOptions options, IManagedHeap heap, TimeProvider time)
{
    // Less growth is not worth a full collection, which costs some tenths of a second of one core.
    private const long MinGrowthBytes = 64L << 20;
    private const int GrowthDivisor = 4;

    private long _allocatedAtYoung;
    private long _fullCheckedAt = time.GetTimestamp();
    private long _indexAtRequest = -1;

    /// <summary>Runs the collections that are due. Call it every <see cref="RuntimeOptions.YoungInterval"/>.</summary>
    public void Tick()
    {
        long allocated = heap.AllocatedBytes;
        if (allocated - _allocatedAtYoung < (long)options.YoungThresholdMiB << 20)
        {
            return;
        }

        _allocatedAtYoung = allocated;
        heap.CollectYoung();
        if (time.GetElapsedTime(_fullCheckedAt) < options.FullInterval)
        {
            return;
        }

        _fullCheckedAt = time.GetTimestamp();
        (long index, long left) = heap.LastFull;
        bool isRunning = index == _indexAtRequest;
        if (!isRunning && heap.UsedBytes - left >= Math.Max(MinGrowthBytes, left / GrowthDivisor))
        {
            _indexAtRequest = index;
            heap.BeginFull();
        }
    }
}
