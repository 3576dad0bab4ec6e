using Amazon.Runtime;
using Amazon.S3;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Sas;
using Cloud.Harness;
using Cloud.Settlement.BlobStores;
using Cloud.Testing.BlobStores;

namespace Cloud.Host.Tests.Archiving;

/// <summary>Gives empty archives of each kind. It starts a kind's server at its first use.</summary>
public sealed class ArchiveServers : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("archives-").FullName;
    private AzuriteProcess? _azurite;
    private S3Server? _s3;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await (_azurite?.DisposeAsync() ?? ValueTask.CompletedTask);
        _s3?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Opens it by its address, as <c>--blobs</c> does.</summary>
    /// <param name="kind"><c>folder</c>, <c>azure</c> or <c>s3</c>.</param>
    /// <param name="denied">What the server does not let this client do: <c>write</c>, or <c>list</c> on Azure.</param>
    internal async Task<ArchiveStore> OpenAsync(string kind, string denied = "")
    {
        string name = $"a{Guid.NewGuid():N}";
        ArchiveStore store = ArchiveStore.Open(kind switch
        {
            "azure" => await CreateContainerAsync(name, denied),
            "s3" => await CreateBucketAsync(name, isReadOnly: denied == "write"),
            _ => Path.Combine(_folder, name),
        });

        // Before any request, so that none can leave this machine.
        Assert.True(store is not S3Store bucket || bucket.Server == _s3!.Address.Authority);
        return store;
    }

    private async Task<string> CreateContainerAsync(string name, string denied)
    {
        Assert.SkipWhen(AzuriteProcess.Find() is null, "Azurite is not installed");
        _azurite ??= await AzuriteProcess.StartAsync(Token);
        BlobContainerClient container = new(
            new Uri(_azurite.Address, name),
            new StorageSharedKeyCredential(AzuriteProcess.Account, AzuriteProcess.AccountKey));
        await container.CreateAsync(cancellationToken: Token);
        BlobContainerSasPermissions rights = BlobContainerSasPermissions.Read
            | (denied == "list" ? 0 : BlobContainerSasPermissions.List)
            | (denied == "write" ? 0 : BlobContainerSasPermissions.Write | BlobContainerSasPermissions.Delete);
        return container.GenerateSasUri(rights, TimeProvider.System.GetUtcNow().AddHours(1)).AbsoluteUri;
    }

    private async Task<string> CreateBucketAsync(string name, bool isReadOnly)
    {
        Assert.SkipUnless(S3Server.IsInstalled, "SeaweedFS is not installed");
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_REGION", "us-east-1");
        Environment.SetEnvironmentVariable("AWS_ACCESS_KEY_ID", isReadOnly ? "reader" : S3Server.Key);
        Environment.SetEnvironmentVariable("AWS_SECRET_ACCESS_KEY", S3Server.Secret);
        if (_s3 is null)
        {
            Environment.SetEnvironmentVariable("AWS_ENDPOINT_URL_S3", (_s3 = new()).Address.OriginalString);
            using AmazonS3Client client = new(
                new BasicAWSCredentials(S3Server.Key, S3Server.Secret),
                new AmazonS3Config { ServiceURL = _s3.Address.OriginalString, ForcePathStyle = true });
            using CancellationTokenSource limit = new(TimeSpan.FromMinutes(3));
            using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(200));
            while (await Record.ExceptionAsync(() => client.PutBucketAsync("archives", Token)) is not null)
            {
                Assert.Null(_s3.Failure);
                await timer.WaitForNextTickAsync(limit.Token);
            }
        }

        return $"s3://archives/{name}";
    }
}
