using Azure;
using Azure.Core;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Cloud.Duties;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.BlobStores;

/// <summary>A store in an Azure Blob container. Safe for several threads.</summary>
public sealed class AzureBlobStore : IBlobStore, INamedStore
{
    private readonly BlobContainerClient _container;

    /// <summary>Makes a store. Nothing is asked before it is used.</summary>
    /// <param name="options">Settings that passed <see cref="AzureBlobOptions.Check"/>.</param>
    public AzureBlobStore(AzureBlobOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        BlobClientOptions client = new();
        client.Retry.Mode = RetryMode.Exponential;
        client.Retry.Delay = TimeSpan.FromMilliseconds(200);
        client.Retry.MaxRetries = options.Attempts - 1;
        client.Retry.NetworkTimeout = options.RequestTimeout;
        _container = options.AccountKey is { } key
            ? new BlobContainerClient(options.Container, new StorageSharedKeyCredential(options.Account, key), client)
            : options.IsSigned ? new BlobContainerClient(options.Container, client)
            : new BlobContainerClient(options.Container, options.Credential ?? new DefaultAzureCredential(), client);
    }

    /// <summary>Makes the container where there is none.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="IOException">It cannot be made.</exception>
    public async Task CreateContainerAsync(CancellationToken cancellationToken = default) =>
        await AskAsync(() => _container.CreateIfNotExistsAsync(cancellationToken: cancellationToken)).ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task PutAsync(Hash256 name, Bytes content, CancellationToken cancellationToken = default)
    {
        // Who finds it there has the same content.
        BlobUploadOptions once = new() { Conditions = new BlobRequestConditions { IfNoneMatch = ETag.All } };
        try
        {
            await AskAsync(() => BlobOf(name).UploadAsync(new BinaryData(content.Memory), once, cancellationToken)).ConfigureAwait(false);
        }
        catch (IOException exception) when (exception.InnerException is RequestFailedException { ErrorCode: "BlobAlreadyExists" })
        {
            return;
        }
    }

    /// <inheritdoc/>
    public async Task<Bytes?> GetAsync(Hash256 name, int maxLength, CancellationToken cancellationToken = default)
    {
        try
        {
            // One byte more than is wanted tells that there is more.
            BlobDownloadOptions start = new() { Range = new HttpRange(0, maxLength + 1L) };
            BinaryData content = (await AskAsync(() => BlobOf(name).DownloadContentAsync(start, cancellationToken)).ConfigureAwait(false)).Value.Content;
            return content.ToMemory().Length <= maxLength ? new Bytes(content.ToArray()) : (Bytes?)null;
        }
        catch (IOException exception) when (exception.InnerException is RequestFailedException { ErrorCode: "BlobNotFound" })
        {
            return null;
        }
    }

    /// <inheritdoc/>
    Task INamedStore.WriteAsync(string name, byte[] content, CancellationToken cancellationToken) => AskAsync(
        () => _container.GetBlobClient(name).UploadAsync(new BinaryData(content), overwrite: true, cancellationToken));

    /// <inheritdoc/>
    async Task<byte[]?> INamedStore.ReadAsync(string name, int maxLength, CancellationToken cancellationToken)
    {
        try
        {
            BlobDownloadOptions start = new() { Range = new HttpRange(0, maxLength) };
            return (await AskAsync(() => _container.GetBlobClient(name).DownloadContentAsync(start, cancellationToken))
                .ConfigureAwait(false)).Value.Content.ToArray();
        }
        catch (IOException exception)
            when (exception.InnerException is RequestFailedException { ErrorCode: "BlobNotFound" })
        {
            return null;
        }
    }

    /// <inheritdoc/>
    Task INamedStore.DeleteAsync(string name, CancellationToken cancellationToken) =>
        AskAsync(() => _container.GetBlobClient(name).DeleteIfExistsAsync(cancellationToken: cancellationToken));

    private BlobClient BlobOf(in Hash256 name) => _container.GetBlobClient(name.ToString()[2..]);

    private async Task<T> AskAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask().ConfigureAwait(false);
        }
        catch (AuthenticationFailedException exception)
        {
            throw new IOException($"The blob store {_container.Uri} cannot be asked: no identity is given. Give this machine a managed identity with a role on the container, or name the container (--blobs) with a signature (sig=) in its address.", exception);
        }
        catch (RequestFailedException exception)
        {
            string remedy = exception.Status switch
            {
                401 or 403 => "Check the identity's role on the container or the signature in its address (--blobs), and the clock",
                404 => "Create the container, or correct its address (--blobs)",
                0 => "Check its address (--blobs) and the network",
                _ => "Look at the storage account's status",
            };
            throw new IOException($"The blob store {_container.Uri} answered {exception.Status} {exception.ErrorCode}. {remedy}.", exception);
        }
        catch (AggregateException exception)
        {
            // What the last of several attempts met.
            throw new IOException($"The blob store {_container.Uri} cannot be reached: {PublicCause.Of(exception.InnerExceptions[^1])}. Check its address (--blobs) and the network.", exception);
        }
    }
}
