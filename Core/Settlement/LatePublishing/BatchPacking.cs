using Cloud.Protocol.Locks;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Whether locked checkpoints could be packed into a batch.</summary>
public abstract record BatchPacking
{
    private BatchPacking()
    {
    }

    /// <summary>The batch's blobs are in the blob store.</summary>
    /// <param name="Batch">What a member may sign.</param>
    public sealed record Packed(LockedBatch Batch) : BatchPacking;

    /// <summary>There is no batch.</summary>
    /// <param name="Fault">Why.</param>
    public sealed record Refused(LockedBatchFault Fault) : BatchPacking;
}
