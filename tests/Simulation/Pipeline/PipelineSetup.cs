using Cloud.Consensus.Settings;
using Cloud.Execution.Building;
using Cloud.L1.Contracts;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Time;
using Cloud.Replica.Options;
using Cloud.Simulation.Doubles;
using Cloud.Simulation.Faults;
using Cloud.Simulation.Peering;
using Cloud.Storage.Journals;
using Orleans.Storage;

namespace Cloud.Simulation.Pipeline;

/// <summary>What a simulated cluster consists of.</summary>
public sealed record PipelineSetup
{
    /// <summary>How many validators at genesis, and most members of a committee. Each silo has all keys, and the validators' grains are spread over the silos.</summary>
    public int Validators { get; init; } = 4;

    /// <summary>Validators that sign whatever harms, beside what their grains do.</summary>
    public int Traitors { get; init; }

    /// <summary>How many silos, each with a replica of its own.</summary>
    public int Silos { get; init; } = 3;

    /// <summary>The silos' transport. <see cref="On(SimulatedTransport)"/> sets it together with what belongs to it.</summary>
    public SimulatedTransport Transport { get; private init; }

    /// <summary>
    /// Whether the silos run the failure detector and spread the validators, as a deployed cluster does. Otherwise the
    /// runtime knows of a death at once and validators stay where they are, which a scenario can rely on.
    /// </summary>
    public bool DetectsFailures { get; private init; }

    /// <summary>The installations and their links; null where the silos are one installation.</summary>
    public PeerLayout? Peers { get; private init; }

    /// <summary>Whether the silos would accept links, as deployed ones do.</summary>
    public bool AcceptsPeers { get; private init; }

    /// <summary>The timing profile.</summary>
    public TimingProfile Profile { get; init; } = TimingProfile.Continuous;

    /// <summary>Duration of a slot.</summary>
    public TimeSpan Slot { get; init; } = TimeSpan.FromSeconds(12);

