namespace Cloud.Silo.Runtime;

/// <summary>The heap of this process: the only product code that forces a collection.</summary>
internal sealed class ProcessHeap : IManagedHeap
{
    public long AllocatedBytes => GC.GetTotalAllocatedBytes(precise: false);

    public long UsedBytes => CollectedHeap.UsedIn(GC.GetGCMemoryInfo(GCKind.Any));

    public CollectedHeap LastFull => CollectedHeap.Newest();

    // Compacting, so that survivors fill the gaps of gen2 and add none of their own.
    public void CollectYoung() => GC.Collect(1, GCCollectionMode.Forced, blocking: true, compacting: true);

    public void BeginFull() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
}
