using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Gateway.Status;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Publishing;
using Cloud.Grains.Validators;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Replica.Chains;
using Cloud.Replica.Feed;
using Cloud.Replica.Genesis;
using Cloud.Replica.Node;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Settlement.Governance;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rewards;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Transactions;
using Cloud.Settlement.Watching;
using Cloud.Settlement.Withdrawals;
using Cloud.Silo.Books;
using Cloud.Silo.Clustering;
using Cloud.Silo.Governance;
using Cloud.Silo.Admission;
using Cloud.Silo.Health;
using Cloud.Silo.Peering;
using Cloud.Silo.Publishing;
using Cloud.Silo.Repair;
using Cloud.Silo.States.Version1;
using Cloud.Silo.Tenants;
using Cloud.Silo.Transports;
using Cloud.Silo.Vault;
using Cloud.Storage;
using Cloud.Tenants;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.Storage;

namespace Cloud.Silo.Rollups;

/// <summary>Everything of a rollup that a process with a silo runs: replica, committee, publisher, keeper, prover and follower, on durable storage. It outlives the host that it is added to.</summary>
public sealed class RollupNode : IAsyncDisposable
{
    /// <summary>Folder of the chain in the data folder.</summary>
    internal const string ReplicaFolder = "replica";

    private const string BlobsFolder = "blobs";
    private const string ForksFile = "forks";

    private static readonly FeedOptions StreamFeed = new() { SealedPatience = TimeSpan.FromSeconds(2) };

    private readonly RollupDeployment _deployment;
    private readonly RollupKeys? _keys;
    private readonly SiloValidatorKeys _validators;
    private readonly IL1Client _client;
    private readonly SentTransactions _sent = new();
    private readonly RollupNodeOptions _options;
    private readonly TimeProvider _time;
    private readonly RollupSettings _settings;
    private readonly RollupClock _clock;
    private readonly IPublicationStore? _publications;
    private readonly Publisher? _publisher;
    private readonly BeaconBlobSource? _beacon;
    private readonly WorldState _followed;
    private readonly BlobArchive _blobs;
    private readonly NodeProving _proving;
    private readonly PostingUrgency _urgency;

    private RollupNode(
        RollupDeployment deployment,
        RollupKeys? keys,
        IL1Client client,
        RollupNodeOptions options,
        TimeProvider time,
        ReplicaNode replica,
        IPublicationStore? publications,
        WorldState followed)
    {
        _deployment = deployment;
        _keys = keys;
        _validators = new SiloValidatorKeys(keys, deployment.Genesis.Batches?.BlsKeys ?? []);
        _client = client;
        _options = options;
        _time = time;
        _urgency = new PostingUrgency(time);
        Replica = replica;
        _publications = publications;
        _followed = followed;
        _proving = new NodeProving(deployment, keys, options.Prover, client);
        GenesisConfig genesis = deployment.Genesis;
        LocalBudgets budgets = RollupStagger.Of(genesis, options).Apply(options.BudgetsFor(genesis.Timing));
        _settings = new RollupSettings(genesis.Context, Timetable.Create(genesis.Timing, budgets).OrThrow(), genesis.Committee, batches: genesis.Batches)
        {
            LocksNameBlobs = deployment.Version >= 3 && options.HoldsLocks,
        };
        _clock = new RollupClock(
            (ulong)genesis.Timing.Genesis.ToUnixTimeSeconds(),
            (uint)genesis.Timing.Slot.TotalSeconds,
            (uint)genesis.Committee.SlotsPerEpoch,
            (uint)genesis.Timing.InclusionWindow,
            (uint)genesis.Committee.ValidatorSetLag,
            deployment.ProofWindow);
        ulong l1Slot = (ulong)genesis.Timing.L1Slot.TotalSeconds;
        _beacon = options.Beacon is not { } beacon ? null : new BeaconBlobSource(
            new BeaconOptions
            {
                Endpoint = beacon,
                Fallbacks = options.BeaconFallbacks,
                SecondsPerSlot = l1Slot,
            },
            time);
        FileBlobStore own = new(Path.Combine(options.DataFolder, BlobsFolder));
        _blobs = new BlobArchive(
            options.BlobStore is { } shared ? new BlobStorePair(own, shared) : own,
            _beacon is null ? null : options.Peering?.BlobsAfter(_beacon) ?? _beacon);
        Posting = new NodePosting(deployment, options, _clock, replica, _blobs);
        L1Policy = new PublishingPolicy
        {
            L1BlockTime = l1Slot,
            MaxWaitBlocks = 0,
            MarginBlocks = 1,
            MinTip = options.MinTip,
            MaxTip = options.MaxTip,
            MaxFeeCap = options.MaxFeeCap,
            MaxBlobFeeCap = options.MaxBlobFeeCap,

            // A checkpoint of many blobs is in several transactions, and so is a backlog.
            MaxInFlight = genesis.SlotLimits.Blobs > BlobSidecar.MaxBlobs || Posting.Backlog is not null
                ? 12
                : new PublishingPolicy().MaxInFlight,
        };
        _publisher = keys is null || publications is null ? null : new Publisher(
            client,
            [keys.Publisher],
            publications,
            new PublisherOptions
            {
                ChainId = deployment.L1ChainId,
                Rollup = genesis.Rollup,
                Policy = L1Policy,
                Backlog = Posting.Backlog,
                Wait = Posting.Wait,
                IsUrgent = () => _urgency.IsActive,
                Sending = sent => _sent.Add(PayerRole.Publisher, sent),
                Calls = Calls,
            });
    }

