using System.Net;
using Cloud.Consensus.Cluster;
using Cloud.Silo.Clustering;
using Cloud.Silo.Roles;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime.Hosting;
using Orleans.Storage;

namespace Cloud.Silo.Providers;

/// <summary>Sets a silo up for the product's grains.</summary>
public static class SiloBuilderExtensions
{
    /// <summary>Name of the storage provider for grain state that must survive; also the default one.</summary>
    public const string StateStorage = "state";

    /// <summary>Name of the stream provider of the chunk feed. Streams are gossip: what they lose, readers pull.</summary>
    public const string FeedStreams = "feed";

    internal const string SubscriptionStorage = "PubSubStore";

    /// <summary>What stands behind <see cref="StateStorage"/> where several processes share it.</summary>
    internal const string ClusterStorage = "cluster-state";

    /// <summary>Adds clustering, storage and streams as the options say.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="options">Options that the validator has accepted.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddPreconfCloud(this ISiloBuilder silo, SiloOptions options)
    {
        ArgumentNullException.ThrowIfNull(silo);
        ArgumentNullException.ThrowIfNull(options);
        silo.Services.AddSingleton<IValidateOptions<SiloOptions>, SiloOptionsValidator>();

        // Room for all is taken at the start: 18 MB for Orleans' million. A rollup has a few hundred grains awake, and a silo is one of a rollup alone.
        silo.Configure<GrainDirectoryOptions>(static directory => directory.CacheSize = 10_000);
        if (!options.IsClustered)
        {
            return LocalProviders.Add(silo, options);
        }

        // One process alone tells nobody anything, and polls no queues.
        silo.AddMemoryStreams(FeedStreams);
        ConfigureCluster(silo, options);
        if (options.AddProviders is { } add)
        {
            add(silo);
            return silo;
        }

        ClusterCertificate.AddTo(silo);
        return options.GrainStorage == GrainStorageKind.Azure ? AzureProviders.Add(silo, options) : PostgreSqlProviders.Add(silo, options);
    }

    /// <summary>Adds <see cref="StateStorage"/> over <see cref="ClusterStorage"/>.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="storage">Gives what stands before the cluster's storage.</param>
    internal static ISiloBuilder AddClusterState(this ISiloBuilder silo, Func<IServiceProvider, IGrainStorage> storage)
    {
        silo.Services.AddGrainStorage(StateStorage, IGrainStorage (services, _) =>
        {
            IGrainStorage states = storage(services);
            return services.GetService<ClusterGuard>() is { } guard ? new GuardedStorage(states, guard) : states;
        });
        return silo;
    }

    private static void ConfigureCluster(ISiloBuilder silo, SiloOptions options)
    {
        silo.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (options.ClusterId, options.ServiceId));
        int siloPort = options.SiloPort ?? EndpointOptions.DEFAULT_SILO_PORT;
        int clientPort = options.ClientPort ?? EndpointOptions.DEFAULT_GATEWAY_PORT;
        _ = options.AdvertisedAddress.Length > 0 && IPAddress.Parse(options.AdvertisedAddress) is var advertised
            ? silo.ConfigureEndpoints(advertised, siloPort, clientPort, listenOnAnyHostAddress: !SiloPorts.IsOwn(advertised))
            : silo.ConfigureEndpoints(siloPort, clientPort);
        silo.Configure<ClusterMembershipOptions>(membership =>
        {
            // Orleans would adapt the time between 2.5 and 20 s to how fast the others answer, and a silo that stands still would count as alive for twice the longest.
            membership.ProbeTimeout = membership.MinProbeTimeout = membership.MaxProbeTimeout = options.ProbeInterval;
            membership.NumMissedProbesLimit = 2;

            // News of a dead silo is passed on at once; the table is read for those whom it did not reach.
            membership.TableRefreshTimeout = options.ProbeInterval * 5;
        });
        silo.Services.AddSingleton<IDepartures, Departures>();
        if (!RoleChoice.HostsGrains(options))
        {
            // It takes part in the cluster, so that it hears what silos hear, and hosts none of the rollup's grains.
            System.Reflection.Assembly grains = typeof(Grains.State.GrainStates).Assembly;
            silo.Services.PostConfigure<GrainTypeOptions>(types => types.Classes.RemoveWhere(type => type.Assembly == grains));
        }
    }
}
