using Azure;
using Azure.Core;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Cloud.Duties;
using Cloud.Storage;

namespace Cloud.Settlement.BlobStores;

/// <summary>A store in an Azure Blob container. The signature in its address lets in, or else the identity.</summary>
internal sealed class AzureBlobStore(Uri url) : ArchiveStore
{
    private readonly BlobContainerClient _container = IsSigned(url)
        ? new(url, ClientOptions)
        : new(url, new DefaultAzureCredential(), ClientOptions);

    public override string Address { get; } = url.GetLeftPart(UriPartial.Path);

    private static BlobClientOptions ClientOptions => new()
    {
        Retry =
        {
            Mode = RetryMode.Exponential,
            Delay = TimeSpan.FromMilliseconds(200),
            MaxRetries = 3,
            NetworkTimeout = TimeSpan.FromSeconds(30),
        },
    };

    public override Task WriteAsync(string name, byte[] content, CancellationToken cancellationToken) => AskAsync(
        () => _container.GetBlobClient(name).UploadAsync(new BinaryData(content), overwrite: true, cancellationToken));

    public override Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        AskAsync(() => _container.GetBlobClient(name).DeleteIfExistsAsync(cancellationToken: cancellationToken));

    internal static bool IsSigned(Uri container) => container.Query.Contains("sig=", StringComparison.Ordinal);

    internal override Task<(byte[] Content, string Version)?> ReadVersionAsync(
        string name, int maxLength, CancellationToken token) => AskAsync<(byte[], string)?>(async () =>
    {
        try
        {
            BlobDownloadResult file = await _container.GetBlobClient(name)
                .DownloadContentAsync(new BlobDownloadOptions { Range = new HttpRange(0, maxLength) }, token)
                .ConfigureAwait(false);
            return (file.Content.ToArray(), file.Details.ETag.ToString("H"));
        }
        catch (RequestFailedException missing) when (missing.ErrorCode == BlobErrorCode.BlobNotFound)
        {
            return null;
        }
    });

    internal override Task<bool> ReplaceAsync(string name, byte[] content, string? version, CancellationToken token) =>
        AskAsync(async () =>
        {
            BlobUploadOptions upload = new()
            {
                Conditions = version is null ? new() { IfNoneMatch = ETag.All } : new() { IfMatch = new ETag(version) },
            };
            try
            {
                await _container.GetBlobClient(name).UploadAsync(new BinaryData(content), upload, token)
                    .ConfigureAwait(false);
                return true;
            }
            catch (RequestFailedException lost) when (lost.ErrorCode == BlobErrorCode.BlobAlreadyExists
                || lost.ErrorCode == BlobErrorCode.ConditionNotMet)
            {
                return false;
            }
        });

    internal override Task<List<string>> ListAsync(string folder, CancellationToken token) => AskAsync(() => _container
        .GetBlobsAsync(BlobTraits.None, BlobStates.None, $"{folder}/", token)
        .Select(file => file.Name[(folder.Length + 1)..]).ToListAsync(token).AsTask());

    private async Task<T> AskAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask().ConfigureAwait(false);
        }
        catch (AuthenticationFailedException unknown)
        {
            throw new StorageException(
                StorageFault.AccessDenied,
                Address,
                "This machine has no identity for the container.",
                "Give it a managed identity with a role there, or put a signature (sig=) into the address (--blobs).",
                unknown);
        }
        catch (RequestFailedException refused)
        {
            throw Answered(refused.Status, refused.ErrorCode, refused);
        }
        catch (AggregateException attempts)
        {
            throw Unreachable($"It cannot be reached: {PublicCause.Of(attempts.InnerExceptions[^1])}.", attempts);
        }
    }
}
