using System.Data.Common;
using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway;
using Cloud.Gateway.Health;
using Cloud.Gateway.Http;
using Cloud.Gateway.Status;
using Cloud.L1.Client;
using Cloud.L1.Keys;
using Cloud.Legacy;
using Cloud.Migrations;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Archiving;
using Cloud.Silo.Builders;
using Cloud.Silo.Clustering;
using Cloud.Silo.Health;
using Cloud.Silo.Keys;
using Cloud.Silo.Operating;
using Cloud.Silo.Peering;
using Cloud.Silo.Repair;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cloud.Silo.Hosting;

/// <summary>A process that runs a rollup: silo, replica, publisher, keeper, prover, follower and gateway, over its L1.</summary>
public sealed class RollupHost : IAsyncDisposable
{
    /// <summary>The log of promises in a data folder.</summary>
    internal const string PromiseFile = "promises";

    /// <summary>How long a start waits for the replica to catch up with L1.</summary>
    private static readonly TimeSpan SyncPatience = TimeSpan.FromSeconds(15);

    private readonly Stack<Func<ValueTask>> _owned = [];
    private readonly RollupHostOptions _options;
    private WebApplication _application = null!;
    private HostL1 _l1 = null!;
    private NodeRepair _repair = null!;
    private NodePeering _peering = null!;
    private RestTime _rest = null!;
    private NodeBuilder? _blockBuilder;
    private NodeArchive? _archive;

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
    public IL1Client L1Client => _l1.Client;

    /// <summary>Where L1 listens, whatever lies between.</summary>
    public Uri L1Address => _l1.Address;

    /// <summary>Whether L1 is of this process alone.</summary>
    public bool HasOwnL1 => _options.OwnL1 is not null;

    /// <summary>The clock by which slots are counted.</summary>
    public TimeProvider Clock => _l1.Clock;

    /// <summary>The host's services.</summary>
    public IServiceProvider Services => _application.Services;

    private bool HasSnapshots => _options.Blobs is not null || !_peering.Clients.IsEmpty;

    /// <summary>Starts what the data folder holds; on a development L1, an empty one gets a new rollup.</summary>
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

        if (RoleChoice.NeedsPeer(options.Participation) && (options.Peers.Count == 0 || options.L1.Count == 0))
        {
            throw new ArgumentException("A member or a follower needs a peer and a named L1.", nameof(options));
        }

        NativeLibraries.LoadForPrecompiles();
        OlderContracts.Register();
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
        RoleChoice choice = new(_options.Participation, silo);
        PeerSettings peers = HostConfiguration.ReadPeers(builder.Configuration, choice, _options);
        _peering = new NodePeering(peers, _options.Peers, _options.Connect);
        Own(_peering.Dispose);
        _blockBuilder = HostConfiguration.ReadBuilder(builder.Configuration, choice, _options);
        KeySettings named = HostConfiguration.ReadKeys(builder.Configuration, choice);
        HostKeys elsewhere = new(named, _options.KeyPassword, TimeProvider.System);
        Own(elsewhere.Dispose);
        if (choice.FindsNamedKeys)
        {
            await elsewhere.FindAsync(_options.Progress, cancellationToken).ConfigureAwait(false);
        }

        DirectoryLock folder = DirectoryLock.Take(_options.DataFolder);
        Own(() => folder.Dispose());
        _ = new FolderMigration(_options.DataFolder).Check();
        PeerStart start =
            new(_options.DataFolder, _peering.Clients, () => HostL1.Connect(_options.L1), _options.Progress)
            {
                Meant = _options.Rollup,
            };
        RollupDeployment? stored = RollupDeployment.Load(_options.DataFolder);
        if (_options.Rollup is { } meant && stored is not null && stored.Genesis.Rollup != meant)
        {
            throw new RollupStartException(
                $"The data folder {_options.DataFolder} holds the rollup {stored.Genesis.Rollup}, and not {meant}.",
                "Correct --data or --rollup.");
        }

        RollupDeployment? found =
            await choice.FindRollupAsync(start, stored, elsewhere, cancellationToken).ConfigureAwait(false);
        HostConfiguration.CheckCluster(silo, found, _options);
        if (silo.IsClustered && !Directory.Exists(Path.Combine(_options.DataFolder, RollupNode.ReplicaFolder)))
        {
            // Its files were copied here.
            found?.CheckGenesis(_options.DataFolder);
        }

        await CheckDatabaseAsync(silo, cancellationToken).ConfigureAwait(false);

