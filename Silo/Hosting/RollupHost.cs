using System.Data.Common;
using System.Globalization;
using Cloud.Duties;
using Cloud.Gateway;
using Cloud.Gateway.Health;
using Cloud.Gateway.Http;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Status;
using Cloud.Grains.Feed;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Publishing;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Node;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;
using Cloud.Silo.Builders;
using Cloud.Silo.Clustering;
using Cloud.Silo.Health;
using Cloud.Silo.Operating;
using Cloud.Silo.Peering;
using Cloud.Silo.Repair;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cloud.Silo.Hosting;

/// <summary>A process that runs a rollup: silo, replica, publisher, keeper, prover, follower and gateway, over its L1.</summary>
public sealed class RollupHost : IAsyncDisposable
{
    /// <summary>How often an L1 that is down is tried: the chain waits for it, so its return must be seen at once.</summary>
    private static readonly TimeSpan OutagePoll = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a start waits for the replica to catch up with L1.</summary>
    private static readonly TimeSpan SyncPatience = TimeSpan.FromSeconds(15);

    private readonly Stack<Func<ValueTask>> _owned = [];
    private readonly RollupHostOptions _options;
    private WebApplication _application = null!;
    private bool _startsWithoutL1;
    private NodeRepair _repair = null!;
    private NodePeering _peering = null!;
    private NodeBuilder? _blockBuilder;
    private TimeProvider? _peerClock;
    private IL1Signer? _prover;
    private IL1Signer? _watchtower;

    private RollupHost(RollupHostOptions options) => _options = options;

    /// <summary>Whether this process serves users; a silo of a cluster only answers health checks and gives metrics.</summary>
    public bool IsGateway { get; private set; } = true;

    /// <summary>The gateway's address: dashboard, REST.</summary>
    public Uri Address { get; private set; } = null!;

    /// <summary>Ethereum JSON-RPC over HTTP.</summary>
    public Uri RpcUrl => new(Address, "rpc");

    /// <summary>Ethereum JSON-RPC over WebSocket.</summary>
    public Uri WebSocketUrl => new UriBuilder(Address) { Scheme = Address.Scheme == Uri.UriSchemeHttps ? Uri.UriSchemeWss : Uri.UriSchemeWs, Path = "/ws" }.Uri;

    /// <summary>The rollup as it stands on L1.</summary>
    public RollupDeployment Deployment { get; private set; } = null!;

    /// <summary>Chain id of the L2.</summary>
    public ulong ChainId => Deployment.Genesis.Chain.ChainId;

    /// <summary>What runs the rollup.</summary>
    public RollupNode Node { get; private set; } = null!;

    /// <summary>The process's replica.</summary>
    public ReplicaNode Replica => Node.Replica;

    /// <summary>The rollup's alarms in this process.</summary>
    public AlarmRegistry Alarms { get; private set; } = null!;

    /// <summary>L1 as this process sees it.</summary>
    public IL1Client L1Client { get; private set; } = null!;

    /// <summary>Where L1 listens, whatever lies between.</summary>
    public Uri L1Address => _options.OwnL1?.Address ?? _options.L1[0];

    /// <summary>Whether L1 is of this process alone.</summary>
    public bool HasOwnL1 => _options.OwnL1 is not null;

    /// <summary>The clock by which slots are counted.</summary>
    public TimeProvider Clock => _options.OwnL1?.Clock ?? _options.L1Clock ?? _peerClock ?? TimeProvider.System;

    /// <summary>The host's services.</summary>
    public IServiceProvider Services => _application.Services;

    /// <summary>Starts what the data folder holds; where it holds nothing, a new rollup is deployed first.</summary>
    /// <param name="options">How the process is set up.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <returns>The host, which takes transactions; to be disposed.</returns>
    /// <exception cref="RollupStartException">The configuration is wrong, L1 does not work as it must, or it has another rollup.</exception>
    /// <exception cref="StorageException">The data folder is in use, damaged, full, or of another rollup.</exception>
    public static async Task<RollupHost> StartAsync(RollupHostOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.OwnL1 is null == (options.L1.Count == 0))
        {
            throw new ArgumentException("A rollup has one L1: that of the process, or one that is named.", nameof(options));
        }

        if (options.Participation != Participation.Founder && (options.Peers.Count == 0 || options.L1.Count == 0))
        {
            throw new ArgumentException("A member or a follower needs a peer and a named L1.", nameof(options));
        }