    /// <summary>The process's replica.</summary>
    public ReplicaNode Replica { get; }

    /// <summary>The rollup's alarms in this process. The host's services have them too.</summary>
    public AlarmRegistry Alarms => _options.Alarms!;

    /// <summary>Addresses of the validators whose keys this process, or its cluster, holds.</summary>
    public ImmutableArray<Address> Validators =>
    [
        .. (_keys is null && IsFounder ? _deployment.Genesis.Validators : _validators.Validators)
            .Union(_validators.Cluster?.Known ?? []),
    ];

    /// <summary>The validators whose keys this process holds.</summary>
    internal ImmutableArray<Address> LocalValidators => _validators.Validators;

    /// <summary>Takes one more validator's key, which signs from the next slot on in which the validator has duties.</summary>
    /// <param name="validator">The key.</param>
    public void Add(Settlement.Keys.IL1Signer validator) => _validators.Add(validator);

    /// <summary>What this process pays on L1.</summary>
    internal PublishingPolicy L1Policy { get; }

    /// <summary>How this process posts locked checkpoints.</summary>
    internal NodePosting Posting { get; }

    private bool IsFounder => _options.Participation == Participation.Founder;

    private bool IsWatchtower => _options.Watchtower is not null;

    private CallRule? Calls => _deployment.Version >= 3 ? new CallRule(_clock) : null;

    /// <summary>Blobs of posted checkpoints.</summary>
    public BlobArchive Blobs => _blobs;

