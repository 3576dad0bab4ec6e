using Cloud.Consensus.Cluster;
using Cloud.Silo.Logs;
using Cloud.Silo.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;
using Orleans.Storage;

namespace Cloud.Silo;

/// <summary>Membership and grain state in PostgreSQL, through Orleans' ADO.NET providers.</summary>
internal static class PostgreSqlProviders
{
    private const string Invariant = "Npgsql";

    /// <summary>Adds the providers.</summary>
    public static ISiloBuilder Add(ISiloBuilder silo, SiloOptions options)
    {
        silo.UseAdoNetClustering(clustering => (clustering.Invariant, clustering.ConnectionString) = (Invariant, options.StorageConnection));
        foreach (string name in (string[])[SiloBuilderExtensions.ClusterStorage, SiloBuilderExtensions.SubscriptionStorage])
        {
            silo.AddAdoNetGrainStorage(name, storage => Set(storage, options));
        }

        string connection = WithPreparedStatements(options.StorageConnection);
        silo.Services.AddSingleton<ILogStore>(_ => new PostgreSqlLogStore(connection, options.ServiceId));
        silo.Services.AddSingleton(services => new PostgreSqlLedgers(
            services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.ClusterStorage),
            new OrleansGrainStorageSerializer(services.GetRequiredService<Orleans.Serialization.Serializer>()),
            connection,
            options.ServiceId));
        return silo.AddClusterState(static services => services.GetRequiredService<PostgreSqlLedgers>())
            .AddAdoNetGrainStorageAsDefault(storage => Set(storage, options));
    }

    /// <summary>Each signature is a write: its statement is planned once for a connection, which keeps nothing else that would have to be reset. What the operator has set stays.</summary>
    internal static string WithPreparedStatements(string connection) => $"Max Auto Prepare=16;No Reset On Close=true;{new NpgsqlConnectionStringBuilder(connection)}";

    private static void Set(OptionsBuilder<AdoNetGrainStorageOptions> storage, SiloOptions options) => storage.Configure<Orleans.Serialization.Serializer>((its, serializer) =>
        (its.Invariant, its.ConnectionString, its.GrainStorageSerializer, its.DeleteStateOnClear) = (Invariant, WithPreparedStatements(options.StorageConnection), new OrleansGrainStorageSerializer(serializer), true));
}
