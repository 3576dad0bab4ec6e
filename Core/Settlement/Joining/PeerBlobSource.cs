using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Joining;

/// <summary>Reads blobs from L1's beacon node, and from peers where that has pruned them or does not answer.</summary>
/// <param name="beacon">The beacon node.</param>
/// <param name="peers">The peers, in the order in which they are asked.</param>
public sealed class PeerBlobSource(IBlobSource beacon, IReadOnlyList<PeerClient> peers) : IBlobSource
{
    /// <inheritdoc/>
    public async Task<BlobReading> ReadAsync(
        L1BlockRef block,
        ulong timestamp,
        ImmutableArray<Hash256> versionedHashes,
        CancellationToken cancellationToken = default)
    {
        BlobReading reading =
            await beacon.ReadAsync(block, timestamp, versionedHashes, cancellationToken).ConfigureAwait(false);
        if (reading is not BlobReading.Unavailable { Message: var message })
        {
            return reading;
        }

        foreach (PeerClient peer in peers)
        {
            try
            {
                return new BlobReading.Found(
                    await ReadAsync(peer, versionedHashes, cancellationToken).ConfigureAwait(false));
            }
            catch (IOException failure)
            {
                message = $"{message} {failure.Message}";
            }
        }

        return new BlobReading.Unavailable(message);
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<Hash256>?> FindListAsync(
        Hash256 blobsHash, CancellationToken cancellationToken = default)
    {
        foreach (PeerClient peer in peers)
        {
            try
            {
                byte[]? content = await peer.GetBlobAsync(blobsHash, cancellationToken).ConfigureAwait(false);
                if (StoredList.Read(content, blobsHash) is { } list)
                {
                    return list;
                }
            }
            catch (IOException)
            {
                // The next peer or L1's events may have it. A peer that is away has an alarm of its own.
            }
        }

        return null;
    }

    private static async Task<ImmutableArray<Bytes>> ReadAsync(
        PeerClient peer, ImmutableArray<Hash256> versionedHashes, CancellationToken cancellationToken)
    {
        List<Bytes> blobs = [];
        foreach (Hash256 hash in versionedHashes)
        {
            Bytes blob = new(await peer.GetBlobAsync(hash, cancellationToken).ConfigureAwait(false)
                ?? throw new IOException($"{peer.Url} does not have them."));
            blobs.Add(await BlobCheck.IsAsync(blob, hash, cancellationToken).ConfigureAwait(false)
                ? blob
                : throw new IOException($"{peer.Url} sends a false blob."));
        }

        return [.. blobs];
    }
}
