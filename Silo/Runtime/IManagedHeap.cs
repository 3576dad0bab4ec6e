namespace Cloud.Silo.Runtime;

/// <summary>What <see cref="GcSchedule"/> needs of the garbage collector.</summary>
internal interface IManagedHeap
{
    /// <summary>Bytes allocated since the process started.</summary>
    long AllocatedBytes { get; }

    /// <summary>Bytes in the heap after the newest collection of any generation, without fragmentation.</summary>
    long UsedBytes { get; }

    /// <summary>What the newest finished full collection left.</summary>
    CollectedHeap LastFull { get; }

    /// <summary>Collects gen0 and gen1, and returns when that is done.</summary>
    void CollectYoung();

    /// <summary>Starts a full collection in the background.</summary>
    void BeginFull();
}
