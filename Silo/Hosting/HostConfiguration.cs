using Cloud.Gateway;
using Cloud.Silo.Builders;
using Cloud.Silo.Peering;
using Cloud.Silo.Rollups;
using Cloud.Silo.Runtime;
using Microsoft.Extensions.Configuration;

namespace Cloud.Silo.Hosting;

/// <summary>What the configuration says of a process's silo. It is read before anything is opened or deployed, so that what is configured badly is said at once.</summary>
internal static class HostConfiguration
{
    private const string Remedy = "Correct the configuration (environment variables such as Silo__ClusterId) and start again.";

    /// <summary>Reads and checks the options of the silo, and checks those of the gateway.</summary>
    /// <exception cref="RollupStartException">Something is configured badly, or a port is taken.</exception>
    internal static SiloOptions Read(IConfiguration configuration, RollupHostOptions options)
    {
        SiloOptions silo = ReadSilo(configuration);

        if (silo.Role != SiloRole.Silo && GatewayExtensions.FindFault(configuration) is { } wrong)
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
    /// <exception cref="RollupStartException">A value is none of its kind.</exception>
    internal static SiloOptions ReadSilo(IConfiguration configuration) =>
        Bind<SiloOptions>(configuration, SiloOptions.Section);

    /// <summary>Reads what the configuration says of keys outside of the data folder.</summary>
    /// <exception cref="RollupStartException">A value is none of its kind, or is not for such a node.</exception>
    internal static KeySettings ReadKeys(IConfiguration configuration, Participation participation)
    {
        KeySettings keys = Bind<KeySettings>(configuration, KeySettings.Section);
        return keys.Watchtower.Length == 0 || participation == Participation.Follower
            ? keys
            : throw new RollupStartException(
                $"{KeySettings.Section}:{nameof(KeySettings.Watchtower)} is for a follower, and this node is none.",
                "Start a watchtower with --follow URL, or remove the setting: a member's keeper has the same duties.");
    }

    /// <summary>Reads and checks the settings of runtime tuning.</summary>
    /// <exception cref="RollupStartException">A value is wrong.</exception>
    internal static RuntimeOptions ReadRuntime(IConfiguration configuration)
    {
        RuntimeOptions options = Bind<RuntimeOptions>(configuration, RuntimeOptions.Section);
        return options.FindFault() is { } fault ? throw new RollupStartException(fault, Remedy) : options;
    }

    /// <summary>Reads and checks the settings of links to other nodes.</summary>
    /// <exception cref="RollupStartException">A value is wrong, or does not fit how the process takes part.</exception>
    internal static PeerSettings ReadPeers(IConfiguration configuration, SiloOptions silo, RollupHostOptions options)
    {
        PeerSettings peers = Bind<PeerSettings>(configuration, PeerSettings.Section);
        if (options.Participation == Participation.Follower && silo.IsClustered)
        {
            throw new RollupStartException(
                $"A follower is one process without a database, and Silo:GrainStorage is {silo.GrainStorage}.",
                "Remove that setting, and start as many followers as you need.");
        }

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
    internal static NodeBuilder? ReadBuilder(IConfiguration configuration, RollupHostOptions options)
    {
        BuilderSettings builder = Bind<BuilderSettings>(configuration, BuilderSettings.Section);
        string? fault = builder.IsUsed && options.SharedL1 is not null
            ? "A builder serves one rollup, and this process hosts several."
            : builder.FindFault(options.Participation == Participation.Follower);
        return fault is not null ? throw new RollupStartException(fault, Remedy)
            : builder.IsUsed ? new NodeBuilder(builder)
            : null;
    }

    private static T Bind<T>(IConfiguration configuration, string section)
        where T : new()
    {
        DurationConverter.Register();
        ChoiceConverter<SiloRole>.Register();
        ChoiceConverter<GrainStorageKind>.Register();
        try
        {
            return configuration.GetSection(section).Get<T>() ?? new T();
        }
        catch (InvalidOperationException exception)
        {
            throw new RollupStartException(GatewaySettings.SentenceOf(exception), Remedy, exception);
        }
    }

    /// <summary>One of several processes neither has an L1 of its own nor deploys a rollup: each would have another one.</summary>
    /// <exception cref="RollupStartException">It would.</exception>
    internal static void CheckRole(SiloOptions silo, RollupDeployment? found, RollupHostOptions options)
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
                silo.Role == SiloRole.Gateway
                    ? "Run cloud deploy once, and copy rollup.json and genesis.json of its data folder into this one."
                    : "Run cloud deploy once, and copy rollup.json, genesis.json and keys.json of its data folder into this one.");
        }
    }
}