    /// <summary>Duration of a chunk.</summary>
    public TimeSpan Chunk { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Duration of an L1 slot.</summary>
    public TimeSpan L1Slot { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Slots in which a checkpoint may be posted; by default as many as in a deployment.</summary>
    public int InclusionWindow { get; init; } = 2;

    /// <summary>How long after its frame a slot's checkpoint may become known; null for two chunks.</summary>
    public TimeSpan? Grace { get; init; }

    /// <summary>The network's cap on the chunks of a slot; null for as many as fit.</summary>
    public int? MaxChunksPerSlot { get; init; }

    /// <summary>Budgets of the nodes.</summary>
    public LocalBudgets Budgets { get; init; } = LocalBudgets.Cluster with { L1Publishing = TimeSpan.FromSeconds(3), FlashblockInterval = TimeSpan.FromSeconds(1) };

    /// <summary>What the replicas decide by themselves, less budgets: a journal that is written anew every few slots.</summary>
    public ReplicaOptions Replica { get; init; } = new() { CompactAfter = 256 };

    /// <summary>What the silos decide by themselves.</summary>
    public PipelineOptions Options { get; init; } = new()
    {
        Heartbeat = TimeSpan.FromSeconds(1),
        ResendAfter = TimeSpan.FromMilliseconds(500),
        ResendTransactionsAfter = TimeSpan.FromSeconds(4),
    };

    /// <summary>How far a silo's clock is ahead, negative for behind; null for clocks that faults alone decide.</summary>
    public Func<int, TimeSpan>? ClockSkewOf { get; init; }

    /// <summary>Options of one silo, where they differ.</summary>
    public Func<int, PipelineOptions>? OptionsOf { get; init; }

    /// <summary>Faults of the runtime: messages, silos, storage, clocks.</summary>
    public SimulationFaults Faults { get; init; } = SimulationFaults.None;

    /// <summary>The contract's version; by default the newest.</summary>
    public int ContractVersion { get; init; } = (int)RollupCalls.Version;

    /// <summary>How far the chain runs ahead of L1, if it may; by default as far as a development chain.</summary>
    public BacklogRules Backlog { get; init; } = new(6, 8);

    /// <summary>Epochs after its own in which a checkpoint can be posted and proven, by seed.</summary>
    public Func<ulong, ulong> ProofWindowOf { get; init; } = static _ => 30;

    /// <summary>Faults of the operators and of L1 that last for slots.</summary>
    public MishapRates Mishaps { get; init; } = MishapRates.None;

    /// <summary>How L1 behaves. The run sets its seed and the rules of its contract.</summary>
    public SimulatedL1Options L1 { get; init; } = new();

    /// <summary>Most transactions of a slot; null for the default.</summary>
    public int? SlotTransactions { get; init; }

    /// <summary>Most gas of a slot, and of a block; null for the default.</summary>
    public ulong? SlotGas { get; init; }

    /// <summary>Whether slow gas includes the time of second provers.</summary>
    public bool WeighsProverGas { get; init; }

    /// <summary>Null for a chain that stays on Prague, where one transaction may fill a block.</summary>
    public ulong? OsakaTime { get; init; } = 0;

    /// <summary>The rules of certified batches; null where the proposer takes transactions in.</summary>
    public BatchRules? Batches { get; init; }

    /// <summary>Whether each silo has an external builder, which is often wrong.</summary>
    public bool HasBuilder { get; init; }

    /// <summary>Slots of an epoch.</summary>
    public int EpochSlots { get; init; } = 32;

    /// <summary>Users that have funds.</summary>
    public int Users { get; init; } = 8;

    /// <summary>What stands before each silo's grain storage, by the silo's services; null for nothing.</summary>
    public Func<IServiceProvider, IGrainStorage, IGrainStorage>? StorageOf { get; init; }

    /// <summary>What stands before each replica's journal; null for nothing.</summary>
    public Func<IJournal, IJournal>? JournalOf { get; init; }

    /// <summary>Whether the keys are in their processes, by seed. Otherwise they are with a remote signer.</summary>
    public Func<ulong, bool> HasKeysInProcess { get; init; } = static seed => seed % 3 != 0;

    /// <summary>Whether all installations pack the same data into the same blobs.</summary>
    public bool CompressesAlike { get; init; } = true;

    /// <summary>A planted defect.</summary>
    public PlantedDefect Defect { get; init; }

    /// <summary>Whether the silos have instruments.</summary>
    public bool HasMetrics { get; init; }

    /// <summary>Wraps each replica's genesis state, which all others extend; null to leave it as it is.</summary>
    public Func<IStateLayer, IStateLayer>? WrapState { get; init; }

    /// <summary>Longest simulated time.</summary>
    public TimeSpan MaxTime { get; init; } = TimeSpan.FromHours(2);

    /// <summary>Most steps.</summary>
    public long MaxSteps { get; init; } = 20_000_000;

    /// <summary>Whether every argument between grains is encoded and decoded, also those that nobody can change. What is true of the types themselves does not have to be found out in each of many seeds.</summary>
    public bool IsolatesArguments { get; init; } = true;

    /// <summary>Whether the silos' logs and their replicas' events are kept, for scenarios and for the description of a failure.</summary>
    public bool KeepsLog { get; init; }

    /// <summary>A cluster for many seeds: short slots of three chunks, so that most of what is simulated are the beginnings and ends of slots, where mistakes are, and little of it is idle.</summary>
    /// <returns>The setup, without faults.</returns>
    public static PipelineSetup ForSeeds() => new()
    {
        Slot = TimeSpan.FromSeconds(6),
        Chunk = TimeSpan.FromSeconds(2),
        L1Slot = TimeSpan.FromSeconds(2),
        Budgets = LocalBudgets.Cluster with
        {
            L1Publishing = TimeSpan.FromSeconds(2),
            FlashblockInterval = TimeSpan.FromSeconds(1),
            FlashblockSpacing = TimeSpan.FromMilliseconds(20),
        },
        Options = new PipelineOptions
        {
            Heartbeat = TimeSpan.FromSeconds(2),
            ResendAfter = TimeSpan.FromMilliseconds(500),
            AttestsFlashblocks = true,
            ResendTransactionsAfter = TimeSpan.FromSeconds(4),
            MayStandBy = true,
        },
        EpochSlots = 8,
        IsolatesArguments = false,
        MaxTime = TimeSpan.FromDays(1),
    };

    /// <summary>A deployment of a transport: one process, a cluster with its failure detector, or peers.</summary>
    /// <param name="transport">The transport.</param>
    /// <returns>A copy, to which <see cref="WithAllFaults"/> adds the faults that fit it.</returns>
    public PipelineSetup On(SimulatedTransport transport) => transport switch
    {
        SimulatedTransport.Local =>
            this with { Transport = transport, Silos = 1, DetectsFailures = false, AcceptsPeers = true },
        SimulatedTransport.Peers => On(new PeerLayout()),
        _ => this with
        {
            Transport = transport,
            DetectsFailures = true,
            AcceptsPeers = true,

            // Slower than the default by about as much as the heartbeat, and above the longest delay of a message.
            Options = Options.WithPatience(TimeSpan.FromSeconds(1.5)),
        },
    };

    /// <summary>Installations that have only links between them, with budgets for a network.</summary>
    /// <param name="layout">The installations and their links.</param>
    /// <returns>A copy.</returns>
    public PipelineSetup On(PeerLayout layout)
    {
        ArgumentNullException.ThrowIfNull(layout);
        return this with
        {
            Transport = SimulatedTransport.Peers,
            Peers = layout,
            AcceptsPeers = true,
            Silos = layout.Installations.Length,
            DetectsFailures = false,
            Budgets = Budgets with { Propagation = TimeSpan.FromMilliseconds(300) },
        };
    }

    /// <summary>All kinds of faults, at rates at which the chain still moves.</summary>
    /// <returns>A copy with faults.</returns>
    public PipelineSetup WithAllFaults() => this with
    {
        Traitors = (Validators - 1) / 3,
        Peers = Peers is null ? null : Peers with { CutRate = 0.01, DelayRate = 0.002 },
        Faults = new SimulationFaults
        {
            DelayMessage = 0.02,
            ReorderMessage = 0.02,
            DuplicateMessage = 0.01,
            DropMessage = 0.01,
            MaxMessageDelay = TimeSpan.FromSeconds(1),
            KillActivation = Slot.TotalSeconds > 6 ? 0.0002 : 0.0006,

            // One process has one directory, and far fewer steps in a slot.
            SplitActivation = Transport != SimulatedTransport.Clustered ? 0 : Slot.TotalSeconds > 6 ? 0.0001 : 0.0003,
            KillSilo = Transport == SimulatedTransport.Local ? 0.0005
                : Slot.TotalSeconds > 6 || Peers is not null ? 0.00003 : 0.0001,
            KillsLastSilo = Transport == SimulatedTransport.Local,
            PauseSilo = Peers is not null ? 0.00002
                : Transport == SimulatedTransport.Local || DetectsFailures ? 0.0001 : 0,
            MaxSiloPause = Slot * 1.25,
            MaxSiloDownTime = Slot * 1.25,
            FailStorage = 0.01,
            TearStorage = 0.01,
            DelayStorage = 0.02,
            MaxStorageDelay = TimeSpan.FromSeconds(1),
            MaxClockSkew = TimeSpan.FromMilliseconds(200),
        },

        // A change of the set takes two epochs. Runs with long epochs end before that, and are spared the extra key.
        Mishaps = EpochSlots > 8 ? MishapRates.All with { Exit = 0, Join = 0 } : MishapRates.All,

        // Only in some seeds: a lock that expires within the run would hide the halt that it causes.
        ProofWindowOf = static seed => seed % 4 == 0 ? 2UL : 30,
        L1 = new SimulatedL1Options
        {
            MissedBlocks = 0.05,
            Lost = 0.05,
            Delayed = 0.1,
            Refused = 0.05,
            Reorgs = 0.03,
            Rewrites = 0.5,
        },
    };

    /// <summary>Frequent outages and fee spikes of up to twice the bound, with deposits.</summary>
    /// <returns>A copy, with the other faults as they were.</returns>
    public PipelineSetup WithLongOutages() => this with
    {
        Backlog = new BacklogRules(12, 14),
        Mishaps = Mishaps with { FeeSpike = 0.03, L1Outage = 0.08, LongestSlots = 24, Deposits = 0.2 },
    };
}
