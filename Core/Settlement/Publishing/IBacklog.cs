using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;

namespace Cloud.Settlement.Publishing;

/// <summary>The locked checkpoints that are not on L1, as this process sees them. Thread-safe.</summary>
public interface IBacklog
{
    /// <summary>Their locks, oldest first.</summary>
    ImmutableArray<LockCertificate> Locks { get; }

    /// <summary>The slot of the oldest block above them; null if there is none.</summary>
    ulong? FirstUnlockedSlot { get; }

    /// <summary>Has the blobs that the locks name, and takes those of batches.</summary>
    BlobArchive Blobs { get; }

    /// <summary>What the senders of a checkpoint's transactions have paid.</summary>
    /// <param name="header">A checkpoint, locked or not.</param>
    /// <returns>Null if its blocks are not here.</returns>
    Earnings? EarningsOf(CheckpointHeader header);
}