        RollupHost host = new(options);
        try
        {
            await host.OpenAsync(cancellationToken).ConfigureAwait(false);
            return host;
        }
        catch
        {
            await host.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Waits until the host is asked to stop, by Ctrl-C or the like.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task WaitForShutdownAsync(CancellationToken cancellationToken = default) => _application.WaitForShutdownAsync(cancellationToken);

    /// <summary>Stops everything. What is in the data folder stays.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_owned.TryPop(out Func<ValueTask>? close))
        {
            try
            {
                await close().ConfigureAwait(false);
            }
            finally
            {
                // A part that fails to close, as on a full disk, must not keep the folder locked for the next start.
                await DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Connects to L1's endpoints, best first.</summary>
    internal static FailoverJsonRpc Connect(IEnumerable<Uri> endpoints) =>
        FailoverJsonRpc.Connect(endpoints, TimeProvider.System, new L1Options { RequestTimeout = TimeSpan.FromSeconds(30), Attempts = 5, LongestWait = OutagePoll });

    private static RollupStartException DatabaseFault(string fault, Exception? exception = null) => new($"The cluster's database cannot be used: {fault}", ClusterStore.Remedy, exception);

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        if (_options.Settings is { } settings)
        {
            // Its values alone: a configuration without a source of its own lets nobody set one in what it is added to.
            builder.Configuration.AddInMemoryCollection(settings.AsEnumerable().Where(static setting => setting.Value is not null)).AddEnvironmentVariables();
        }

        if (_options.Overrides is { } overrides)
        {
            builder.Configuration.AddInMemoryCollection(overrides);
        }

        SiloOptions silo = HostConfiguration.Read(builder.Configuration, _options);
        _peering = new NodePeering(HostConfiguration.ReadPeers(builder.Configuration, silo, _options), _options.Peers);
        Own(_peering.Dispose);
        _blockBuilder = HostConfiguration.ReadBuilder(builder.Configuration, _options);
        KeySettings named = HostConfiguration.ReadKeys(builder.Configuration, _options.Participation);
        HostKeys elsewhere = new(named, _options.KeyPassword, TimeProvider.System);
        Own(elsewhere.Dispose);
        if (silo.Role != SiloRole.Gateway || silo.AddProviders is not null)
        {
            await elsewhere.FindAsync(_options.Progress, cancellationToken).ConfigureAwait(false);
        }

        DirectoryLock folder = DirectoryLock.Take(_options.DataFolder);
        Own(() => folder.Dispose());
        PeerStart start = new(_options, _peering.Clients);
        bool needsKeyFile = silo.Role != SiloRole.Gateway && !elsewhere.NamesValidators;
        RollupDeployment? found = await start
            .FindRollupAsync(RollupDeployment.Load(_options.DataFolder), needsKeyFile, cancellationToken)
            .ConfigureAwait(false);
        _peerClock = start.Clock;
        HostConfiguration.CheckRole(silo, found, _options);
        if (silo.IsClustered && !Directory.Exists(Path.Combine(_options.DataFolder, RollupNode.ReplicaFolder)))
        {
            // Its files were copied here.
            found?.CheckGenesis(_options.DataFolder);
        }

        await CheckDatabaseAsync(silo, cancellationToken).ConfigureAwait(false);

        // Seconds that the first checkpoint has not got, while the start waits for L1. Where it fails, the first use says why.
        _ = Task.Run(Kzg.EnsureLoaded, cancellationToken);
        L1Check l1 = await OpenL1Async(found, silo, cancellationToken).ConfigureAwait(false);
        RollupKeys? keys = OpenKeys(silo, elsewhere);
        if (keys is not null && _options.Participation == Participation.Member)
        {
            IL1Client? reachable = _startsWithoutL1 ? null : L1Client;
            await start.CheckValidatorsAsync(keys, found!.Genesis.Rollup, reachable, cancellationToken)
                .ConfigureAwait(false);
        }

        if (keys is not null && !HasOwnL1 && string.IsNullOrEmpty(_options.KeyPassword))
        {
            _options.Progress?.Invoke($"the keys of the rollup are unencrypted: set {KeystoreFile.PasswordVariable} or give --password-file to encrypt them");
        }

        (_prover, _watchtower) = (elsewhere.Prover, elsewhere.Watchtower);
        Deployment = found
            ?? await DeployAsync(l1, keys ?? OpenKeys(elsewhere), cancellationToken).ConfigureAwait(false);
        elsewhere.CheckProver(Deployment);
        if (SiloName.FindFault(await ClusterStore.FindMembersAsync(silo, cancellationToken).ConfigureAwait(false), silo.ClusterId, Deployment.Genesis.Rollup) is var (what, remedy))
        {
            throw new RollupStartException(what, remedy);
        }

        await OpenNodeAsync(builder.Services, silo, keys, found is null, cancellationToken).ConfigureAwait(false);
        await StartHostAsync(builder, silo, keys, cancellationToken).ConfigureAwait(false);
        if (_options.OwnL1 is { } own)
        {
            await own.RunAsync(Deployment.Genesis.Timing.L1Slot, cancellationToken).ConfigureAwait(false);

            // Time ends with the process and not seconds later: what is being built goes on in the same chunk.
            _application.Lifetime.ApplicationStopping.Register(own.Stop);
        }

        // An ordinary start returns a node that answers. One that rebuilds goes on behind its guard, and says so.
        // A gateway follows L1 only once it has a silo, and in a cluster inside one process those start after it.
        TimeSpan patience = silo is { Role: SiloRole.Gateway, AddProviders: not null } ? TimeSpan.Zero : SyncPatience;
        await Task.WhenAny(Replica.Synced, Replica.Completion, Task.Delay(patience, cancellationToken))
            .ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        Services.GetRequiredService<SyncWatch>().ClearIfSynced();
    }

    private async Task CheckDatabaseAsync(SiloOptions silo, CancellationToken cancellationToken)
    {
        if (await ClusterStore.FindFaultAsync(silo, cancellationToken).ConfigureAwait(false) is { } fault)
        {
            throw DatabaseFault(fault);
        }

        try
        {
            if (await ClusterStore.FindRiskAsync(silo, cancellationToken).ConfigureAwait(false) is { } risk)
            {
                string accepted = silo.AcceptsLostWrites
                    ? $"warning: {risk}. Silo:AcceptsLostWrites accepts that."
                    : throw new RollupStartException($"{risk}.", ClusterStore.DurabilityRemedy);
                _options.Progress?.Invoke(accepted);
            }
        }
        catch (DbException unanswered)
        {
            throw DatabaseFault(unanswered.Message, unanswered);
        }
    }

    /// <summary>Only a founder gets new validators' keys: those of a member come with their stake.</summary>
    private RollupKeys? OpenKeys(SiloOptions silo, HostKeys elsewhere) =>
        silo.Role == SiloRole.Gateway || _options.Participation == Participation.Follower ? null : OpenKeys(elsewhere);

    private RollupKeys OpenKeys(HostKeys elsewhere) => elsewhere.Open(
        Path.Combine(_options.DataFolder, RollupKeys.FileName),
        _options.Participation == Participation.Founder ? _options.Plan.CommitteeSize : 0,
        _options.KeyPassword);

    /// <summary>Opens the node's stores: repaired where they are damaged, from a snapshot where they are new.</summary>
    private async Task OpenNodeAsync(
        IServiceCollection services, SiloOptions silo, RollupKeys? keys, bool isNew, CancellationToken token)
    {
        string folder = _options.DataFolder;
        Action<string> say = _options.Progress ?? (static _ => { });
        NodeSnapshots? snapshots = HasSnapshots(silo) ? new(silo, _peering.Clients, Deployment, L1Client, Clock) : null;
        RollupNodeOptions options = _peering.ApplyTo(NodeOptionsOf(silo), Deployment);
        NodeRepair repair = _repair = new(folder, Clock, say);
        Own(repair.Dispose);
        Node = await repair.OpenAsync(async () =>
        {
            if (snapshots is not null && !isNew)
            {
                await snapshots.InstallAsync(folder, say, token).ConfigureAwait(false);
            }

            // The host opens it later, when damage could no longer be repaired within this start.
            string watcher = Path.Combine(folder, StoredWatcher.FolderName);
            StoredWatcher.Open(watcher, L1Client, RebuiltRollup.WatcherOptionsOf(Deployment)).Dispose();
            return await RollupNode.OpenAsync(Deployment, keys, L1Client, options, Clock).ConfigureAwait(false);
        }).ConfigureAwait(false);
        Own(() => Node.DisposeAsync());
        bool lacksPromises = await Replica.BeginSyncAsync(Path.Combine(folder, "promises")).ConfigureAwait(false) > 0;
        bool hasPeers = silo.IsClustered || !_peering.Clients.IsEmpty;
        TimeSpan peerTimeout = hasPeers && lacksPromises ? Deployment.Genesis.Timing.Slot : TimeSpan.Zero;
        services.AddDuties(all => ActivatorUtilities.CreateInstance<NodeSync>(all, repair, peerTimeout));
        services.AddLoops(all =>
            [DutyLoop.Once("show-rebuild", token => RebuildProgress.ShowAsync(all.GetRequiredService<RollupL1>(), Replica, say, token))]);
        if (snapshots is not null && silo.SnapshotInterval > TimeSpan.Zero)
        {
            services.AddLoops(all => [snapshots.Schedule(
                Replica.Disk!,
                all.GetRequiredService<RollupL1>().Watcher,
                () => !silo.IsClustered || all.GetRequiredService<PublisherPresence>().IsHere,
                Alarms)]);
        }
    }

    private bool HasSnapshots(SiloOptions silo) => silo.Snapshots is not "" || !_peering.Clients.IsEmpty;

    /// <summary>Reaches L1, or starts the process's own, and checks that the rollup can be on it.</summary>
    private async Task<L1Check> OpenL1Async(
        RollupDeployment? deployment, SiloOptions silo, CancellationToken cancellationToken)
    {
        if (_options.OwnL1 is { } own)
        {
            Own(() => own.DisposeAsync());
            await own.OpenAsync(_options.DataFolder, deployment is null, cancellationToken).ConfigureAwait(false);
        }

        Alarms = new AlarmRegistry(Clock);
        Uri[] fallbacks = [.. _options.L1.Skip(1)];
        if (_options.SharedL1 is { } shared)
        {
            L1Client = shared;
        }
        else
        {
            Uri address = _options.L1Route is { } route ? await route(L1Address, cancellationToken).ConfigureAwait(false) : L1Address;
            FailoverJsonRpc rpc = Connect([address, .. fallbacks]);
            Own(() => rpc.Dispose());
            L1Client = new L1Client(rpc);
        }

        L1Check check = new(L1Client) { HasSnapshots = HasSnapshots(silo) };
        if (silo.HoldsLocks && await check.FindBearableOutageAsync(deployment, _options.DataFolder, cancellationToken)
            .ConfigureAwait(false) is { } outage)
        {
            _options.Progress?.Invoke($"starting without L1, from what the data folder has of it: {outage}");
            _startsWithoutL1 = true;
            return check;
        }

        await check.AgreesWithAsync(fallbacks, cancellationToken).ConfigureAwait(false);
        if (deployment is not null)
        {
            await check.HasAsync(deployment, _options.DataFolder, L1Address, cancellationToken).ConfigureAwait(false);
        }

        if (!HasOwnL1)
        {
            await check.KeepsTimeAsync(Clock, cancellationToken).ConfigureAwait(false);
            BeaconOptions beacon = new()
            {
                Endpoint = _options.L1Beacon ?? L1Address,
                Fallbacks = _options.FurtherBeacons,
                RequestTimeout = TimeSpan.FromSeconds(5),
            };
            if (await check.FindFaultAsync(beacon, cancellationToken).ConfigureAwait(false) is { } fault)
            {
                _options.Progress?.Invoke(fault);
            }
        }

        return check;
    }

    private async Task<RollupDeployment> DeployAsync(L1Check l1, RollupKeys keys, CancellationToken cancellationToken)
    {
        ulong chainId = await l1.ChainIdAsync(cancellationToken).ConfigureAwait(false);
        IOwnL1? own = _options.OwnL1;
        RollupProvisioner provisioner = new(L1Client, chainId, _options.Payer, TimeSpan.FromMilliseconds(own is null ? 250 : 5), TimeProvider.System);
        RollupPlan plan = _prover is not null && _options.Plan.Safeguards is { Provers.IsEmpty: true } guards
            ? _options.Plan with { Safeguards = guards with { Provers = [_prover.Address] } }
            : _options.Plan;
        ProvisioningOutcome outcome;
        if (own is null)
        {
            outcome = await provisioner.DeployIntoAsync(
                _options.DataFolder, plan, keys, _options.Progress, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            // Nothing is resumed on the process's own L1: its ether is free, and a kill can lose its newest blocks.
            DateTimeOffset head = await l1.HeadTimeAsync(cancellationToken).ConfigureAwait(false);
            outcome = await provisioner.DeployAsync(
                plan, keys, head + own.DeploymentTime, own.ReachAsync, _options.Progress, cancellationToken)
                .ConfigureAwait(false);
            (outcome as ProvisioningOutcome.Deployed)?.Deployment.Save(_options.DataFolder);
        }

        return outcome is ProvisioningOutcome.Failed failed
            ? throw new RollupStartException(failed.What, failed.Remedy)
            : ((ProvisioningOutcome.Deployed)outcome).Deployment;
    }

    private RollupNodeOptions NodeOptionsOf(SiloOptions silo) => new()
    {
        Alarms = Alarms,
        Builder = _blockBuilder?.Open(Deployment.Genesis, Clock),
        Prover = _prover,
        Watchtower = _watchtower,
        Participation = _options.Participation,
        HoldsLocks = silo.HoldsLocks,
        MaxPostDelay = PostDelay.Choose(
            silo.MaxPostDelay,
            Deployment.Genesis,
            savesMoney: _options.OwnL1 is { IsRealistic: true } || PostDelay.SavesMoneyOn(Deployment.L1ChainId)),
        StartsWithoutL1 = _startsWithoutL1,
        Pipeline = RollupNodeOptions.DefaultPipeline with
        {
            Isolated = silo.Isolated,
            FeeRecipient = Deployment.FeeRecipient ?? Deployment.Owner
                ?? (silo.FeeRecipient is "" ? null : Protocol.Primitives.Address.Parse(silo.FeeRecipient)),
        },
        BlockHistory = silo.BlockHistory,
        StateHistory = silo.Archive ? Execution.State.WorldStateOptions.AllBlocks : silo.StateHistory,
        LongestRest = silo.LongestRest,
        DataFolder = _options.DataFolder,
        SharesStorage = silo.IsClustered,
        BlobStore = _options.Blobs is { } blobs ? BlobStoreAddress.Open(blobs) : null,
        Beacon = HasOwnL1 ? L1Address : _options.L1Beacon ?? L1Address,
        BeaconFallbacks = HasOwnL1 ? [] : _options.FurtherBeacons,
        FlashblockInterval = _options.FlashblockInterval,
        L1Reserve = _options.Plan.L1Reserve,
        MaxFeeCap = (UInt256)silo.CheckpointMaxGwei * 1_000_000_000UL,
        MaxBlobFeeCap = (UInt256)silo.CheckpointMaxBlobGwei * 1_000_000_000UL,
        MinTip = (ulong)(silo.MinTipGwei * 1_000_000_000),
        MaxTip = (ulong)(silo.MaxTipGwei * 1_000_000_000),
        L1Poll = L1Poll,
    };

    private TimeSpan L1Poll => TimeSpan.FromMilliseconds(Math.Clamp(Deployment.Genesis.Timing.L1Slot.TotalMilliseconds / 4, 100, 2000));

    private async Task StartHostAsync(
        WebApplicationBuilder builder, SiloOptions silo, RollupKeys? keys, CancellationToken cancellationToken)
    {
        builder.WebHost.UseUrls(_options.Listen);
        builder.Logging.SetMinimumLevel(_options.LogLevel).AddFilter("Microsoft", LogLevel.Warning);

        // At any other level the server makes an activity and a scope for each request, which nobody reads.
        builder.Logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);

        // Orleans would tell each attempt to reach a dead silo twice; whoever called hears of the last one.
        builder.Logging.AddFilter("Polly", LogLevel.None);
        string format = builder.Configuration["Logging:Console:FormatterName"] ?? HostLogFormatter.FormatterName;
        builder.Logging.AddConsole(console => console.FormatterName = format)
            .AddConsoleFormatter<HostLogFormatter, HostLogOptions>(log => log.Rollup = _options.Name);
        if (!silo.IsClustered && _options.LogLevel >= LogLevel.Warning)
        {
            // Alone, a silo warns of what nobody can do anything about: the kind of collector, and jumps of a clock that stood still while the process did not run.
            builder.Logging.AddFilter("Orleans", LogLevel.Error);
        }

        builder.Services.AddSingleton(Options.Create(silo));
        builder.Services.AddSingleton(Clock);
        Node.AddTo(builder, silo);
        _peering.AddTo(builder.Services, _options.Participation);
        _blockBuilder?.AddTo(builder.Services, Replica);
        IsGateway = silo.Role != SiloRole.Silo;
        AddOperating(builder.Services, silo, keys);
        builder.Services.AddSingleton<IAttendanceSource>(services => new GrainAttendance(services.GetRequiredService<RollupGrains>()));
        builder.Configuration["Gateway:Status:DashboardFolder"] ??= FindDashboard();
        builder.Configuration["Gateway:Status:L1ChainId"] ??= Deployment.L1ChainId.ToString(CultureInfo.InvariantCulture);
        _ = IsGateway
            ? builder.Services.AddGateway(builder.Configuration)
            : builder.Services.AddMetricsExport().AddAlarms();
        builder.Services.AddHealthChecks().AddCheck<NodeHealthCheck>("silo", tags: [HealthEndpoints.ReadyTag]);
        AddWatches(builder.Services, silo, keys is not null);
        builder.AddClusterStoreWatch(silo, HealthEndpoints.ReadyTag);
        _options.Configure?.Invoke(builder);
        _application = builder.Build();
        Own(() => _application.DisposeAsync());
        _application.Use(next => RebuildGuard.Before(next, Replica));
        _application.MapHealth();
        _application.Services.GetService<SiloDrain>()?.Map(_application);
        _ = IsGateway ? _application.MapGateway() : _application.MapMetrics();
        if (IsGateway)
        {
            _peering.Map(_application, Deployment, Node.Blobs);
        }

        try
        {
            await _application.StartAsync(cancellationToken).ConfigureAwait(false);
            Own(() => new ValueTask(_application.StopAsync(CancellationToken.None)));
        }
        catch (Exception exception) when (silo.IsClustered && (exception as DbException ?? exception.InnerException as DbException) is { } refused)
        {
            throw DatabaseFault(refused.Message, exception);
        }
        catch (ClusterFormatException refused)
        {
            throw new RollupStartException(refused.Message, refused.Remedy);
        }

        Address = new Uri(_application.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());
    }

    private void AddWatches(IServiceCollection services, SiloOptions silo, bool hasKeys)
    {
        RestorePause pause = new(Replica.Timetable.Consensus, hasKeys ? RollupBackup.SignFrom(_options.DataFolder) : 0);
        services.AddSingleton(all => new SyncWatch(
            Replica,
            all.GetRequiredService<RollupL1>(),
            Alarms,
            () => _repair.Replaced is [.., var (_, cause)] ? cause : null,
            pause,
            () => silo is { IsClustered: true, LongestRest.Ticks: > 0 }
                && all.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values
                    .Count(static member => member.Status == SiloStatus.Active) > 1,
            Clock.GetUtcNow())
        {
            WaitsForSilo = () => all.GetRequiredService<SiloNode>().WaitsForSilo,
        });
        services.AddHealthChecks().AddCheck<SyncWatch>(SyncWatch.Name, tags: [HealthEndpoints.ReadyTag]);
        services.AddSingleton(
            all => new StakeLog(all.GetRequiredService<RollupL1>().Watcher, Deployment.Genesis.Timing.L1Slot));
    }

    private void AddOperating(IServiceCollection services, SiloOptions silo, RollupKeys? keys)
    {
        services.AddSingleton<IValidatorControl>(all => new GrainValidatorControl(
            all.GetRequiredService<RollupGrains>(), Node, all.GetService<SharedValidatorStore>()));
        TimeSpan timeout = Deployment.Genesis.Timing.L1Slot * 20;
        L1Sender payer = new(L1Client, _options.Payer, Deployment.L1ChainId, timeout, L1Poll, TimeProvider.System)
        {
            Policy = Node.L1Policy,
            Journal = new SendJournal { Turn = _options.PayerTurn },
        };
        OperatingServices operating = new(
            Node,
            new ValidatorRegistry(L1Client, payer, Deployment.Genesis.Rollup),
            () => new FolderValidatorStore(_options.DataFolder, _options.KeyPassword),
            Deployment.Genesis.Timing.Slot * Deployment.Genesis.Committee.SlotsPerEpoch * Deployment.ProofWindow,
            Clock);
        if (silo.IsClustered)
        {
            // The deployment does not name its keeper, but the prover is from the same key file.
            ValidatorKeyCipher? cipher =
                keys is null ? null : new ValidatorKeyCipher(keys.Keeper, keys.Prover.Address == Deployment.Prover);
            operating.AddClustered(services, cipher, IsGateway);
        }
        else if (keys is not null)
        {
            operating.AddAlone(services);
        }
    }

    /// <summary>The dashboard's files: beside the program, or where the repository builds them.</summary>
    internal static string FindDashboard()
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            string folder = Path.Combine(at.FullName, "dashboard", "dist");
            if (File.Exists(Path.Combine(folder, "index.html")))
            {
                return folder;
            }
        }

        return "";
    }

    private void Own(Action close) => _owned.Push(() =>
    {
        close();
        return ValueTask.CompletedTask;
    });

    private void Own(Func<ValueTask> close) => _owned.Push(close);
}
