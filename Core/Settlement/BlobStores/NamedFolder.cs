using Cloud.Storage;

namespace Cloud.Settlement.BlobStores;

/// <summary>A store in a folder, which the first write creates.</summary>
/// <param name="folder">The folder.</param>
public sealed class NamedFolder(string folder) : INamedStore
{
    /// <summary>Opens a store as people name it.</summary>
    /// <param name="address">A folder, or the address of an Azure Blob container.</param>
    /// <returns>The store. Nothing is created yet.</returns>
    /// <exception cref="StorageException">The address is none of a container.</exception>
    public static INamedStore OrContainer(string address)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        return address.Contains("://", StringComparison.Ordinal)
            ? (INamedStore)BlobStoreAddress.Open(address)
            : new NamedFolder(address);
    }

    /// <inheritdoc/>
    public async Task WriteAsync(string name, byte[] content, CancellationToken cancellationToken)
    {
        string file = Path.Combine(folder, name);

        // Several processes may write one name at once.
        string draft = $"{file}.{Guid.NewGuid():N}";
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            FileStream stream = new(draft, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
            await using (stream.ConfigureAwait(false))
            {
                await stream.WriteAsync(content, cancellationToken).ConfigureAwait(false);
                stream.Flush(flushToDisk: true);
            }

            DurableFolder.Rename(draft, file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(file, exception);
        }
        finally
        {
            if (File.Exists(draft))
            {
                File.Delete(draft);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<byte[]?> ReadAsync(string name, int maxLength, CancellationToken cancellationToken)
    {
        string file = Path.Combine(folder, name);
        try
        {
            FileStream stream = File.OpenRead(file);
            await using (stream.ConfigureAwait(false))
            {
                byte[] content = new byte[Math.Min(stream.Length, maxLength)];
                await stream.ReadExactlyAsync(content, cancellationToken).ConfigureAwait(false);
                return content;
            }
        }
        catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(file, exception);
        }
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        string file = Path.Combine(folder, name);
        try
        {
            if (File.Exists(file))
            {
                File.Delete(file);
            }

            return Task.CompletedTask;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(file, exception);
        }
    }
}
