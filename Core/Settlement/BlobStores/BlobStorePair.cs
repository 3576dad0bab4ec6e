using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.BlobStores;

/// <summary>A near store, which takes all writes, with a far one behind it for what the near one lacks.</summary>
/// <param name="near">The near store.</param>
/// <param name="far">The far store.</param>
public sealed class BlobStorePair(IBlobStore near, IBlobStore far) : IBlobStore
{
    /// <inheritdoc/>
    public Task PutAsync(Hash256 name, Bytes content, CancellationToken cancellationToken = default) =>
        near.PutAsync(name, content, cancellationToken);

    /// <inheritdoc/>
    public async Task<Bytes?> GetAsync(Hash256 name, int maxLength, CancellationToken cancellationToken = default) =>
        await near.GetAsync(name, maxLength, cancellationToken).ConfigureAwait(false)
        ?? await far.GetAsync(name, maxLength, cancellationToken).ConfigureAwait(false);
}
