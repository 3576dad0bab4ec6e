using System.Collections.Immutable;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.BlobStores;

/// <summary>Reads blobs from a store first and from L1 then, and puts those of L1 into the store, before L1 forgets them. Safe for several threads.</summary>
/// <param name="store">The store.</param>
/// <param name="l1">L1; null where only the store is read.</param>
public sealed class BlobArchive(IBlobStore store, IBlobSource? l1) : IBlobSource
{
    /// <inheritdoc/>
    public async Task<BlobReading> ReadAsync(L1BlockRef block, ulong timestamp, ImmutableArray<Hash256> versionedHashes, CancellationToken cancellationToken = default)
    {
        (ImmutableArray<Bytes>? stored, string problem) =
            await ReadStoreAsync(versionedHashes, cancellationToken).ConfigureAwait(false);
        if (stored is { } blobs)
        {
            return new BlobReading.Found(blobs);
        }

        if (l1 is null)
        {
            return new BlobReading.Unavailable($"The blobs of L1 block {block.Number} cannot be read: {problem}. Name a beacon node with --l1-beacon, or a store that has them with --blobs.");
        }

        BlobReading reading = await l1.ReadAsync(block, timestamp, versionedHashes, cancellationToken).ConfigureAwait(false);
        if (reading is BlobReading.Found found)
        {
            await KeepAsync(versionedHashes, found.Blobs, cancellationToken).ConfigureAwait(false);
        }

        return reading;
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<Hash256>?> FindListAsync(
        Hash256 blobsHash, CancellationToken cancellationToken = default)
    {
        try
        {
            if (await FindUncheckedAsync(blobsHash, cancellationToken).ConfigureAwait(false) is { } content
                && StoredList.Read(content.Span, blobsHash) is { } stored)
            {
                return stored;
            }
        }
        catch (IOException)
        {
            // The list has other sources, and the read of the blobs reports a store that fails.
        }

        return l1 is null ? null : await l1.FindListAsync(blobsHash, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<bool> KeepListAsync(
        ImmutableArray<Hash256> versionedHashes, CancellationToken cancellationToken = default)
    {
        (Hash256 name, Bytes content) = StoredList.Of(versionedHashes);
        return KeepAsync([name], [content], cancellationToken);
    }

    /// <summary>Reads blobs from the store alone, such as those of a locked checkpoint that is not on L1.</summary>
    /// <param name="versionedHashes">Their hashes.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The blobs; null if one is missing or damaged.</returns>
    public async Task<ImmutableArray<Bytes>?> FindAsync(
        ImmutableArray<Hash256> versionedHashes, CancellationToken cancellationToken = default) =>
        (await ReadStoreAsync(versionedHashes, cancellationToken).ConfigureAwait(false)).Blobs;

    /// <summary>Reads one blob from the store for somebody who checks it, which saves the commitment here.</summary>
    /// <param name="versionedHash">Its hash.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The store's content; null if it has none.</returns>
    /// <exception cref="IOException">The store cannot be read.</exception>
    public Task<Bytes?> FindUncheckedAsync(Hash256 versionedHash, CancellationToken cancellationToken = default) =>
        store.GetAsync(versionedHash, Kzg.BlobLength, cancellationToken);

    /// <summary>Puts blobs into the store.</summary>
    /// <param name="versionedHashes">Their hashes.</param>
    /// <param name="blobs">The blobs.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Whether all are in the store; where not, they can still be read from L1 for some weeks.</returns>
    public async Task<bool> KeepAsync(ImmutableArray<Hash256> versionedHashes, ImmutableArray<Bytes> blobs, CancellationToken cancellationToken = default)
    {
        try
        {
            for (int i = 0; i < blobs.Length; i++)
            {
                await store.PutAsync(versionedHashes[i], blobs[i], cancellationToken).ConfigureAwait(false);
            }

            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task<(ImmutableArray<Bytes>? Blobs, string Problem)> ReadStoreAsync(
        ImmutableArray<Hash256> versionedHashes, CancellationToken cancellationToken)
    {
        ImmutableArray<Bytes>.Builder blobs = ImmutableArray.CreateBuilder<Bytes>(versionedHashes.Length);
        try
        {
            foreach (Hash256 hash in versionedHashes)
            {
                if (await store.GetAsync(hash, Kzg.BlobLength, cancellationToken).ConfigureAwait(false) is not { } blob
                    || !await BlobCheck.IsAsync(blob, hash, cancellationToken).ConfigureAwait(false))
                {
                    return (null, "the blob store does not have them");
                }

                blobs.Add(blob);
            }

            return (blobs.MoveToImmutable(), "");
        }
        catch (IOException exception)
        {
            return (null, PublicCause.Of(exception));
        }
    }
}