        // Seconds that the first checkpoint has not got, while the start waits for L1. Where it fails, the first use says why.
        _ = Task.Run(Kzg.EnsureLoaded, cancellationToken);
        _l1 = new HostL1(_options, start.Clock);
        Own(() => _l1.DisposeAsync());
        await _l1.OpenAsync(found, silo, HasSnapshots, cancellationToken).ConfigureAwait(false);
        await (found is null ? Task.CompletedTask : _l1.CheckGenesisAsync(found, cancellationToken))
            .ConfigureAwait(false);
        Alarms = new AlarmRegistry(Clock);
        ulong l1ChainId =
            found?.L1ChainId ?? await _l1.RequireDevelopmentChainAsync(cancellationToken).ConfigureAwait(false);
        Lazy<RollupKeys> OpenKeys() => new(() => elsewhere.Open(
            l1ChainId,
            Path.Combine(_options.DataFolder, RollupKeys.FileName),
            choice.CountNewValidators(_options.Plan),
            _options.KeyPassword));
        Lazy<RollupKeys> keys = OpenKeys();
        NodeRole role = choice.Choose(keys, elsewhere);
        Deployment = found is null
            ? await _l1.DeployAsync(keys.Value, elsewhere.Prover, silo.LongestRest, cancellationToken)
                .ConfigureAwait(false)
            : await _l1.TakeUpAsync(found, cancellationToken).ConfigureAwait(false);
        elsewhere.CheckProver(Deployment);
        TimeSpan? ownRest = builder.Configuration["Silo:LongestRest"] is null ? null : silo.LongestRest;
        _rest = new RestTime(Deployment, ownRest, choice.IsFounder, _options.DataFolder, TimeProvider.System);
        _rest.Open(start.Rest, _options.Progress);
        if (ownRest is not null && ownRest != _rest.Longest && _options.SharedL1 is null)
        {
            _options.Progress?.Invoke(
                $"warning: Silo:LongestRest is not used: the rollup's genesis file says {_rest.Longest}");
        }

        if (SiloName.FindFault(await ClusterStore.FindMembersAsync(silo, cancellationToken).ConfigureAwait(false), silo.ClusterId, Deployment.Genesis.Rollup) is var (what, remedy))
        {
            throw new RollupStartException(what, remedy);
        }

        HostArchive archive = new(_options, silo, Deployment, Clock);
        Own(archive.DisposeAsync);
        _archive = await archive.OpenAsync(role.Signs, Alarms, cancellationToken).ConfigureAwait(false);
        if (archive.Backup is { } backup)
        {
            builder.Services.AddDuties(_ => backup);
            role = backup.HasRecalledKeys ? choice.Choose(OpenKeys(), elsewhere) : role;
        }

        await role.CheckKeysAsync(start, found, _l1.IsDown ? null : L1Client, cancellationToken).ConfigureAwait(false);
        await OpenNodeAsync(builder.Services, silo, role, elsewhere.Prover, found is null, cancellationToken)
            .ConfigureAwait(false);
        await StartHostAsync(builder, silo, cancellationToken).ConfigureAwait(false);
        if (_options.OwnL1 is { } own)
        {
            await own.RunAsync(Deployment.Genesis.Timing.L1Slot, cancellationToken).ConfigureAwait(false);

            // Time ends with the process and not seconds later: what is being built goes on in the same chunk.
            _application.Lifetime.ApplicationStopping.Register(own.Stop);
        }

        // An ordinary start returns a node that answers. One that rebuilds goes on behind its guard, and says so.
        TimeSpan patience = choice.CanSyncAtStart ? SyncPatience : TimeSpan.Zero;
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

