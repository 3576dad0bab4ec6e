using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Cloud.Deployment.Folders;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Pipeline;
using Cloud.Silo.States;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.TestingHost;
using SiloBuilderExtensions = Cloud.Silo.Providers.SiloBuilderExtensions;

namespace Cloud.Testing.Clusters;

/// <summary>The silos of a chain in a test, on Orleans' test cluster. Await each call before the next.</summary>
/// <remarks>
/// The gateway is the cluster's primary: it has the membership table and L1, and cannot be killed. The silos talk over
/// loopback, and share one LMDB file in place of a database.
/// </remarks>
public sealed class SiloCluster
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);
    private static readonly IReadOnlyDictionary<string, string?> None = ImmutableDictionary<string, string?>.Empty;

    private readonly RollupHostOptions _options;
    private readonly Func<int, IReadOnlyDictionary<string, string?>>? _settingsOf;
    private readonly TestCluster _cluster;
    private Uri? _l1Route;

    internal SiloCluster(RollupHostOptions options, Func<int, IReadOnlyDictionary<string, string?>>? settingsOf)
    {
        (_options, _settingsOf) = (options, settingsOf);
        TestClusterBuilder builder = new(initialSilosCount: 1);
        builder.Options.InitializeClientOnDeploy = builder.Options.ConfigureFileLogging = false;
        _cluster = builder.Build();
    }

    /// <summary>All silos in the order in which they were added, also those that do not run.</summary>
    public ImmutableArray<TestSilo> Silos { get; private set; } = [];

    internal RollupHost Gateway => ((RollupSiloHandle)_cluster.Primary!).Host;

    /// <summary>Starts one more silo, and waits until it has caught up.</summary>
    /// <exception cref="RollupStartException">Its settings are wrong.</exception>
    public async Task<TestSilo> AddAsync(CancellationToken cancellationToken = default)
    {
        TestSilo silo = new(Silos.Length);
        string folder = Directory.CreateDirectory(FolderOf(silo)).FullName;
        foreach (string name in RollupDeployment.FileNames.Append(RollupKeys.FileName))
        {
            File.Copy(Path.Combine(_options.DataFolder, name), Path.Combine(folder, name), overwrite: true);
        }

        Silos = Silos.Add(silo);
        await RestartAsync(silo, cancellationToken).ConfigureAwait(false);
        return silo;
    }

    /// <summary>Ends a silo without a handover. Nothing happens if it does not run.</summary>
    public Task KillAsync(TestSilo silo) => EndAsync(silo, _cluster.KillSiloAsync);

    /// <summary>Lets a silo shut down in order. Nothing happens if it does not run.</summary>
    public Task StopAsync(TestSilo silo) => EndAsync(silo, _cluster.StopSiloAsync);

    /// <summary>Stops a silo if it runs, starts it on its data folder, and waits until it has caught up.</summary>
    /// <exception cref="RollupStartException">Its settings are wrong.</exception>
    public async Task RestartAsync(TestSilo silo, CancellationToken cancellationToken = default)
    {
        await StopAsync(silo).ConfigureAwait(false);
        RollupHostOptions options = _options with
        {
            DataFolder = FolderOf(silo),
            L1 = [_l1Route ?? Gateway.L1Address, .. _options.L1.Skip(1)],
            L1Beacon = _options.L1Beacon ?? Gateway.L1Address,
            L1Clock = Gateway.Clock,
            OwnL1 = null,
            IsLocalL1Realistic = _options.IsLocalL1Realistic,
            L1Route = null,
            Listen = "http://127.0.0.1:0",
            Progress = null,
        };
        Prepare(options, SiloRole.Silo, _settingsOf?.Invoke(silo.Number), cancellationToken);
        RollupSiloHandle handle = (RollupSiloHandle)await _cluster
            .StartAdditionalSiloAsync(startAdditionalSiloOnNewPort: true).ConfigureAwait(false);
        (silo.Node, silo.Handle) = (handle.Host.Services.GetRequiredService<SiloNode>(), handle);
        await UntilAsync(() => silo.Host.Services.GetRequiredService<SiloNode>().HasCaughtUp, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Waits until the proposer of the current slot runs, and gives its silo.</summary>
    public async Task<TestSilo> FindProposerAsync(CancellationToken cancellationToken = default)
    {
        TestSilo? found = null;
        await UntilAsync(
            () => Gateway.Replica.Timetable.Consensus.BuildingSlotAt(Gateway.Clock.GetUtcNow()) is { } slot
                && (found = Silos.FirstOrDefault(silo => silo.IsRunning && silo.Node!.Proposes(slot))) is not null,
            cancellationToken).ConfigureAwait(false);
        return found!;
    }

    /// <summary>Starts the gateway, which deploys the rollup, and then the silos.</summary>
    internal async Task StartAsync(int silos, CancellationToken cancellationToken)
    {
        RollupHostOptions options = _options.L1Route is not { } route ? _options : _options with
        {
            L1Route = async (l1, token) => _l1Route = await route(l1, token).ConfigureAwait(false),
        };
        Prepare(options, SiloRole.Gateway, null, cancellationToken);
        await _cluster.DeployAsync(cancellationToken).ConfigureAwait(false);
        while (Silos.Length < silos)
        {
            await AddAsync(cancellationToken).ConfigureAwait(false);
        }

        await UntilAsync(() => Gateway.Services.GetRequiredService<SiloNode>().HasCaughtUp, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Kills all silos at once, so that none takes over from another, and then stops the gateway.</summary>
    internal async Task CloseAsync()
    {
        foreach (RollupSiloHandle handle in _cluster.Silos.Cast<RollupSiloHandle>())
        {
            handle.Mute();
        }

        await Task.WhenAll(Silos.Select(KillAsync)).ConfigureAwait(false);
        await _cluster.StopAllSilosAsync().ConfigureAwait(false);
        await _cluster.DisposeAsync().ConfigureAwait(false);
    }

    private static async Task UntilAsync(Func<bool> holds, CancellationToken cancellationToken)
    {
        while (!holds())
        {
            await Task.Delay(Poll, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task EndAsync(TestSilo silo, Func<SiloHandle, Task> end)
    {
        if (!Silos.Contains(silo))
        {
            throw new ArgumentException("The silo is not one of this cluster.", nameof(silo));
        }

        if (silo.Handle is { } handle)
        {
            silo.Handle = null;
            await end(handle).ConfigureAwait(false);
        }
    }

    private string FolderOf(TestSilo silo) =>
        Path.Combine(_options.DataFolder, "silos", silo.Number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Says what the test cluster starts next, on the port that it chooses.</summary>
    private void Prepare(
        RollupHostOptions options, SiloRole role, IReadOnlyDictionary<string, string?>? own, CancellationToken token) =>
        _cluster.CreateSiloAsync = async (_, chosen) =>
        {
            // A test shares its cores with others, and a silo that gets none for a moment is not dead.
            Dictionary<string, string?> settings =
                new(StringComparer.OrdinalIgnoreCase) { ["Silo:ProbeInterval"] = "00:00:30" };
            foreach ((string name, string? value) in (options.Overrides ?? None).Concat(own ?? None))
            {
                settings[name] = value;
            }

            settings["Silo:Role"] = role.ToString();
            settings["Silo:AdvertisedAddress"] = IPAddress.Loopback.ToString();
            settings["Silo:SiloPort"] = chosen["Orleans:Endpoints:SiloPort"];
            RollupSiloHandle handle = new();
            await handle.StartAsync(options with { Overrides = settings, AddClusterProviders = AddProviders }, token)
                .ConfigureAwait(false);
            return handle;
        };

    private void AddProviders(ISiloBuilder silo)
    {
        silo.UseDevelopmentClustering(new IPEndPoint(IPAddress.Loopback, _cluster.Options.BaseSiloPort));
        silo.Configure<EndpointOptions>(static endpoints => endpoints.GatewayPort = 0);

        // The chain's clock can be far ahead of the one with which Orleans stamps a join.
        silo.Configure<ClusterMembershipOptions>(static joins => joins.EvictWhenMaxJoinAttemptTimeExceeded = false);
        string folder = Path.Combine(_options.DataFolder, "cluster");
        silo.AddLmdbGrainStorage(SiloBuilderExtensions.StateStorage, storage => storage.Directory = folder)
            .AddLmdbGrainStorage(
                SiloBuilderExtensions.SubscriptionStorage, storage => storage.Directory = folder)
            .AddLmdbGrainStorageAsDefault(storage => storage.Directory = folder);
    }
}
