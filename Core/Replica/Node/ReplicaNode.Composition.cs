using Cloud.Deployment.Fees;
using Cloud.Deployment.Genesis;
using Cloud.Duties.Memory;
using Cloud.Execution.Pool;
using Cloud.Execution.Prefetching;
using Cloud.Execution.Verification;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Time;
using Cloud.Replica.Attestation;
using Cloud.Replica.Batches;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Head;
using Cloud.Replica.Import;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Options;
using Cloud.Replica.Production;
using Cloud.Replica.Recovery;
using Cloud.Replica.Settling;
using Cloud.Replica.Statuses;
using Cloud.Replica.Sync;
using Cloud.Replica.Turns;
using Cloud.Replica.Verdicts;
using Cloud.Replica.Views;
using Cloud.Replica.Work;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Node;

// The one place that creates the parts of a node and connects them, at the newest stored block.
public sealed partial class ReplicaNode
{
    private readonly TurnQueue _turns;
    private readonly IWorkRunner _work;
    private readonly WorkLane _lane;
    private readonly WorkLane _secondLane;
    private readonly WorkLane _reviewLane;
    private readonly WorkLane _storeLane;
    private readonly NodeJournal _journal;
    private readonly TransactionHistories _histories;
    private readonly ProofBook _proofs;
    private readonly AttestedFlashblocks _attested;
    private readonly BlockTree _tree;
    private readonly CurrentView _view;
    private readonly TransactionReports _reports;
    private readonly FeedPulls _pulls;
    private readonly Prefetcher? _prefetcher;
    private readonly ChunkVerifier _verifier;
    private readonly ChunkVerdicts _verdicts;
    private readonly SecondExecutions _second;
    private readonly CheckpointBook _checkpoints;
    private readonly RunningSlot _running;
    private readonly ChunkExecutions _chunks;
    private readonly FlashblockNews _news;
    private readonly ImportRuns _runs;
    private readonly ChainReports _chainReports;
    private readonly ChainEngine _engine;
    private readonly ProposerFees _fees;
    private readonly PendingChunks _pending;
    private readonly ParentFinder _parents;
    private readonly OwnTerms _terms;
    private readonly TermFile? _termFile;
    private readonly EvmFaults _evmFaults;
    private readonly ProductionHandler _production;
    private readonly ChunkProducer _producer;
    private readonly TransactionIngress _ingress;
    private readonly StoredBatches? _storedBatches;
    private readonly ChainInputs _inputs;
    private readonly ReplicaDriver _driver;
    private readonly TimeProvider _time;
    private readonly LostPromises _promises;

    // A factory, because a replay holds the transactions that it has read and must not outlive the start.
    private readonly Func<JournalReplay> _newReplay;

