using Azure.Core;
using Azure.Data.Tables;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Cloud.Consensus.Cluster;
using Cloud.Grains.State;
using Cloud.Silo.Clustering;
using Cloud.Silo.Logs;
using Cloud.Silo.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cloud.Silo.Providers;

/// <summary>Membership and slashing protection in Azure Tables, other grain state in Azure Blobs.</summary>
internal static class AzureProviders
{
    /// <summary>Adds the providers.</summary>
    public static ISiloBuilder Add(ISiloBuilder silo, SiloOptions options)
    {
        (TableServiceClient tables, BlobServiceClient blobs) = Open(options.StorageConnection, options.StorageTimeout);
        silo.UseAzureStorageClustering(clustering => clustering.TableServiceClient = tables);
        silo.AddAzureBlobGrainStorage(SiloBuilderExtensions.SubscriptionStorage, storage => storage.BlobServiceClient = blobs);
        silo.AddAzureBlobGrainStorage(SiloBuilderExtensions.ClusterStorage, storage =>
        {
            storage.BlobServiceClient = blobs;
            storage.InitStage = ClusterPulse.StorageStage;
        });
        silo.Services.AddSingleton<ILogStore>(new AzureLogStore(blobs));
        silo.Services.AddSingleton(new AzureLedgerTable(tables));
        return silo.AddClusterState(MarkedStatesOf)
            .AddAzureBlobGrainStorageAsDefault(storage => storage.BlobServiceClient = blobs);
    }

    internal static AzureLedgers StatesOf(IServiceProvider services) => new(
        services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.ClusterStorage),
        services.GetRequiredService<AzureLedgerTable>(),
        new OrleansGrainStorageSerializer(services.GetRequiredService<Serializer>()));

    /// <summary>The keys of the grains that have a slashing-protection record in Orleans' own provider.</summary>
    internal static async Task<List<string>> ListLedgersAsync(IServiceProvider services, CancellationToken token)
    {
        const string Prefix = $"{GrainStates.Ledger}-validator/";
        AzureBlobStorageOptions storage = services.GetRequiredService<IOptionsMonitor<AzureBlobStorageOptions>>()
            .Get(SiloBuilderExtensions.ClusterStorage);
        return await storage.BlobServiceClient!.GetBlobContainerClient(storage.ContainerName)
            .GetBlobsAsync(BlobTraits.None, BlobStates.None, Prefix, token)
            .Select(static blob => blob.Name[Prefix.Length..^".json".Length]).ToListAsync(token).ConfigureAwait(false);
    }

    private static MarkedLedgers MarkedStatesOf(IServiceProvider services)
    {
        ClusterGuard? guard = services.GetService<ClusterGuard>();
        return new MarkedLedgers(
            StatesOf(services),
            services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.ClusterStorage),
            what => guard?.NoteLossAsync(what) ?? Task.CompletedTask);
    }

    /// <summary>Clients of an account: by the process's managed identity where its URL is given, such as https://NAME.blob.core.windows.net; by the keys in a connection string, as Azurite has one.</summary>
    private static (TableServiceClient Tables, BlobServiceClient Blobs) Open(string connection, TimeSpan timeout)
    {
        TableClientOptions ofTables = Limit(new TableClientOptions(), timeout);
        BlobClientOptions ofBlobs = Limit(new BlobClientOptions(), timeout);
        if (!Uri.TryCreate(connection, UriKind.Absolute, out Uri? blobs))
        {
            return (new TableServiceClient(connection, ofTables), new BlobServiceClient(connection, ofBlobs));
        }

        DefaultAzureCredential identity = new();
        Uri tables = new UriBuilder(blobs) { Host = blobs.Host.Replace(".blob.", ".table.", StringComparison.Ordinal) }.Uri;
        return (new TableServiceClient(tables, identity, ofTables), new BlobServiceClient(blobs, identity, ofBlobs));
    }

    /// <summary>By default a request may take 100 s, and the pauses between its attempts grow from 0.8 s.</summary>
    private static T Limit<T>(T client, TimeSpan timeout)
        where T : ClientOptions
    {
        (client.Retry.NetworkTimeout, client.Retry.MaxRetries) = (timeout, 3);
        (client.Retry.Delay, client.Retry.MaxDelay) = (timeout / 20, timeout);
        return client;
    }
}
