using System.Security.Cryptography;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.BlobStores;

/// <summary>Deletes old local blobs, each only after the archive has returned it intact. Not thread-safe.</summary>
/// <param name="local">The blobs in the data folder.</param>
/// <param name="archive">The store that keeps blobs for good.</param>
public sealed class BlobPruner(FolderStore local, IBlobStore archive)
{
    /// <summary>Prunes once. A blob that the archive lacks is uploaded first.</summary>
    /// <param name="before">Blobs that were stored later stay.</param>
    /// <param name="cancellationToken">Ends it between two blobs.</param>
    /// <returns>How many blobs were deleted, and the names of those that the archive has no intact copy of.</returns>
    /// <exception cref="IOException">A store failed. The remaining blobs stay.</exception>
    public async Task<(int Deleted, IReadOnlyList<Hash256> Unarchived)> PruneAsync(
        DateTimeOffset before, CancellationToken cancellationToken = default)
    {
        int deleted = 0;
        List<Hash256> unarchived = [];
        if (await IsSameStoreAsync(cancellationToken).ConfigureAwait(false))
        {
            return (deleted, unarchived);
        }

        foreach (Hash256 name in local.FindStoredBefore(before))
        {
            if (IsProbe(name))
            {
                // A process was killed while it compared the stores.
                local.Delete(name);
            }
            else if (await TryArchiveAsync(name, cancellationToken).ConfigureAwait(false))
            {
                local.Delete(name);
                deleted++;
            }
            else
            {
                unarchived.Add(name);
            }
        }

        return (deleted, unarchived);
    }

    /// <summary>A blob's name begins with 1. One list in 65,536 looks like a probe; the archive has it too.</summary>
    private static bool IsProbe(Hash256 name) => name.ToArray() is [0, 0, ..];

    /// <summary>Whether bytes are the blob or the list of blobs that a name stands for.</summary>
    internal static async Task<bool> IsIntactAsync(Bytes content, Hash256 name, CancellationToken cancellationToken) =>
        StoredList.Read(content.Span, name) is not null
        || await BlobCheck.IsAsync(content, name, cancellationToken).ConfigureAwait(false);

    /// <summary>The archive can be the local folder under another name. Then a local blob is the only copy.</summary>
    private async Task<bool> IsSameStoreAsync(CancellationToken cancellationToken)
    {
        Hash256 probe = new([0, 0, .. RandomNumberGenerator.GetBytes(Hash256.Length - 2)]);
        await local.PutAsync(probe, Bytes.Empty, cancellationToken).ConfigureAwait(false);
        try
        {
            return await archive.GetAsync(probe, Kzg.BlobLength, cancellationToken).ConfigureAwait(false) is not null;
        }
        finally
        {
            local.Delete(probe);
        }
    }

    private async Task<bool> TryArchiveAsync(Hash256 name, CancellationToken cancellationToken)
    {
        Bytes? copy = await archive.GetAsync(name, Kzg.BlobLength, cancellationToken).ConfigureAwait(false);

        // A damaged blob must never get there, where it would hide a good one of another node.
        if (copy is null
            && await local.GetAsync(name, Kzg.BlobLength, cancellationToken).ConfigureAwait(false) is { } own
            && await IsIntactAsync(own, name, cancellationToken).ConfigureAwait(false))
        {
            await archive.PutAsync(name, own, cancellationToken).ConfigureAwait(false);
            copy = await archive.GetAsync(name, Kzg.BlobLength, cancellationToken).ConfigureAwait(false);
        }

        return copy is { } archived && await IsIntactAsync(archived, name, cancellationToken).ConfigureAwait(false);
    }
}
