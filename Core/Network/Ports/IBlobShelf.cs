using Cloud.Ethereum.Primitives;

namespace Cloud.Network.Ports;

/// <summary>The blob store of this process, one blob at a time.</summary>
internal interface IBlobShelf
{
    /// <summary>What is stored under a versioned hash, unchecked; null for nothing.</summary>
    Task<Bytes?> FindAsync(Hash256 versionedHash, CancellationToken cancellationToken);

    /// <summary>Stores a peer's bytes if they are the blob.</summary>
    /// <returns>False if they are not.</returns>
    Task<bool> AddAsync(Hash256 versionedHash, Bytes blob, CancellationToken cancellationToken);
}
