using Cloud.Consensus.Settings;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Time;
using Cloud.Silo.Archiving;
using Cloud.Silo.Peering;

namespace Cloud.Silo.Rollups;

/// <summary>What a process decides by itself about a rollup that it runs.</summary>
public sealed record RollupNodeOptions
{
    /// <summary>The folder of this process alone: journal, chain, ledgers and blobs.</summary>
    public required string DataFolder { get; init; }

    /// <summary>The rollup's alarms, if something raises them before the node opens; null for a new registry.</summary>
    public AlarmRegistry? Alarms { get; init; }

    /// <summary>Whether L1 does not answer, so that the node begins with what it has stored of L1.</summary>
    /// <remarks>Without a backlog the deadline of forced inclusion is only on L1, and then goes unchecked.</remarks>
    public bool StartsWithoutL1 { get; init; }

    /// <summary>L1's beacon node, for blobs that are not in the data folder; null for none.</summary>
    public Uri? Beacon { get; init; }

    /// <summary>Further beacon nodes, for blobs that <see cref="Beacon"/> does not give.</summary>
    public IReadOnlyList<Uri> BeaconFallbacks { get; init; } = [];

    /// <summary>What outlives this machine; null for the data folder alone.</summary>
    internal NodeArchive? Archive { get; init; }

    /// <summary>Time between flashblocks, from 10 ms to a chunk.</summary>
    public TimeSpan FlashblockInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The external builder that orders this process's chunks; null for none.</summary>
    internal Execution.Ordering.ExternalBuilder? Builder { get; init; }

    /// <summary>Shortest average time between flashblocks that show transactions before the interval is over; zero where they wait for it. Where silos share storage each costs a write there.</summary>
    public TimeSpan? FlashblockSpacing { get; init; }

    /// <summary>With the sequential profile: how long before the slot's end its checkpoint is sent to L1; at least an L1 slot. Null for two L1 slots, 24 s on Ethereum. The other profiles publish while the next slot is built.</summary>
    public TimeSpan? L1Reserve { get; init; }

    /// <summary>Most that a unit of gas may cost for checkpoints, in wei.</summary>
    public UInt256 MaxFeeCap { get; init; } = new PublishingPolicy().MaxFeeCap;

    /// <summary>Most that a unit of blob gas may cost for checkpoints, in wei.</summary>
    public UInt256 MaxBlobFeeCap { get; init; } = new PublishingPolicy().MaxBlobFeeCap;

    /// <summary>Least tip on L1, in wei.</summary>
    public UInt256 MinTip { get; init; } = new PublishingPolicy().MinTip;

    /// <summary>Highest tip on L1, in wei, see <see cref="PublishingPolicy.MaxTip"/>.</summary>
    public UInt256 MaxTip { get; init; } = new PublishingPolicy().MaxTip;

    /// <summary>How often L1 is looked at.</summary>
    public TimeSpan L1Poll { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>What it decides about the slot pipeline.</summary>
    public PipelineOptions Pipeline { get; init; } = DefaultPipeline;

    internal static PipelineOptions DefaultPipeline { get; } = new()
    {
        AttestsFlashblocks = true,
        Proposer = new ProposerOptions { StaysAwakeFor = TimeSpan.FromMinutes(3) },
    };

    /// <summary>Whether other processes run the same rollup on the same grain storage: then publisher, keeper and prover are those of the process where the publisher's grain is.</summary>
    public bool SharesStorage { get; init; }

    /// <summary>Whether it proves epochs and draws committees, which somebody has to do.</summary>
    public bool DoesL1Duties { get; init; } = true;

    /// <summary>The prover's key in place of the data folder's; null for that one.</summary>
    public IL1Signer? Prover { get; init; }

    /// <summary>Whether a committee counts before its draw is settled, so that a new chain starts at once.</summary>
    internal bool TrustsNewestDraw { get; init; }

    /// <summary>Whether L1 takes blobs without their proofs, as that of the development chain does.</summary>
    internal bool OmitsBlobProofs { get; init; }

    /// <summary>Its links to other installations; null for a node that can have none.</summary>
    internal NodePeering? Peering { get; init; }

    /// <summary>See <see cref="LocalBudgets.Propagation"/>; null for that within one cluster.</summary>
    internal TimeSpan? Propagation { get; init; }

    /// <summary>The local budgets of a timetable.</summary>
    /// <param name="timing">The rollup's timing.</param>
    /// <returns>The budgets of a committee in one cluster, with this flashblock interval.</returns>
    public LocalBudgets BudgetsFor(ConsensusTiming timing) => LocalBudgets.ClusterFor(timing, L1Reserve) with
    {
        Propagation = Propagation ?? LocalBudgets.ClusterFor(timing, L1Reserve).Propagation,
        FlashblockInterval = FlashblockInterval,
        FlashblockSpacing = FlashblockSpacing ?? TimeSpan.FromMilliseconds(2),
    };

    /// <summary>How long the chain may go without a block where nothing happens on it, see <see cref="SiloOptions.LongestRest"/>.</summary>
    public TimeSpan LongestRest { get; init; }

    /// <summary>How many blocks are kept whole, see <see cref="SiloOptions.BlockHistory"/>.</summary>
    public int BlockHistory { get; init; }

    /// <summary>For how many blocks the state is kept; <see cref="WorldStateOptions.AllBlocks"/> in an archive.</summary>
    public int StateHistory { get; init; } = new WorldStateOptions().HistoryBlocks;

    /// <summary>How long checkpoints wait to save money, as <see cref="PostDelay.Of"/> gives it.</summary>
    public TimeSpan MaxPostDelay { get; init; }

    /// <summary>Adds the links, and the time that the network takes if the node has peers or the setting.</summary>
    internal RollupNodeOptions WithPeers(NodePeering peering, ConsensusTiming timing) =>
        peering.Clients.IsEmpty && peering.Propagation is null ? this with { Peering = peering } : this with
        {
            Peering = peering,
            Propagation = NetworkTiming.PropagationOf(timing, BudgetsFor(timing), peering.Propagation),
            FlashblockSpacing = FlashblockSpacing ?? NetworkTiming.FlashblockSpacing,
        };
}
