using System.Collections.Immutable;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.BlobStores;

/// <summary>Where blobs of mined transactions are read from.</summary>
public interface IBlobSource
{
    /// <summary>Reads a transaction's blobs.</summary>
    /// <param name="block">The L1 block that the transaction is in.</param>
    /// <param name="timestamp">The block's timestamp, Unix seconds.</param>
    /// <param name="versionedHashes">Which blobs.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The blobs, checked; or why there are none.</returns>
    Task<BlobReading> ReadAsync(L1BlockRef block, ulong timestamp, ImmutableArray<Hash256> versionedHashes, CancellationToken cancellationToken = default);

    /// <summary>Finds the versioned hashes of a checkpoint's blobs. L1 has only their hash.</summary>
    /// <param name="blobsHash">That hash.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The list, checked; null where nobody has kept it.</returns>
    Task<ImmutableArray<Hash256>?> FindListAsync(Hash256 blobsHash, CancellationToken cancellationToken = default) =>
        Task.FromResult<ImmutableArray<Hash256>?>(null);

    /// <summary>Keeps such a list, if the source has a store.</summary>
    /// <param name="versionedHashes">The list.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Whether it is stored.</returns>
    Task<bool> KeepListAsync(ImmutableArray<Hash256> versionedHashes, CancellationToken cancellationToken = default) =>
        Task.FromResult(false);
}
