using Cloud.Execution.Pool;
using Cloud.Execution.Verification;
using Cloud.Protocol.Time;
using Cloud.Replica.Batches;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Feed;
using Cloud.Replica.Genesis;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Replica.Work;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Node;

/// <summary>The parts of a node, put together at the newest stored block. Each keeps its state to itself; <see cref="ReplicaDriver"/> connects them.</summary>
internal sealed class ReplicaParts
{
    internal ReplicaParts(GenesisConfig genesis, ReplicaOptions options, ReplicaServices services, Timetable timetable, IChainStorage storage, IJournal journal)
    {
        Genesis = genesis;
        Options = options;
        Timetable = timetable;
        Storage = storage;
        Time = services.Time;
        EvmFaults = new EvmFaults(services.Alarms);
        Work = services.Work ?? new ThreadPoolWorkRunner();
        Senders = services.Senders ?? new SenderCache();
        Rules = new BlockRules(genesis, timetable.Consensus);
        Verifier = new ChunkVerifier(Senders, Time, Work.MaxThreads);
        Statuses = new TransactionStatuses(options.Statuses);
        Histories = new TransactionHistories(options.Statuses.MaxDropped);
        Events = new ReplicaEvents(options.MaxEvents, options.MaxSubscriptions, Work is InlineWorkRunner { IsScheduled: false });
        Journal = new NodeJournal(journal, options.DataFolder, Events, Histories);
        Turns = new TurnQueue(Work, Time, options.MaxInbox, Journal);
        Lane = new WorkLane(Work, Turns);
        SecondLane = new WorkLane(Work, Turns);
        Second = new SecondExecutions(this);
        Pulls = new FeedPulls(Work, Time, options.PullTimeout, Turns);
        Tree = new BlockTree(storage, timetable, options.Chain);
        Batches = genesis.Batches is { } batches ? new BatchStore(batches, timetable.Consensus) : null;
        Pool = new TransactionPool(options.Pool, genesis.Chain.ChainId, PoolFollower.HeadOf(Tree.Head, genesis, Rules), Senders, Time) { Order = Batches };
        PoolFollower = new PoolFollower(Pool, genesis, Rules, timetable, Journal);
        Inbox = new L1Inbox(options.DepositDepth);
        Pending = new PendingChunks(Tree, Inbox, storage, Rules, Verifier, Journal);
        Chunks = new ChunkExecutions(Tree, Pending, Inbox, Pool, storage, Rules, timetable.Consensus, options, Journal);
        Verdicts = new ChunkVerdicts(Turns);
        Checkpoints = new CheckpointBook(Tree, timetable.Consensus, genesis, Turns, Second);
        Own = new OwnChunks(Tree, Pending, Inbox, Checkpoints, storage, Rules, timetable, options, genesis.Context);
        Attested = new AttestedFlashblocks(Proofs);
        View = new CurrentView(storage, Tree, Pending, Inbox, Journal);
    }

    internal GenesisConfig Genesis { get; }

    internal ReplicaOptions Options { get; }

    internal Timetable Timetable { get; }

    internal TimeProvider Time { get; }

    internal EvmFaults EvmFaults { get; }

    internal IWorkRunner Work { get; }

    internal IChainStorage Storage { get; }

    internal BlockRules Rules { get; }

    internal SenderCache Senders { get; }

    internal ChunkVerifier Verifier { get; }

    internal BatchStore? Batches { get; }

    internal TransactionPool Pool { get; }

    internal PoolFollower PoolFollower { get; }

    internal TransactionStatuses Statuses { get; }

    internal TransactionHistories Histories { get; }

    internal ProofBook Proofs { get; } = new();

    internal ReplicaEvents Events { get; }

    internal NodeJournal Journal { get; }

    internal TurnQueue Turns { get; }

    internal WorkLane Lane { get; }

    /// <summary>For second executions, so that the quorum does not wait while settled blocks go to disk.</summary>
    internal WorkLane SecondLane { get; }

    internal SecondExecutions Second { get; }

    internal FeedPulls Pulls { get; }

    internal BlockTree Tree { get; }

    internal L1Inbox Inbox { get; }

    internal PendingChunks Pending { get; }

    internal ChunkExecutions Chunks { get; }

    internal ChunkVerdicts Verdicts { get; }

    internal CheckpointBook Checkpoints { get; }

    internal OwnChunks Own { get; }

    internal AttestedFlashblocks Attested { get; }

    internal CurrentView View { get; }

    /// <summary>Orders chunks on top of where the chain starts.</summary>
    internal FeedFollower FollowFeed() =>
        new(Genesis.Context, Timetable.Consensus, Tree.Tips.Restart.Block.Hash, Tree.Tips.Restart.Slot ?? 0, Options.Feed);

    /// <summary>Orders flashblocks on top of where the chain starts.</summary>
    internal FlashblockFollower FollowFlashblocks() =>
        new(Timetable.Consensus, Tree.Tips.Restart.Block.Number, Tree.Tips.Restart.Block.Hash, Options.Feed);
}
