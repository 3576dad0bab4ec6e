using Azure;
using Azure.Core;
using Azure.Data.Tables;
using Azure.Identity;
using Azure.Storage.Blobs;
using Orleans.Clustering.AzureStorage;

namespace Cloud.Silo.Clustering;

/// <summary>The storage account of a cluster on Azure.</summary>
internal static class AzureAccount
{
    /// <summary>
    /// Its clients: by the process's managed identity where its URL is given, such as
    /// https://NAME.blob.core.windows.net, or by the keys in a connection string, as Azurite has one.
    /// </summary>
    internal static (TableServiceClient Tables, BlobServiceClient Blobs) Open(SiloOptions options)
    {
        string connection = options.StorageConnection;
        TableClientOptions ofTables = Limit(new TableClientOptions(), options.StorageTimeout);
        BlobClientOptions ofBlobs = Limit(new BlobClientOptions(), options.StorageTimeout);
        if (!Uri.TryCreate(connection, UriKind.Absolute, out Uri? blobs))
        {
            return (new TableServiceClient(connection, ofTables), new BlobServiceClient(connection, ofBlobs));
        }

        DefaultAzureCredential identity = new();
        UriBuilder tables = new(blobs) { Host = blobs.Host.Replace(".blob.", ".table.", StringComparison.Ordinal) };
        return (
            new TableServiceClient(tables.Uri, identity, ofTables), new BlobServiceClient(blobs, identity, ofBlobs));
    }

    /// <summary>The active members of all its clusters whose rows were written since a time.</summary>
    /// <exception cref="RollupStartException">The account does not answer, or refuses.</exception>
    internal static async Task<IReadOnlyList<(string Cluster, string Silo)>> FindMembersAsync(
        SiloOptions options, DateTimeOffset since, CancellationToken token)
    {
        TableClient table = Open(options).Tables.GetTableClient(AzureStorageClusteringOptions.DEFAULT_TABLE_NAME);
        string filter = TableClient.CreateQueryFilter($"Status eq 'Active' and Timestamp gt {since}");
        try
        {
            return await table.QueryAsync<TableEntity>(filter, cancellationToken: token)
                .Select(static row => (row.PartitionKey, row.GetString("SiloName") ?? ""))
                .ToListAsync(token).ConfigureAwait(false);
        }
        catch (RequestFailedException missing) when (missing.Status == 404)
        {
            // The first silo creates the table.
            return [];
        }
        catch (Exception failure)
            when (failure is RequestFailedException or AggregateException or AuthenticationFailedException)
        {
            throw new RollupStartException(
                $"The cluster's storage account cannot be used: {failure.GetBaseException().Message.Split('\n')[0]}",
                "Check Silo:StorageConnection, and that this process may read the account's tables.",
                failure);
        }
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
