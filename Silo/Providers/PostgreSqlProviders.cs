using Cloud.Consensus.Cluster;
using Cloud.Duties;
using Cloud.Grains.State;
using Cloud.Silo.Clustering;
using Cloud.Silo.Logs;
using Cloud.Silo.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cloud.Silo.Providers;

/// <summary>Membership and grain state in PostgreSQL, through Orleans' ADO.NET providers.</summary>
internal static class PostgreSqlProviders
{
    private const string Invariant = "Npgsql";

    /// <summary>Adds the providers.</summary>
    public static ISiloBuilder Add(ISiloBuilder silo, SiloOptions options)
    {
        silo.Services.AddSingleton(all => new PostgreSqlHosts(
            options.StorageConnection,
            options.StorageTimeout,
            !options.AcceptsLostWrites,
            LoneRunner.Of(TimeProvider.System, all.GetRequiredService<ILogger<PostgreSqlHosts>>())));
        silo.UseAdoNetClustering(static (OptionsBuilder<AdoNetClusteringSiloOptions> clustering) =>
            clustering.Configure<PostgreSqlHosts>(
                static (its, hosts) => (its.Invariant, its.DataSource) = (Invariant, hosts)));
        foreach (string name in (string[])[SiloBuilderExtensions.ClusterStorage, SiloBuilderExtensions.SubscriptionStorage])
        {
            silo.AddAdoNetGrainStorage(name, Set);
        }

        silo.Services.AddSingleton<ILogStore>(
            services => new PostgreSqlLogStore(services.GetRequiredService<PostgreSqlHosts>(), options.ServiceId));
        return silo.AddClusterState(services => StatesOf(services, options)).AddAdoNetGrainStorageAsDefault(Set);
    }

    /// <summary>The keys of the grains that have a slashing-protection record.</summary>
    internal static async Task<List<string>> ListLedgersAsync(
        IServiceProvider services, SiloOptions options, CancellationToken token)
    {
        await using NpgsqlConnection connection =
            await services.GetRequiredService<PostgreSqlHosts>().OpenAsync(token).ConfigureAwait(false);
        await using NpgsqlCommand command = new(
            "SELECT array(SELECT GrainIdExtensionString::text FROM OrleansStorage "
                + "WHERE ServiceId = $1 AND GrainTypeString = $2 AND GrainIdExtensionString IS NOT NULL)",
            connection);
        command.Parameters.AddWithValue(options.ServiceId);
        command.Parameters.AddWithValue(GrainStates.Ledger);
        return [.. (string[])(await command.ExecuteScalarAsync(token).ConfigureAwait(false))!];
    }

    /// <summary>Ledgers and tallies have a queue each, so that no signature waits for the bodies of a chunk.</summary>
    private static PostgreSqlUpdates StatesOf(IServiceProvider services, SiloOptions options)
    {
        IGrainStorage provider = services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.ClusterStorage);
        return Updates(Updates(provider, GrainStates.Tally), GrainStates.Ledger);

        PostgreSqlUpdates Updates(IGrainStorage inner, string state) => new(
            inner,
            state,
            new OrleansGrainStorageSerializer(services.GetRequiredService<Serializer>()),
            services.GetRequiredService<PostgreSqlHosts>(),
            options.ServiceId);
    }

    private static void Set(OptionsBuilder<AdoNetGrainStorageOptions> storage) =>
        storage.Configure<PostgreSqlHosts, Serializer>(static (its, hosts, serializer) =>
        {
            (its.Invariant, its.DataSource, its.InitStage) = (Invariant, hosts, ClusterPulse.StorageStage);
            its.GrainStorageSerializer = new OrleansGrainStorageSerializer(serializer);
            its.DeleteStateOnClear = true;
        });
}
