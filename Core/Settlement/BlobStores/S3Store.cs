using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Cloud.Duties;
using Cloud.Storage;

namespace Cloud.Settlement.BlobStores;

/// <summary>A store below a prefix of an S3 bucket. The SDK finds region, credentials and endpoint as usual.</summary>
internal sealed class S3Store(Uri url, IAmazonS3 s3) : ArchiveStore
{
    private readonly string _prefix = $"{Uri.UnescapeDataString(url.AbsolutePath).Trim('/')}/".TrimStart('/');

    public override string Address => url.ToString();

    /// <summary>The host to which requests go.</summary>
    internal string Server =>
        new Uri(s3.DetermineServiceOperationEndpoint(RequestOf("file", [])).URL).Authority;

    public override Task WriteAsync(string name, byte[] content, CancellationToken cancellationToken) =>
        AskAsync(() => s3.PutObjectAsync(RequestOf(name, content), cancellationToken));

    public override Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        AskAsync(() => s3.DeleteObjectAsync(url.Host, _prefix + name, cancellationToken));

    internal static S3Store Open(Uri url)
    {
        try
        {
            // Other makers' servers have no host name for each bucket, and many lack AWS's newer checksums.
            AmazonS3Config config = new()
            {
                Timeout = TimeSpan.FromSeconds(30),
                MaxErrorRetry = 3,
                RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
                ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            };
            if (config.ServiceURL is { } endpoint)
            {
                // Unless it is assigned, the SDK drops the environment's endpoint when it finds a region.
                (config.ServiceURL, config.ForcePathStyle) = (endpoint, true);
                config.AuthenticationRegion = FallbackRegionFactory.GetRegionEndpoint(false)?.SystemName;
            }

            return new S3Store(url, new AmazonS3Client(config));
        }
        catch (AmazonClientException unset)
        {
            throw Unconfigured(url, unset);
        }
    }

    internal override Task<(byte[] Content, string Version)?> ReadVersionAsync(
        string name, int maxLength, CancellationToken token) => AskAsync<(byte[], string)?>(async () =>
    {
        try
        {
            using GetObjectResponse file =
                await s3.GetObjectAsync(url.Host, _prefix + name, token).ConfigureAwait(false);
            byte[] content = new byte[Math.Min(file.ContentLength, maxLength)];
            await file.ResponseStream.ReadExactlyAsync(content, token).ConfigureAwait(false);
            return (content, file.ETag);
        }
        catch (AmazonS3Exception missing) when (missing.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    });

    internal override Task<bool> ReplaceAsync(string name, byte[] content, string? version, CancellationToken token) =>
        AskAsync(async () =>
        {
            PutObjectRequest request = RequestOf(name, content);
            (request.IfMatch, request.IfNoneMatch) = (version, version is null ? "*" : null);
            try
            {
                await s3.PutObjectAsync(request, token).ConfigureAwait(false);
                return true;
            }
            catch (AmazonS3Exception lost) when (lost.ErrorCode == "NoSuchKey"
                || lost.StatusCode is HttpStatusCode.PreconditionFailed or HttpStatusCode.Conflict)
            {
                return false;
            }
        });

    internal override Task<List<string>> ListAsync(string folder, CancellationToken token)
    {
        ListObjectsV2Request request = new() { BucketName = url.Host, Prefix = $"{_prefix}{folder}/" };
        return AskAsync(() => s3.Paginators.ListObjectsV2(request).S3Objects
            .Select(file => file.Key[request.Prefix.Length..]).ToListAsync(token).AsTask());
    }

    private static StorageException Unconfigured(Uri url, AmazonClientException cause) => new(
        StorageFault.AccessDenied,
        url.ToString(),
        "This machine has no region or no credentials for the bucket.",
        "Set AWS_REGION, and give the machine a role or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.",
        cause);

    private PutObjectRequest RequestOf(string name, byte[] content) => new()
    {
        BucketName = url.Host,
        Key = _prefix + name,
        InputStream = new MemoryStream(content),
        UseChunkEncoding = false,
    };

    private async Task<T> AskAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask().ConfigureAwait(false);
        }
        catch (AmazonServiceException refused)
        {
            throw Answered((int)refused.StatusCode, refused.ErrorCode, refused);
        }
        catch (AmazonClientException unset)
        {
            throw Unconfigured(url, unset);
        }
        catch (Exception lost) when (lost is HttpRequestException or IOException or TimeoutException)
        {
            throw Unreachable($"{Server} cannot be reached: {PublicCause.Of(lost)}.", lost);
        }
    }
}
