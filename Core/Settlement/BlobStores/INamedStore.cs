namespace Cloud.Settlement.BlobStores;

/// <summary>A folder or blob container whose files have names, and can be replaced. Readers do not trust it.</summary>
public interface INamedStore
{
    /// <summary>Writes a file whole or not at all, over any with that name.</summary>
    /// <param name="name">A relative path with slashes.</param>
    /// <param name="content">The content.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="IOException">It was not written; the message says where, why, and what to do.</exception>
    Task WriteAsync(string name, byte[] content, CancellationToken cancellationToken);

    /// <summary>Reads the beginning of a file.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="maxLength">Most bytes to read, from 1.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The content; null where there is no such file.</returns>
    /// <exception cref="IOException">It cannot be read; the message says where, why, and what to do.</exception>
    Task<byte[]?> ReadAsync(string name, int maxLength, CancellationToken cancellationToken);

    /// <summary>Deletes a file if it exists.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="IOException">It cannot be deleted.</exception>
    Task DeleteAsync(string name, CancellationToken cancellationToken);
}