    private ReplicaNode(
        GenesisConfig genesis,
        ReplicaOptions options,
        ReplicaServices services,
        Timetable timetable,
        DiskChainStorage? ownStorage,
        Journal? ownJournal)
    {
        (Genesis, Options, Timetable) = (genesis, options, timetable);
        (_ownStorage, _ownJournal) = (ownStorage, ownJournal);
        IChainStorage storage = services.Storage ?? ownStorage!;
        TimeProvider time = _time = services.Time;
        ConsensusTimetable consensus = timetable.Consensus;
        _work = services.Work ?? new ThreadPoolWorkRunner();
        Senders = services.Senders ?? new SenderCache();
        Memory = (services.Memory ?? new MemoryBudget()).OpenRollup();
        Rules = new BlockRules(genesis, consensus) { Governance = services.Governance };

        // Journal and turns.
        TransactionStatuses statuses = new(options.Statuses);
        _histories = new TransactionHistories(options.Statuses.MaxDropped);
        Events = new ReplicaEvents(
            options.MaxEvents, options.MaxSubscriptions, _work is InlineWorkRunner { IsScheduled: false },
            Memory.OpenHistory());
        _journal = new NodeJournal(services.Journal ?? ownJournal!, options.DataFolder, Events, _histories);
        _turns = new TurnQueue(_work, time, options.MaxInbox, _journal);
        _lane = new WorkLane(_work, _turns);

        // The head of the chain, and the mempool.
        _tree = new BlockTree(
            storage, timetable, options.Chain, new BlockMemory(Memory, options.DataFolder, services.Alarms));
        Batches = genesis.Batches is { } batchRules
            ? new BatchStore(batchRules, consensus) { Memory = Memory[MemoryPart.Peers].Open(0.5) }
            : null;
        TransactionTerms terms = new(statuses);
        Pool = new TransactionPool(
            options.Pool, genesis.Chain.ChainId, PoolFollower.HeadOf(_tree.Head, Rules), Senders, time)
        {
            Order = Batches,
            FindTerms = terms.Find,
            Memory = Memory[MemoryPart.Mempool],
        };
        _evmFaults = new EvmFaults(services.Alarms);

        // It has threads of its own, which a simulation must not have.
        if (_work is ThreadPoolWorkRunner && storage is DiskChainStorage disk)
        {
            _prefetcher = new Prefetcher(
                Pool,
                new PrefetchBudget(time, static () => ResourceUse.OfProcess().MajorFaults),
                new Rehearsal(disk.World, Pool, genesis.Chain.ChainId, time).Run,
                _evmFaults.ReportPrefetch);
        }

        _verifier = new ChunkVerifier(Senders, time, _work.MaxThreads) { Prefetcher = _prefetcher };
        PoolFollower poolFollower = new(Pool, genesis, Rules, timetable, _journal, _turns, terms);
        BacklogRules? backlog = options.Chain.Late.IsPossible ? genesis.Backlog : null;

        // Without a backlog a lock can be posted late too, so it must obey the same rules for L1's messages.
        BacklogRules? bounds = backlog ?? (options.ForcedAfter is { } slots ? new(ulong.MaxValue, slots) : null);
        ForcedInclusion? forced = bounds is null ? null : new(consensus, bounds.ForcedAfter);
        L1Inbox inbox = new(options.DepositDepth, consensus.Timing.L1Slot, forced);
        TargetJudge targets = new(Rules, timetable.ChunksPerSlot, Fees);
        PendingChunks pending = _pending = new(_tree, inbox, storage, Rules, targets, _verifier, _journal);
        _proofs = new ProofBook();
        _attested = new AttestedFlashblocks(_proofs);
        _view = new CurrentView(storage, _tree, pending, inbox, _journal);
        _postable = bounds is null ? null : new(new(bounds, consensus), consensus, _tree, _view, inbox, time);
        RunAhead = backlog is null ? null : _postable;
        _reports = new TransactionReports(_view, _histories, storage, Pool);

        // Attestation has its own lane, so that the quorum does not wait for an import.
        _secondLane = new WorkLane(_work, _turns);
        _verdicts = new ChunkVerdicts(_turns);
        _second = new SecondExecutions(_tree, pending, inbox, Rules, _verifier, _verdicts, _turns, _secondLane);
        _checkpoints = new CheckpointBook(_tree, consensus, Rules, _turns, _second);
        _running = new RunningSlot(_tree, pending, consensus);
        _second.Progressed += _checkpoints.Answer;

        // Settling. Compaction keeps the flashblocks that this node may have signed.
        Fees.Terms = () => services.Governance?.State?.Treasury?.Terms ?? FeeTerms.Default;
        _fees = new ProposerFees(Rules, timetable.ChunksPerSlot, Fees, _view);
        if (Batches is not null)
        {
            Lists = new AcceptedLists(Batches, genesis.Chain.ChainId, Senders);
            _order = new(Lists, Batches, _tree, pending, Rules, consensus, _work, time, _evmFaults.Report);
        }

        IntendedFlashblocks intents = new(genesis.Context);
        _termFile = options.TermPath is { } termFile ? new TermFile(termFile) : null;
        _terms = new OwnTerms(_journal, _termFile);
        JournalCompaction compaction = new(
            _journal, _turns, _tree, pending, statuses, Batches, intents.Contains, _terms.ToRecords,
            options.CompactAfter,
            holdsLocks: options.Chain.Late.IsPossible);
        _storeLane = new WorkLane(_work, _turns);
        BlockRecords records = new(_verdicts, _checkpoints, _attested, _proofs, _histories, _turns);
        SettledBlocks settled =
            new(_tree, storage, _journal, compaction, _turns, _storeLane, _lane, _view, records, services.Alarms);
        settled.Released += statuses.Forget;

        // Import.
        _pulls = new FeedPulls(_work, time, options.PullTimeout, _turns);
        ChainFeeds feeds =
            new(genesis.Context, consensus, options.Feed, _tree, _running, _journal, _pulls, services.Alarms);
        feeds.Restart();
        _runs = new ImportRuns(_lane, _verifier, _journal);
        _news = new FlashblockNews(_journal, _tree, _view, _proofs, _attested, statuses, poolFollower);
        FlashblockImport flashblocks = new(pending, _runs, _news, _second, poolFollower, _view, _journal);
        _chunks = new(_tree, pending, _running, inbox, Pool, Rules, targets, consensus, options, _journal);
        _chainReports = new ChainReports(_tree, _journal, _turns, _view, statuses, poolFollower, settled, _verdicts);
        _engine = new(_tree, feeds, flashblocks, _chunks, _runs, _second, _checkpoints, _chainReports, _journal);
        feeds.Fetched += _engine.HandleFetched;
        flashblocks.Executed += _engine.HandleExecuted;

        // Production.
        _parents = new ParentFinder(
            _tree, pending, _checkpoints, intents, _running, Rules, timetable, _postable,
            runsAhead: RunAhead is not null);
        ChunkPlanner planner = new(_tree, pending, inbox, intents, _running, Rules, _fees, timetable, options, _order);
        BuiltChunks built = new(_tree, pending, Rules);
        _production = new(_parents, planner, built, _terms, intents, _engine, _tree, _running, _second, _journal);
        Builder = services.Builder;
        _producer = new(genesis, timetable, time, _lane, _turns, Pool, Senders, _production, _evmFaults, Builder);

        // Ingress.
        Intake intake = new(Senders, _turns);
        _reviewLane = new WorkLane(_work, _turns);
        ConditionChecks conditions =
            new(Pool, _view, Rules, consensus, _reviewLane, _evmFaults, options.MaxTransactionGas, time);
        BackPressure pressure = new(RunAhead, () => settled.IsOverdue);
        _ingress = new(Pool, intake, _turns, _journal, statuses, _histories, terms, _view, conditions, pressure)
        {
            Prefetcher = _prefetcher,
        };
        _storedBatches = Batches is { } store
            ? new StoredBatches(store, Lists!, _order!, genesis.Batches!, timetable, _journal, statuses, _tree)
            : null;

        // Recovery.
        _promises = new LostPromises(
            consensus, storage, _tree, _turns, _journal, statuses, _histories, _reports, _ingress, _view);

        _inputs = new(genesis.Context, timetable, _journal, _tree, _view, inbox, _proofs, _checkpoints, _engine);
        ReplicaDeadlines deadlines = new(_turns, _inputs, _engine, _checkpoints, Pool, conditions, _storedBatches);
        _driver = new ReplicaDriver(_journal, Events, _terms, _proofs, _view, intake, deadlines);
        _newReplay = () =>
        {
            BlockReplay blocks = new(
                options.DataFolder, storage, _journal, _tree, statuses, _engine, _news, intents, _terms, _production);
            TransactionReplay transactions =
                new(_turns, _journal, _tree, pending, poolFollower, statuses, terms, Senders, _ingress, _promises);
            return new JournalReplay(_turns, _journal, blocks, transactions, _inputs, _storedBatches, _view, _driver);
        };
        _turns.Attach(_driver);
        _view.Show();
    }
}
