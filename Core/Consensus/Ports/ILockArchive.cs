using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>Storage that outlives the node's disk. Each call gives false while it is away. Thread-safe.</summary>
internal interface ILockArchive
{
    /// <summary>Stores the data of a checkpoint, before a key votes to lock it.</summary>
    Task<bool> KeepAsync(LockedBlobs blobs, CancellationToken token);

    /// <summary>Stores a lock, before the node shows it.</summary>
    Task<bool> KeepAsync(LockCertificate held, CancellationToken token);
}