    /// <summary>Opens what the data folder holds, or starts with an empty one.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="keys">Its keys; null for a process that only follows, such as a gateway of a cluster.</param>
    /// <param name="client">L1.</param>
    /// <param name="options">What this process decides by itself.</param>
    /// <param name="time">The clock.</param>
    /// <returns>The node, to be disposed after the host.</returns>
    /// <exception cref="StorageException">The folder is in use, damaged, full, or of another rollup.</exception>
    public static async Task<RollupNode> OpenAsync(RollupDeployment deployment, RollupKeys? keys, IL1Client client, RollupNodeOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        ArgumentNullException.ThrowIfNull(options);
        options = options with { Alarms = options.Alarms ?? new AlarmRegistry(time) };
        string folder = options.DataFolder;

        // The first proofs of a process take seconds where the machine is busy, and the first checkpoint has a deadline.
        Task ready = Task.Run(static () => BlobSidecarBuilder.Build([new byte[BlobSidecar.BlobLength]], parallelism: 1));
        GenesisConfig genesis = deployment.Genesis;
        if (!options.SharesStorage)
        {
            Version1Migration.Run(Path.Combine(folder, LocalProviders.Folder), genesis.Rollup);
        }

        // After a failure the journal is replayed with the stored forks, and new blocks wait for the next reading.
        GovernanceWatch governance = new(client, genesis.Rollup, genesis.Chain, Path.Combine(folder, ForksFile))
        {
            KeepsFixedUntil = genesis.Backlog is not null,
        };
        if (options.StartsWithoutL1)
        {
            governance.Recall();
        }
        else
        {
            _ = await governance.RefreshAsync().ConfigureAwait(false);
        }

        ReplicaNode replica = await ReplicaNode.OpenAsync(
            genesis,
            new ReplicaOptions
            {
                DataFolder = Path.Combine(folder, ReplicaFolder),
                TermPath = Path.Combine(folder, "term"),
                Budgets = RollupStagger.Of(genesis, options).Apply(options.BudgetsFor(genesis.Timing)),
                LongestRest = options.LongestRest,
                BlockHistory = options.BlockHistory,
                State = new WorldStateOptions { HistoryBlocks = options.StateHistory },
                RequiresJournal = true,
                Pool = new PoolOptions { MaxBacklog = RollupCapacity.BacklogOf(genesis) },

                // A gateway waits longer for flashblocks that a dying silo sent to others only: its readers want all, and no quorum waits for it.
                Feed = keys is null ? StreamFeed : new FeedOptions(),

                // Contracts of version 1, which have no portal, take nothing late.
                Chain = new ReplicaOptions().Chain with { Late = deployment.Portal is null || !options.HoldsLocks ? null : new LateInclusion(genesis.Committee.SlotsPerEpoch, deployment.ProofWindow) },
            },
            new() { Time = time, Alarms = options.Alarms, Governance = governance, Builder = options.Builder })
            .ConfigureAwait(false);
        IPublicationStore? publications = null;
        try
        {
            publications = keys is null ? null
                : options.SharesStorage ? new GrainPublicationStore(genesis.Rollup)
                : LmdbPublicationStore.Open(Path.Combine(folder, "publications"));
            WorldState followed = RebuiltRollup.OpenWorld(Path.Combine(folder, "follower"), genesis);
            await ready.ConfigureAwait(false);
            return new RollupNode(deployment, keys, client, options, time, replica, publications, followed);
        }
        catch
        {
            (publications as IDisposable)?.Dispose();
            await replica.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Adds the node to a host: the silo, the pipeline in it, and what runs beside it.</summary>
    /// <param name="builder">The host. Its clock has to be the node's.</param>
    /// <param name="silo">Options of the silo.</param>
    public void AddTo(IHostApplicationBuilder builder, SiloOptions silo)
    {
        ArgumentNullException.ThrowIfNull(builder);
        IServiceCollection services = builder.Services;
        ContractCommittees committees = new();
        services.AddSingleton(Replica);
        services.AddSingleton(Alarms);
        if (_publisher is not null)
        {
            services.AddSingleton(_publisher);
            services.AddSingleton(_publisher.Queue);
            services.AddSingleton(_urgency);
        }

        services.AddSingleton(_client);
        services.AddSingleton(services => OpenL1(services, committees));
        services.AddSingleton(services => new ReplicaLocks(
            Replica,
            services.GetRequiredService<RollupGrains>(),
            services.GetRequiredService<RollupL1>(),
            _clock,
            _publisher?.Queue,
            _blobs,
            needsData: _deployment.Version >= 3));
        services.AddSingleton<ILatePublications>(static services => services.GetRequiredService<ReplicaLocks>());
        services.AddSingleton<ICertificateSource, TallyCertificates>();
        Posting.AddPackerTo(services);

        // L1 is followed before the silo starts, and until it has stopped.
        services.AddDuties<RollupL1Service>();
        services.AddDuties(services => new HistoryBackfill(
            _deployment,
            services.GetRequiredService<RollupL1>().Watcher,
            NodeSnapshots.LogsOf(silo, _options.Peering?.Clients ?? []),
            _blobs,
            Replica.Disk!,
            Path.Combine(Replica.Options.DataFolder, "backfill"),
            Alarms,
            _time,
            services.GetRequiredService<ILogger<HistoryBackfill>>()));
        services.AddSingleton(new StatusFolder(Path.Combine(_options.DataFolder, "status")));
        if (_options.BlobStore is { } archive)
        {
            FileBlobStore local = new(Path.Combine(_options.DataFolder, BlobsFolder));
            services.AddDuties(_ => new BlobPruning(new BlobPruner(local, archive), Alarms));
        }

        ProofQueue proofs = new();
        services.AddDuties(services => ActivatorUtilities.CreateInstance<AdmissionService>(
            services, proofs, () => services.GetService<L1Duties>()?.Followed, _time));
        if (_publisher is not null && _deployment.Genesis.SlotLimits.Blobs is not null)
        {
            services.AddDuties(services => new EarlyProofsService(
                Replica, proofs, IsPublisher(services.GetRequiredService<PublisherPresence>()), _time));
        }

        builder.UseOrleans(host =>
        {
            host.AddPreconfCloud(silo);
            if (silo.IsClustered)
            {
                host.Configure<Orleans.Configuration.SiloOptions>(names => names.SiloName = SiloName.For(_deployment.Genesis.Rollup));
                host.UseSiloMetadata(KeyHolders.MetadataOf(_keys is null ? null : LocalValidators));
                services.AddSingleton<KeyHolders>();
            }

            TransportChoice transport = ChooseTransport(silo);
            host.AddPipeline(
                _settings,
                committees,
                _validators,
                (all, _) =>
                {
                    _validators.Cluster = all.GetService<KeyHolders>();
                    return Task.FromResult(Replica);
                },
                static services => services.GetRequiredService<RollupL1>(),
                _options.Peering is { } peers ? transport.WithPeers(peers.OptionsOf(_deployment, _client)) : transport);
        });
        if (_options.Participation == Participation.Follower)
        {
            services.AddSingleton<IPublisher, NoPublisher>();
        }

        if (silo.IsClustered)
        {
            services.AddDuties(all => ActivatorUtilities.CreateInstance<UnhostedValidators>(
                all, IsFounder ? _deployment.Genesis.Validators : []));
        }

        services.AddTenants(_options.DataFolder, silo.IsClustered);
        KeyBalances balances = OpenBalances();
        services.AddBooks(_sent, balances, all => IsPublisher(all.GetRequiredService<PublisherPresence>()));
        services.AddDuties(services => OpenWatch(services, balances));
        services.AddSingleton(Replica.Rules.Governance!).AddDuties<GovernanceService>();
        _proving.AddWatchTo(services);
        if (_options.DoesL1Duties && _keys is not null)
        {
            NodeSenders senders = SendersOf(_keys.Keeper, _keys.Prover);

            // The treasury refills the founder's keys, and pays nobody else for this.
            if (silo.CollectsFees && IsFounder)
            {
                VaultService.AddTo(
                    services, _deployment, senders.Keeper, all => IsPublisher(all.GetRequiredService<PublisherPresence>()));
            }

            Posting.AddPosterTo(
                services,
                _keys.Keeper,
                all => TurnsOf(all, silo),
                all => IsPublisher(all.GetRequiredService<PublisherPresence>()),
                _time);
            if (_deployment.Version >= 3)
            {
                services.AddDuties(services => OpenRollCall(services, silo, senders));
            }

            services.AddHostedDuties(services => OpenDuties(services, silo, senders));
        }
        else if (_options.Watchtower is { } key)
        {
            NodeSenders senders = SendersOf(key, spare: null);
            services.AddLoops(all => L1Loops.OfWatchtower(
                OpenEvidence(all, silo, senders), OpenLockDuties(all, silo, senders), all.GetRequiredService<RollupL1>()));
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Replica.DisposeAsync().ConfigureAwait(false);
        _publisher?.Dispose();
        (_publications as IDisposable)?.Dispose();
        _followed.Dispose();
        _beacon?.Dispose();
    }

    private TransportChoice ChooseTransport(SiloOptions silo)
    {
        PipelineOptions options = _options.Pipeline with
        {
            LongestRest = _options.LongestRest,
            SignFrom = Math.Max(_options.Pipeline.SignFrom, RollupBackup.SignFrom(_options.DataFolder)),
        };
        if (_options.SharesStorage)
        {
            options = options with { MayStandBy = silo.Role == SiloRole.Silo && _keys is not null };
            return TransportChoice.Clustered(options.WithPatience(silo.ProbeInterval * SiloOptions.PatienceInProbes));
        }

        options = RollupStagger.Of(_deployment.Genesis, _options).Apply(options, _deployment.Genesis.Timing);
        return TransportChoice.Local(options with { Heartbeat = RestingHeartbeat ?? options.Heartbeat });
    }

    /// <summary>Alone, nobody has to be missed: where the chain may rest, and many of its kind are in the process, a look at the slots a few times in each is enough.</summary>
    private TimeSpan? RestingHeartbeat => _options.LongestRest > TimeSpan.Zero ? _deployment.Genesis.Timing.Slot / 8 : null;

    private RollupL1 OpenL1(IServiceProvider services, ContractCommittees committees)
    {
        if (_publications is GrainPublicationStore shared)
        {
            shared.Connect(services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.StateStorage));
        }

        PublisherPresence presence = services.GetRequiredService<PublisherPresence>();
        RollupL1 l1 = new(
            _client,
            _publisher,
            _blobs,
            new RollupL1Options
            {
                Watcher = RebuiltRollup.WatcherOptionsOf(_deployment, Replica.Disk!, _followed),
                Folder = Path.Combine(_options.DataFolder, StoredWatcher.FolderName),
                StartsWithoutL1 = _options.StartsWithoutL1,
                Context = _deployment.Genesis.Context,
                Clock = _clock,
                Calls = Calls,
                FindLock = Replica.FindLockAsync,
                Alarms = Alarms,
                PollInterval = _options.L1Poll,
                ProvesEarly = _deployment.Genesis.SlotLimits.Blobs is not null,
                IsPublisher = IsPublisher(presence),
                SharesQueue = _options.SharesStorage,
            },
            _time);
        committees.Connect(l1);
        return l1;
    }

    /// <summary>Whether this process does what has to be done once on L1.</summary>
    private Func<bool> IsPublisher(PublisherPresence presence) => () => !_options.SharesStorage || presence.IsHere;

    private KeyBalances OpenBalances()
    {
        (string, Address)[] payers = _options.Watchtower is { } tower ? [("watchtower", tower.Address)]
            : _keys is not { } keys ? []
            : [
                ("publisher", keys.Publisher.Address),
                ("keeper", keys.Keeper.Address),
                ("prover", (_options.Prover ?? keys.Prover).Address),
            ];
        return new KeyBalances(payers, _client, Alarms);
    }

    private NodeWatch OpenWatch(IServiceProvider services, KeyBalances balances)
    {
        Func<bool> isPublisher = IsPublisher(services.GetRequiredService<PublisherPresence>());
        Func<ulong?> runway = () => isPublisher() ? _publisher?.Keys.Min(static key => key.Runway) : null;
        return ActivatorUtilities.CreateInstance<NodeWatch>(services, this, _clock, balances, runway);
    }

    private RollCallService OpenRollCall(IServiceProvider services, SiloOptions silo, NodeSenders senders)
    {
        GenesisConfig genesis = _deployment.Genesis;
        return ActivatorUtilities.CreateInstance<RollCallService>(
            services,
            new RollCallSender(senders.Keeper, _client, genesis.Rollup, genesis.Chain.ChainId),
            () => _validators.Signers,
            IsFounder ? genesis.Validators : [],
            IsPublisher(services.GetRequiredService<PublisherPresence>()),
            silo.ReportsAbsent);
    }

    private L1Duties OpenDuties(IServiceProvider services, SiloOptions silo, NodeSenders senders)
    {
        GenesisConfig genesis = _deployment.Genesis;
        StoredWatcher watcher = services.GetRequiredService<RollupL1>().Watcher;
        Follower follower = RebuiltRollup.Follow(_deployment, watcher, _blobs, _followed, Replica.Senders, _time);
        PublisherPresence presence = services.GetRequiredService<PublisherPresence>();
        return new L1Duties(
            _proving.OpenProver(follower, senders, _clock, IsPublisher(presence), _time),
            new Keeper(senders.Keeper, genesis.Rollup, _clock),
            OpenEvidence(services, silo, senders),
            OpenLockDuties(services, silo, senders),
            OpenRewards(silo, senders, EvidenceCeilingOf(silo), watcher.Client),
            _deployment.Portal is { } portal ? new OutputProposer(senders.Keeper, in portal) : null,
            IsPublisher(presence),
            _options.L1Poll,
            _time,
            services.GetRequiredService<ILogger<L1Duties>>(),
            Alarms,
            services.GetRequiredService<RollupL1>(),
            services.GetRequiredService<DutyRunner>())
        {
            ProvesAlways = _proving.StandsBy,
            HasUpkeepTurn = view => IsFounder || new UpkeepTurn(_clock, (uint)genesis.Timing.L1Slot.TotalSeconds)
                .IsOf(Validators, view.Head.Timestamp, epoch => view.State.Committees.GetValueOrDefault(epoch)),
        };
    }

    private NodeSenders SendersOf(IL1Signer keeper, IL1Signer? spare) =>
        new(keeper, spare, _client, _deployment.L1ChainId, L1Policy, _options.L1Poll, _time, Alarms, _sent);

    private static UInt256 EvidenceCeilingOf(SiloOptions silo) => (UInt256)silo.EvidenceMaxGwei * 1_000_000_000UL;

    private EvidenceDuty OpenEvidence(IServiceProvider services, SiloOptions silo, NodeSenders senders) => new(
        new EvidenceSender(
            senders.KeeperUpTo(EvidenceCeilingOf(silo)),
            services.GetRequiredService<RollupL1>().Watcher.Client,
            EvidenceOptions,
            _time),
        services.GetRequiredService<RollupGrains>(),
        services.GetRequiredService<IMeterFactory>(),
        services.GetRequiredService<ILogger<L1Duties>>());

    private EvidenceSenderOptions EvidenceOptions => new()
    {
        Rollup = _deployment.Genesis.Rollup,
        DeploymentBlock = _deployment.DeploymentBlock,
        Version = _deployment.Version,
    };

    /// <summary>Contracts of version 1, which have no portal, know no locks.</summary>
    private LockDuties? OpenLockDuties(IServiceProvider services, SiloOptions silo, NodeSenders senders)
    {
        if (_deployment.Portal is null)
        {
            return null;
        }

        GenesisConfig genesis = _deployment.Genesis;
        IL1Signer key = senders.Key;
        LatePublisherOptions options = TurnsOf(services, silo);
        ReplicaLocks locks = services.GetRequiredService<ReplicaLocks>();
        L1Sender payer = senders.LatePublisher;
        LockedCheckpointPoster poster = new(new ContractCaller(payer, _client, genesis.Rollup), key, genesis.Context);
        WithholdingSender withholding = new(
            new ContractCaller(senders.KeeperUpTo(EvidenceCeilingOf(silo)), _client, genesis.Rollup),
            _clock,
            EvidenceOptions,
            _time)
        {
            OwnValidators = () => Validators,
            PostDelaySlots = Posting.Wait.MaxDelaySlots,
            IsPosting = () => services.GetService<BacklogPoster>()?.IsSending == true,
        };
        return new LockDuties(
            Posting.Backlog is not null && !IsWatchtower ? null : new LatePublisher(poster, options, _time),
            new CheckpointRepairer(
                poster, (late, blobs, token) => locks.SignAsync(Validators, late, blobs, token), options, _time),
            silo.EvidenceMaxGwei == 0 ? null : withholding,
            locks,
            Calls,
            Alarms,
            services.GetRequiredService<IMeterFactory>(),
            services.GetRequiredService<ILogger<LockDuties>>());
    }

    private LatePublisherOptions TurnsOf(IServiceProvider services, SiloOptions silo)
    {
        GenesisConfig genesis = _deployment.Genesis;
        RollupL1 l1 = services.GetRequiredService<RollupL1>();
        return new()
        {
            Clock = _clock,
            Proposes = slot => l1.View?.State.Committees.GetValueOrDefault(_clock.EpochOf(slot)) is { } committee && Validators.Contains(committee.ProposerAt(slot)),

            // A watchtower comes after the members, and before the calls for the checkpoint.
            Patience = IsWatchtower ? _clock.InclusionWindow + Posting.Wait.MaxDelaySlots
                : silo.PublishesForOthers ? 1 + Posting.Wait.MaxDelaySlots
                : null,
            YieldsToOthers = IsWatchtower,

            // The chain waits for it, and an attempt that fails costs nothing: once in each block of L1.
            FirstRetry = genesis.Timing.L1Slot / 2,
            LongestRetry = genesis.Timing.L1Slot,
        };
    }

    private RewardCollector? OpenRewards(SiloOptions silo, NodeSenders senders, UInt256 feeCap, IL1Client stored)
    {
        if (!Address.TryParse(silo.PublicationFund, null, out Address fund))
        {
            return null;
        }

        IL1Signer key = _keys!.Keeper;
        RewardCollectorOptions options = new()
        {
            Fund = fund,
            Rollup = _deployment.Genesis.Rollup,
            Clock = _clock,
            DeploymentBlock = _deployment.DeploymentBlock,
            IsOwn = publisher => publisher == key.Address || Validators.Contains(publisher),
        };
        return new RewardCollector(new PublicationFund(senders.KeeperUpTo(feeCap), _client), stored, options, _time);
    }
}
