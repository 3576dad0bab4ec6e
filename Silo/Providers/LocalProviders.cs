using Cloud.Silo.States;
using Orleans.Configuration;

namespace Cloud.Silo.Providers;

/// <summary>A cluster of one process: grain state on disk in the data folder, or in memory.</summary>
internal static class LocalProviders
{
    /// <summary>Folder of the grain states in the data folder.</summary>
    internal const string Folder = "grains";

    /// <summary>Adds the providers.</summary>
    public static ISiloBuilder Add(ISiloBuilder silo, SiloOptions options)
    {
        // Nobody joins: no port is open for clients, and the one for silos is on loopback.
        silo.UseLocalhostClustering(options.SiloPort ?? SiloPorts.FindFree(), gatewayPort: 0, serviceId: options.ServiceId, clusterId: options.ClusterId);

        // Orleans stamps the join with the machine's clock and judges it by the chain's. Where that is ahead, as on a
        // local L1, the silo would evict itself and end the process.
        silo.Configure<ClusterMembershipOptions>(static alone => alone.EvictWhenMaxJoinAttemptTimeExceeded = false);
        if (options.GrainStorage == GrainStorageKind.Memory)
        {
            return silo.AddMemoryGrainStorage(SiloBuilderExtensions.StateStorage).AddMemoryGrainStorageAsDefault();
        }

        string folder = Path.Combine(options.DataFolder, Folder);
        return silo
            .AddLmdbGrainStorage(SiloBuilderExtensions.StateStorage, storage => storage.Directory = folder)
            .AddLmdbGrainStorageAsDefault(storage => storage.Directory = folder);
    }
}
