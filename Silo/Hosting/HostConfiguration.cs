using Cloud.Builder;
using Cloud.Deployment.Folders;
using Cloud.Gateway;
using Cloud.Silo.Builders;
using Cloud.Silo.Keys;
using Cloud.Silo.Peering;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.Configuration;
using static Cloud.Silo.SettingsBinder;

namespace Cloud.Silo.Hosting;

/// <summary>What the configuration says of a process's silo. It is read before anything is opened or deployed, so that what is configured badly is said at once.</summary>
internal static class HostConfiguration
{
    /// <summary>Reads and checks the options of the silo, and checks those of the gateway.</summary>
    /// <exception cref="RollupStartException">Something is configured badly, or a port is taken.</exception>
    internal static SiloOptions Read(IConfiguration configuration, RollupHostOptions options)
    {
        SiloOptions silo = ReadSilo(configuration);

        if (RoleChoice.ServesUsers(silo) && GatewayExtensions.FindFault(configuration) is { } wrong)
        {
            throw new RollupStartException(wrong, Remedy);
        }

        (silo.DataFolder, silo.AddProviders) = (options.DataFolder, options.AddClusterProviders);
        if (new SiloOptionsValidator().Validate(null, silo) is { Failed: true } refusal)
        {
            throw new RollupStartException(refusal.FailureMessage, Remedy);
        }

        return SiloPorts.FindFault(silo) is { } fault ? throw new RollupStartException(fault, "Stop the program that uses the port, choose another one, or omit the setting for a single process.") : silo;
    }

    /// <summary>Reads the options of the silo, without the checks that need a process to run it.</summary>
    /// <exception cref="RollupStartException">A value is none of its kind, or two stores are named.</exception>
    internal static SiloOptions ReadSilo(IConfiguration configuration)
    {
        SiloOptions silo = Bind<SiloOptions>(configuration, SiloOptions.Section);
        return configuration.GetValue<GrainStorageKind?>("Silo:GrainStorage")
            is { } kind and (GrainStorageKind.Local or GrainStorageKind.Memory)
            && !string.IsNullOrWhiteSpace(silo.StorageConnection)
                ? throw new RollupStartException(
                    $"Silo:GrainStorage is {kind}, and Silo:StorageConnection names a cluster's store.",
                    "Remove the first to join that cluster, or the second if no other process has this node's keys.")
                : silo;
    }

    /// <summary>Reads what the configuration says of keys outside of the data folder.</summary>
    /// <exception cref="RollupStartException">A value is none of its kind, or is not for such a node.</exception>
    internal static KeySettings ReadKeys(IConfiguration configuration, RoleChoice role)
    {
        KeySettings keys = Bind<KeySettings>(configuration, KeySettings.Section);
        role.Check(keys);
        return keys;
    }

    /// <summary>Reads and checks the settings of links to other nodes.</summary>
    /// <exception cref="RollupStartException">A value is wrong, or does not fit how the process takes part.</exception>
    internal static PeerSettings ReadPeers(IConfiguration configuration, RoleChoice role, RollupHostOptions options)
    {
        PeerSettings peers = Bind<PeerSettings>(configuration, PeerSettings.Section);
        role.CheckStorage();
        if (options.SharedL1 is not null && peers.Urls.Length > 0)
        {
            throw new RollupStartException(
                "Silo:Peers:Urls names peers of one rollup, and this process hosts several.",
                "Remove the setting. The peers can dial this process at /NAME/.");
        }

        return peers.FindFault() is { } fault ? throw new RollupStartException(fault, Remedy) : peers;
    }

    /// <summary>Reads and checks the settings of an external builder; null if there is none.</summary>
    /// <exception cref="RollupStartException">A value is wrong, or does not fit how the process takes part.</exception>
    internal static NodeBuilder? ReadBuilder(IConfiguration configuration, RoleChoice role, RollupHostOptions options)
    {
        BuilderSettings builder = Bind<BuilderSettings>(configuration, BuilderSettings.Section);
        builder.Connect = options.Connect;
        bool isOwn = options.Overrides?.ContainsKey($"{BuilderSettings.Section}:{nameof(builder.Url)}") == true;
        string? fault = builder.IsUsed && !isOwn && options.SharedL1 is not null
            ? "A builder serves one rollup, and this process hosts several."
            : role.FindFault(builder);
        return fault is not null ? throw new RollupStartException(fault, Remedy)
            : builder.IsUsed ? new NodeBuilder(builder)
            : null;
    }

    /// <summary>One of several processes neither has an L1 of its own nor deploys a rollup: each would have another one.</summary>
    /// <exception cref="RollupStartException">It would.</exception>
    internal static void CheckCluster(SiloOptions silo, RollupDeployment? found, RollupHostOptions options)
    {
        // In a cluster inside one process, the first member runs L1 and deploys.
        if (!silo.IsClustered || silo.AddProviders is not null)
        {
            return;
        }

        if (options.OwnL1 is not null)
        {
            throw new RollupStartException($"With Silo:GrainStorage {silo.GrainStorage} this process is one of several, and has no L1 of its own.", "Name the L1 of them all with --l1 or PRECONF_L1.");
        }

        if (found is null)
        {
            throw new RollupStartException(
                $"The data folder {options.DataFolder} has no rollup, and with Silo:GrainStorage {silo.GrainStorage} none is deployed: each process would deploy a different one.",
                !RoleChoice.HostsGrains(silo)
                    ? "Run cloud deploy once, and copy rollup.json and genesis.json of its data folder into this one."
                    : "Run cloud deploy once, and copy rollup.json, genesis.json and keys.json of its data folder into this one.");
        }

        if (!RollupPlan.IsDevelopmentChain(found.L1ChainId) && silo.GrainStorage == GrainStorageKind.PostgreSql
            && DatabaseConnection.LeavesTlsToServer(silo.StorageConnection))
        {
            throw new RollupStartException(
                "Silo:StorageConnection does not check who its database is, so anybody on that network could read "
                    + "the cluster's key and change the signing records.",
                "Add SSL Mode=VerifyFull, or sslmode=verify-full in a URL. On a network that only the cluster "
                    + "reaches, give the mode Disable.");
        }
    }
}