    /// <summary>Opens the node's stores: repaired where they are damaged, from a snapshot where they are new.</summary>
    private async Task OpenNodeAsync(
        IServiceCollection services, SiloOptions silo, NodeRole role, IL1Signer? prover, bool isNew,
        CancellationToken token)
    {
        string folder = _options.DataFolder;
        Action<string> say = _options.Progress ?? (static _ => { });
        NodeSnapshots snapshots =
            new(silo, _archive?.Store, _peering.Clients, Deployment, L1Client, Clock) { Proves = role.Signs };
        RollupNodeOptions options = NodeOptionsOf(silo, prover).WithPeers(_peering, Deployment.Genesis.Timing);
        ArchivedIncidents? incidents = FindIncidents(silo, role);
        NodeRepair repair = _repair = new(folder, Clock, say);
        Own(repair.Dispose);
        Node = await repair.OpenAsync(async () =>
        {
            // In here, so that damage which it finds is repaired.
            new FolderMigration(folder, say).RunLocked();
            if (!isNew)
            {
                await snapshots.InstallAsync(folder, repair.FormerReplicas, say, token).ConfigureAwait(false);
            }

            if (incidents is not null)
            {
                StatusFolder status = new(Path.Combine(folder, StatusFolder.Name));
                await incidents.RecallAsync(status, Clock.GetUtcNow(), say, token).ConfigureAwait(false);
            }

            // The host opens it later, when damage could no longer be repaired within this start.
            string watcher = Path.Combine(folder, StoredWatcher.FolderName);
            StoredWatcher.Open(watcher, L1Client, RebuiltRollup.WatcherOptionsOf(Deployment)).Dispose();
            return await RollupNode.OpenAsAsync(role, Deployment, L1Client, options, Clock).ConfigureAwait(false);
        }).ConfigureAwait(false);
        Own(() => Node.DisposeAsync());
        repair.Attach(Replica);
        bool lacksPromises = await Replica.BeginSyncAsync(Path.Combine(folder, PromiseFile)).ConfigureAwait(false) > 0;
        bool hasPeers = silo.IsClustered || !_peering.Clients.IsEmpty;
        TimeSpan peerTimeout = hasPeers && lacksPromises ? Deployment.Genesis.Timing.Slot : TimeSpan.Zero;
        services.AddSingleton<RedrawnCommittees>();
        services.AddDuties(all => ActivatorUtilities.CreateInstance<NodeSync>(all, repair, peerTimeout));
        services.AddLoops(all =>
            [DutyLoop.Once("show-rebuild", token => RebuildProgress.ShowAsync(all.GetRequiredService<RollupL1>(), Replica, say, token))]);
        if (role.Signs && _archive is { } archive)
        {
            services.AddLoops(all => [snapshots.Schedule(
                Replica.Disk!,
                all.GetRequiredService<RollupL1>().Watcher,
                () => !archive.IsAway && Node.Parts.IsPublisher(all)(),
                Alarms)]);
        }

        if (incidents is not null)
        {
            services.AddDuties(all => incidents.CopyFrom(all.GetRequiredService<StatusBook>()));
        }
    }

    /// <summary>Null also for a lone node without keys, which may be reading another operator's archive.</summary>
    private ArchivedIncidents? FindIncidents(SiloOptions silo, NodeRole role)
    {
        string machine = silo.AdvertisedAddress is "" ? Environment.MachineName : silo.AdvertisedAddress;
        string gateway = silo.IsClustered ? $"{machine}-{silo.SiloPort}" : "node";
        return _archive is { } archive && RoleChoice.ServesUsers(silo) && (role.Signs || silo.IsClustered)
            ? new(archive, $"{Lease.FolderOf(Deployment)}/incidents", $"of-{gateway}", Deployment.Genesis.Timing.Slot)
            : null;
    }

    private RollupNodeOptions NodeOptionsOf(SiloOptions silo, IL1Signer? prover) => new()
    {
        Alarms = Alarms,
        Builder = _blockBuilder?.Open(Deployment.Genesis, Clock),
        Prover = prover,
        MaxPostDelay = PostDelay.Choose(
            silo.MaxPostDelay,
            Deployment.Genesis,
            savesMoney: _options.IsLocalL1Realistic == true || PostDelay.SavesMoneyOn(Deployment.L1ChainId)),
        StartsWithoutL1 = _l1.IsDown,
        TrustsNewestDraw = _options.IsLocalL1Realistic == false,
        OmitsBlobProofs = _options.OwnL1?.TrustsBlobs == true,
        Pipeline = RollupNodeOptions.DefaultPipeline with
        {
            Isolated = silo.Isolated,
            FeeRecipient = Deployment.TipsTo
                ?? (silo.FeeRecipient is "" ? null : Protocol.Primitives.Address.Parse(silo.FeeRecipient)),
        },
        BlockHistory = silo.BlockHistory,
        StateHistory = silo.Archive ? Execution.State.WorldStateOptions.AllBlocks : silo.StateHistory,
        LongestRest = _rest.Longest,
        DataFolder = _options.DataFolder,
        SharesStorage = silo.IsClustered,
        Archive = _archive,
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
        WebApplicationBuilder builder, SiloOptions silo, CancellationToken cancellationToken)
    {
        builder.WebHost.UseUrls(_options.Listen);
        IsGateway = RoleChoice.ServesUsers(silo);
        new HostServices(_options, silo, Node, _repair).AddTo(builder, _peering, _blockBuilder);
        builder.Services.AddLoops(_ => _l1.WatchClock(Alarms));
        builder.Services.AddLoops(_ => _rest.Watch(_peering.Clients, Alarms));
        _options.Configure?.Invoke(builder);
        _application = builder.Build();
        Own(() => _application.DisposeAsync());
        _application.Use(next => RebuildGuard.Before(next, Replica));
        _application.MapHealth();
        _application.Services.GetService<SiloDrain>()?.Map(_application);
        _ = IsGateway ? _application.MapGateway() : _application.MapMetrics();
        if (IsGateway)
        {
            _peering.Map(_application, Deployment, Node.Blobs, _rest);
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

    private void Own(Action close) => _owned.Push(() =>
    {
        close();
        return ValueTask.CompletedTask;
    });

    private void Own(Func<ValueTask> close) => _owned.Push(close);
}
