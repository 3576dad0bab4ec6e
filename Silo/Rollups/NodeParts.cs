using Cloud.Consensus.Settings;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Duties.Alarms;
using Cloud.Grains.Publishing;
using Cloud.Grains.State;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;
using Cloud.Silo.Books;
using Cloud.Silo.Keys;
using Cloud.Silo.Publishing;
using Cloud.Tenants;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cloud.Silo.Rollups;

/// <summary>The parts of a node that outlive its host, from which each role assembles its services.</summary>
internal sealed class NodeParts : IAsyncDisposable
{
    /// <summary>The folder of the blobs in a data folder.</summary>
    internal const string BlobsFolder = "blobs";

    private readonly IPublicationStore? _publications;
    private readonly BeaconBlobSource? _beacon;

    /// <summary>Takes over the stores, which are open.</summary>
    internal NodeParts(
        RollupDeployment deployment,
        NodeKeys keys,
        IL1Client client,
        RollupNodeOptions options,
        TimeProvider time,
        ReplicaNode replica,
        IPublicationStore? publications)
    {
        (Deployment, Keys, Client, Options, Time) = (deployment, keys.Validators, client, options, time);
        (Replica, _publications) = (replica, publications);
        Urgency = new PostingUrgency(time);
        Proving = new NodeProving(deployment, keys.Prover, options.Prover, client);
        GenesisConfig genesis = deployment.Genesis;
        LocalBudgets budgets = RollupStagger.Of(genesis, options).Apply(options.BudgetsFor(genesis.Timing));
        Timetable timetable = Timetable.Create(genesis.Timing, budgets).OrThrow();
        Settings = new RollupSettings(genesis.Context, timetable, genesis.Committee, batches: genesis.Batches)
        {
            LocksNameBlobs = deployment.Contract.LocksNameBlobs,
        };
        Clock = new RollupClock(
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
        Blobs = new BlobArchive(
            options.Archive?.Blobs ?? new FolderStore(Path.Combine(options.DataFolder, BlobsFolder)),
            _beacon is null ? null : options.Peering?.BlobsAfter(_beacon) ?? _beacon);
        Posting = new NodePosting(deployment, options, Clock, replica, Blobs);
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
        Publisher = keys.Publisher is not { } payer || publications is null ? null : new Publisher(
            client,
            [payer],
            publications,
            new PublisherOptions
            {
                ChainId = deployment.L1ChainId,
                Rollup = genesis.Rollup,
                Policy = L1Policy,
                OmitsBlobProofs = options.OmitsBlobProofs,
                Backlog = Posting.Backlog,
                Wait = Posting.Wait,
                IsUrgent = () => Urgency.IsActive || options.Archive?.IsAway == true,
                Sending = sent => Sent.Add(PayerRole.Publisher, sent),
                Calls = Calls,
            });
    }

    public RollupDeployment Deployment { get; }

    public RollupNodeOptions Options { get; }

    public IL1Client Client { get; }

    public TimeProvider Time { get; }

    public ReplicaNode Replica { get; }

    public SiloValidatorKeys Keys { get; }

    public RollupSettings Settings { get; }

    /// <summary>The contract's time.</summary>
    public RollupClock Clock { get; }

    /// <summary>Blobs of posted checkpoints.</summary>
    public BlobArchive Blobs { get; }

    /// <summary>What this process has sent to L1, for the books.</summary>
    public SentTransactions Sent { get; } = new();

    /// <summary>What this process pays on L1.</summary>
    public PublishingPolicy L1Policy { get; }

    /// <summary>Null in a process without keys.</summary>
    public Publisher? Publisher { get; }

    public PostingUrgency Urgency { get; }

    public NodePosting Posting { get; }

    public NodeProving Proving { get; }

    public AlarmRegistry Alarms => Options.Alarms!;

    public WithholdingCalls Withholding => WithholdingCalls.Of(Deployment.Contract, Clock);

    public CallRule? Calls => Withholding.Rule;

    /// <summary>The L1 blocks after which the draw of a committee counts.</summary>
    /// <remarks>At most those of an epoch. With very short epochs every draw would otherwise count too late.</remarks>
    public ulong DrawDepth => Options.TrustsNewestDraw ? 0 : Math.Min(
        Replica.Options.Chain.SettleDepth ?? ulong.MaxValue,
        (ulong)(Deployment.Genesis.Timing.Slot * Clock.EpochSlots / Deployment.Genesis.Timing.L1Slot));

    /// <summary>Whether this process does what has to be done once on L1.</summary>
    public Func<bool> IsPublisher(IServiceProvider services)
    {
        PublisherPresence presence = services.GetRequiredService<PublisherPresence>();
        return () => !Options.SharesStorage || presence.IsHere;
    }

    public RollupL1 OpenL1(IServiceProvider services, ContractCommittees committees)
    {
        if (_publications is GrainPublicationStore shared)
        {
            shared.Connect(services.GetRequiredKeyedService<IGrainStorage>(GrainStates.Storage));
        }

        RollupL1 l1 = new(
            Client,
            Publisher,
            Blobs,
            new RollupL1Options
            {
                Watcher = RebuiltRollup.WatcherOptionsOf(Deployment, Replica.Disk!),
                Folder = Path.Combine(Options.DataFolder, StoredWatcher.FolderName),
                StartsWithoutL1 = Options.StartsWithoutL1,
                Context = Deployment.Genesis.Context,
                Clock = Clock,
                Calls = Calls,
                HasVetoes = Deployment.Contract.HasVetoes,
                FindLock = Replica.FindLockAsync,
                Alarms = Alarms,
                PollInterval = Options.L1Poll,
                ProvesEarly = Deployment.Genesis.SlotLimits.Blobs is not null,
                IsPublisher = IsPublisher(services),
                SharesQueue = Options.SharesStorage,
            },
            Time);
        committees.Connect(l1);
        return l1;
    }

    public async ValueTask DisposeAsync()
    {
        await Replica.DisposeAsync().ConfigureAwait(false);
        Publisher?.Dispose();
        (_publications as IDisposable)?.Dispose();
        _beacon?.Dispose();
    }
}
