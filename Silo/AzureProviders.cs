using Azure.Data.Tables;
using Azure.Identity;
using Azure.Storage.Blobs;
using Cloud.Consensus.Cluster;
using Cloud.Silo.Logs;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo;

/// <summary>Membership in Azure Tables, grain state in Azure Blobs.</summary>
internal static class AzureProviders
{
    /// <summary>Adds the providers.</summary>
    public static ISiloBuilder Add(ISiloBuilder silo, SiloOptions options)
    {
        (TableServiceClient tables, BlobServiceClient blobs) = Open(options.StorageConnection);
        silo.UseAzureStorageClustering(clustering => clustering.TableServiceClient = tables);
        silo.AddAzureBlobGrainStorage(SiloBuilderExtensions.SubscriptionStorage, storage => storage.BlobServiceClient = blobs);
        silo.AddAzureBlobGrainStorage(SiloBuilderExtensions.ClusterStorage, storage => storage.BlobServiceClient = blobs);
        silo.Services.AddSingleton<ILogStore>(new AzureLogStore(blobs));
        return silo.AddClusterState().AddAzureBlobGrainStorageAsDefault(storage => storage.BlobServiceClient = blobs);
    }

    /// <summary>Clients of an account: by the process's managed identity where its URL is given, such as https://NAME.blob.core.windows.net; by the keys in a connection string, as Azurite has one.</summary>
    private static (TableServiceClient Tables, BlobServiceClient Blobs) Open(string connection)
    {
        if (!Uri.TryCreate(connection, UriKind.Absolute, out Uri? blobs))
        {
            return (new TableServiceClient(connection), new BlobServiceClient(connection));
        }

        DefaultAzureCredential identity = new();
        Uri tables = new UriBuilder(blobs) { Host = blobs.Host.Replace(".blob.", ".table.", StringComparison.Ordinal) }.Uri;
        return (new TableServiceClient(tables, identity), new BlobServiceClient(blobs, identity));
    }
}
