using Cloud.Settlement.BlobStores;

namespace Cloud.Silo.Peering;

/// <summary>Reads each file from the first store that has it. Changes go to the first store.</summary>
/// <param name="stores">At least one.</param>
internal sealed class FallbackStore(IReadOnlyList<INamedStore> stores) : INamedStore
{
    public async Task<byte[]?> ReadAsync(string name, int maxLength, CancellationToken cancellationToken)
    {
        IOException? firstFailure = null;
        foreach (INamedStore store in stores)
        {
            try
            {
                if (await store.ReadAsync(name, maxLength, cancellationToken).ConfigureAwait(false) is { } content)
                {
                    return content;
                }
            }
            catch (IOException failure)
            {
                firstFailure ??= failure;
            }
        }

        return firstFailure is null ? null : throw firstFailure;
    }

    public Task WriteAsync(string name, byte[] content, CancellationToken cancellationToken) =>
        stores[0].WriteAsync(name, content, cancellationToken);

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        stores[0].DeleteAsync(name, cancellationToken);
}
