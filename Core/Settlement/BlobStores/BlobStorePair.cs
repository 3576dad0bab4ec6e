using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.BlobStores;

/// <summary>A near store with a far one behind it: both get everything, and the near one is asked first. The far one outlives this machine.</summary>
/// <param name="near">The near store.</param>
/// <param name="far">The far store.</param>
public sealed class BlobStorePair(IBlobStore near, IBlobStore far) : IBlobStore
{
    /// <inheritdoc/>
    public async Task PutAsync(Hash256 name, Bytes content, CancellationToken cancellationToken = default)
    {
        await near.PutAsync(name, content, cancellationToken).ConfigureAwait(false);
        await far.PutAsync(name, content, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<Bytes?> GetAsync(Hash256 name, int maxLength, CancellationToken cancellationToken = default) =>
        await near.GetAsync(name, maxLength, cancellationToken).ConfigureAwait(false) ?? await far.GetAsync(name, maxLength, cancellationToken).ConfigureAwait(false);
}
