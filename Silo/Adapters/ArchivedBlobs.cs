using Cloud.Ethereum.Primitives;
using Cloud.Network.Ports;
using Cloud.Settlement.BlobStores;

namespace Cloud.Silo.Adapters;

/// <summary>The process's blob archive.</summary>
internal sealed class ArchivedBlobs(BlobArchive archive) : IBlobShelf
{
    public Task<Bytes?> FindAsync(Hash256 versionedHash, CancellationToken cancellationToken) =>
        archive.FindUncheckedAsync(versionedHash, cancellationToken);

    public async Task<bool> AddAsync(Hash256 versionedHash, Bytes blob, CancellationToken cancellationToken)
    {
        if (!await BlobCheck.IsAsync(blob, versionedHash, cancellationToken))
        {
            return false;
        }

        return await archive.KeepAsync([versionedHash], [blob], cancellationToken)
            ? true
            : throw new IOException($"The blob {versionedHash} could not be stored. Check the data folder's disk.");
    }
}
