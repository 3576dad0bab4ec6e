using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Duties;
using Cloud.Duties.Memory;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Execution.Verification;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Time;
using Cloud.Replica.Attestation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Options;
using Cloud.Replica.Production;
using Cloud.Replica.Sync;
using Cloud.Replica.Turns;
using Cloud.Replica.Verdicts;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Storage;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Node;

/// <summary>The rollup as one process has it: it follows the feed, executes, builds, and shows what it knows. One per process. Safe for use by several threads.</summary>
/// <remarks>
/// <para>Inputs are handled one after the other, in turns (<see cref="TurnQueue"/>). A turn's inputs are applied to the parts, journaled together, and only when the journal has them do readers,
/// subscribers and callers learn what followed. So nothing is shown that a crash could take back, and waiting inputs share one flush.</para>
/// <para>The journal holds the inputs that changed something, in order. Opening handles them again, on top of the stored blocks: the same head, the same statuses.</para>
/// </remarks>
public sealed partial class ReplicaNode : IBuildingReplica, IVotingReplica, IImportingReplica, IAsyncDisposable
{
    private readonly DiskChainStorage? _ownStorage;
    private readonly Journal? _ownJournal;
    private long _isolatedExecutions;
    private long _awaitedAt;

    /// <summary>The rollup.</summary>
    public GenesisConfig Genesis { get; }

    /// <summary>What this node decides by itself.</summary>
    public ReplicaOptions Options { get; }

    /// <summary>The timetable.</summary>
    public Timetable Timetable { get; }

    /// <summary>What a block must look like.</summary>
    public BlockRules Rules { get; }

    /// <summary>Transactions that wait. Submit through the node, so that they are durable.</summary>
    public TransactionPool Pool { get; }

    /// <summary>The storage in the data folder; null where the node was given another one.</summary>
    public DiskChainStorage? Disk => _ownStorage;

    /// <summary>The external builder that orders own chunks; null for none.</summary>
    public ExternalBuilder? Builder { get; }

    /// <summary>Known senders.</summary>
    public SenderCache Senders { get; }

    /// <summary>What happens, in order.</summary>
    public ReplicaEvents Events { get; }

    /// <summary>The rollup's share of the process's memory budget.</summary>
    internal MemoryBudget Memory { get; }

    /// <summary>The chain as it is now.</summary>
    public ReplicaView View => _view.Value;

    /// <summary>Ends when the node is closed; fails where it had to stop, since it cannot store anything any more, or met a defect.</summary>
    public Task Completion => _turns.Completion;

    /// <summary>Messages from L1 that the next slot would consume: 0 where none waits, or too little is known.</summary>
    public int WaitingDeposits => _view.WaitingDeposits;

    /// <summary>When somebody last looked for the next block, see <see cref="NoteAwaited"/>.</summary>
    public DateTimeOffset AwaitedAt => new(Interlocked.Read(ref _awaitedAt), TimeSpan.Zero);

    /// <summary>How many chunks were executed once more for one caller, see <see cref="ExecuteIsolatedAsync"/>.</summary>
    public long IsolatedExecutions => Interlocked.Read(ref _isolatedExecutions);

    /// <summary>How many chunks were executed as a whole: those that were neither built here nor shown here by their flashblocks.</summary>
    public long WholeExecutions => _runs.WholeExecutions;

    /// <summary>How often the EVM threw an exception while a block was built here.</summary>
    public long EvmExceptions => _evmFaults.Count;

    /// <summary>How many flashblocks that were built here gave the same block hash in their second execution.</summary>
    public long SecondExecutions => _second.Agreed;

    /// <summary>How many forks re-execution holds open: one for each chunk whose flashblocks come in, and for each chunk that is executed now.</summary>
    public int OpenForks => _verifier.OpenCount;

    /// <summary>Opens a node where the process before left it, however that ended.</summary>
    /// <param name="genesis">The rollup.</param>
    /// <param name="options">What this node decides by itself.</param>
    /// <param name="services">What it runs on; null for the real ones.</param>
    /// <returns>The node, to be disposed.</returns>
    /// <exception cref="ArgumentException">Genesis or options break a rule; the message names all of them.</exception>
    /// <exception cref="StorageException">The folder is in use, damaged, or of another rollup.</exception>
    public static async Task<ReplicaNode> OpenAsync(GenesisConfig genesis, ReplicaOptions options, ReplicaServices? services = null)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        ArgumentNullException.ThrowIfNull(options);
        services ??= new ReplicaServices();
        string[] faults = [.. genesis.Validate(), .. options.Validate()];
        TimetableResult<Timetable> timetable = Timetable.Create(genesis.Timing, options.Budgets);
        if (timetable is TimetableResult<Timetable>.Refused refused)
        {
            faults = [.. faults, .. refused.Refusals.Select(refusal => $"{refusal.Option}: {refusal.Message}")];
        }

        if (faults.Length > 0)
        {
            throw new ArgumentException(string.Join(" ", faults));
        }

        options = WithBacklog(options, genesis);
        DiskChainStorage? ownStorage = services.Storage is null ? DiskChainStorage.Open(ReplicaFolder.ChainOf(options.DataFolder), options.State, options.BlockHistory) : null;
        ownStorage?.KeepsFrom = options.HoldsHistory ? 0 : ulong.MaxValue;
        IChainStorage storage = services.Storage ?? ownStorage!;
        Journal? ownJournal = null;
        ReplicaNode? node = null;
        try
        {
            CheckGenesis(storage, genesis, options.DataFolder);
            ownJournal = services.Journal is null ? Journal.Open(ReplicaFolder.JournalOf(options.DataFolder), NodeRecord.Options with { ContinuesInWriter = true }, out _) : null;
            if (options.RequiresJournal && ownJournal is { NextSequence: 0 } && storage.Head!.Number > 0)
            {
                throw new StorageException(
                    StorageFault.CorruptFile,
                    options.DataFolder,
                    $"The folder has blocks up to {storage.Head.Number}, and their journal is missing.",
                    StorageRemedy.Rebuild);
            }

            node = new(genesis, options, services, timetable.OrThrow(), ownStorage, ownJournal);
            await node.BeginAsync(services.Source);
            return node;
        }
        catch
        {
            node?.Abort();
            if (ownJournal is not null)
            {
                await ownJournal.DisposeAsync();
            }

            ownStorage?.Dispose();
            throw;
        }
    }

    /// <summary>Somebody looks for the next block now: a chain that may rest goes on for a while after a transaction.</summary>
    public void NoteAwaited() => Interlocked.Exchange(ref _awaitedAt, _turns.Now.UtcTicks);

    /// <summary>Names where the spans of a flashblock's steps go.</summary>
    /// <param name="spans">Those of the rollup.</param>
    public void Trace(Spans spans) => _lane.Spans = spans;

    /// <summary>Names where missing things are pulled from.</summary>
    /// <param name="source">The source; null for none any more.</param>
    public void Connect(IFeedSource? source)
    {
        _pulls.Source = source;
        _turns.Tell(_driver.Tick);
    }

    /// <summary>Takes a transaction of a client's.</summary>
    /// <param name="raw">EIP-2718 encoding.</param>
    /// <param name="anchor">Hash of a block or root of a state that it was made against: where that leaves the chain before the transaction is built, it is dropped. Null for any.</param>
    /// <returns>Completes when the transaction is durable.</returns>
    public Task<SubmitOutcome> SubmitAsync(ReadOnlyMemory<byte> raw, Hash256? anchor = null) =>
        _ingress.OnDiskAsync(SubmitForReceiptAsync(raw, anchor));

    /// <summary>Takes the transaction of a client that waits for its flashblock, whose write covers it.</summary>
    /// <param name="raw">EIP-2718 encoding.</param>
    /// <param name="anchor">As for <see cref="SubmitAsync(ReadOnlyMemory{byte}, Hash256?)"/>.</param>
    /// <returns>Completes when the transaction survives this process, which is before the disk has it.</returns>
    public Task<SubmitOutcome> SubmitForReceiptAsync(ReadOnlyMemory<byte> raw, Hash256? anchor = null) =>
        _ingress.SubmitAsync(raw, new InclusionTerms(anchor), isOwn: true);

    /// <summary>Takes a client's conditional transaction, or transactions of a bundle: all or none.</summary>
    /// <param name="transactions">One EIP-2718 encoding or more.</param>
    /// <param name="conditions">When they may be included.</param>
    /// <returns>The first refusal, or else the last transaction's outcome once all are durable.</returns>
    public Task<SubmitOutcome> SubmitAsync(IReadOnlyList<Bytes> transactions, Conditions conditions) =>
        _ingress.OnDiskAsync(_ingress.SubmitAsync(transactions, conditions));

    /// <summary>Takes a transaction that another node accepted, from the stream.</summary>
    /// <param name="raw">EIP-2718 encoding.</param>
    /// <param name="anchor">What it was made against, as that node was told. Where it is not in the chain here, or not yet, the transaction is refused; it is sent again.</param>
    /// <returns>Completes when the transaction is in the journal here.</returns>
    public Task<SubmitOutcome> TransactionArrivedAsync(ReadOnlyMemory<byte> raw, Hash256? anchor = null) =>
        TransactionArrivedAsync(raw, new InclusionTerms(anchor));

    /// <summary>Takes a transaction that another node accepted, with the terms that it was given there.</summary>
    public Task<SubmitOutcome> TransactionArrivedAsync(
        ReadOnlyMemory<byte> raw, InclusionTerms terms, TermsOrigin origin = TermsOrigin.Trusted) =>
        origin == TermsOrigin.Stranger
            ? FromStrangerAsync(raw, terms)
            : _ingress.SubmitAsync(raw, terms, isOwn: false, origin);

    /// <summary>Takes a flashblock and what validation said, from the stream.</summary>
    public Task<FeedOutcome> FlashblockArrivedAsync(Validated<Flashblock> flashblock) =>
        _turns.AskAsync(now => _engine.HandleFlashblock(flashblock, now), Overloaded);

    /// <summary>Takes a chunk and what validation said, from the stream.</summary>
    public Task<FeedOutcome> ChunkArrivedAsync(Validated<ChunkProposal> proposal) =>
        _turns.AskAsync(now => _engine.HandleChunk(proposal, now), Overloaded);

    /// <summary>Takes the announcement that a chunk exists, by direct call from its slot's grain.</summary>
    public Task<FeedOutcome> ChunkAnnouncedAsync(ulong slot, uint index, Hash256 blockHash) =>
        _turns.AskAsync(now => _engine.HandleAnnouncement(slot, index, in blockHash, now), Overloaded);

    /// <summary>Takes a certificate that was checked.</summary>
    public Task<ChainOutcome> CertificateArrivedAsync(ChunkCertificate certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        return _turns.AskAsync(
            now => _running.Refuses(certificate, now) ? Overtaken : _inputs.HandleCertificate(certificate, now),
            OverloadedChain);
    }

    /// <summary>Takes a certificate of a chunk under construction that was checked.</summary>
    /// <returns>Whether it says anything new here.</returns>
    public Task<bool> FlashblockCertifiedAsync(FlashblockCertificate certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        return _turns.AskAsync(now => _news.Certify(certificate, now), static () => false);
    }

    /// <summary>Takes a checkpoint proposal, also an own one: completes when it is durable, and only then an own one may go out.</summary>
    public Task<ChainOutcome> CheckpointArrivedAsync(Validated<CheckpointProposal> proposal)
    {
        ArgumentNullException.ThrowIfNull(proposal.Message, nameof(proposal));
        return _turns.AskAsync(now => _inputs.HandleCheckpoint(proposal, now), OverloadedChain);
    }

    /// <summary>Takes a lock on a checkpoint that was checked. As long as it is not on L1, <see cref="ReplicaView.Locks"/> has it.</summary>
    /// <param name="certificate">The votes.</param>
    /// <param name="attestedAt">When the quorum's attestations were here; null where that is not known.</param>
    public Task<ChainOutcome> LockArrivedAsync(LockCertificate certificate, DateTimeOffset? attestedAt = null)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        return _turns.AskAsync(now => _inputs.HandleLock(certificate, attestedAt, now), OverloadedChain);
    }

    /// <summary>Takes what L1's follower reports. Follow L1 from <see cref="ReplicaView.L1Head"/>.</summary>
    public Task<ChainOutcome> L1MovedAsync(L1Update update)
    {
        ArgumentNullException.ThrowIfNull(update);
        return _turns.AskAsync(now => _inputs.HandleL1(update, now));
    }

    /// <summary>Does what is due. The node does it by itself; a test may hasten it.</summary>
    public Task TickAsync() => _turns.AskAsync(now =>
    {
        _driver.Tick(now);
        return true;
    });

    /// <summary>Waits for the verdict on a chunk. The chunk is executed once for all who wait, in the same process.</summary>
    /// <param name="chunkHash">The chunk, <see cref="ChunkHeader.Hash"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<ChunkCheck> WaitForVerdictAsync(Hash256 chunkHash, CancellationToken cancellationToken = default) =>
        _verdicts.WaitAsync(chunkHash, cancellationToken);

    /// <summary>Waits until an execution besides the builder's has reached a flashblock that is shown here.</summary>
    /// <param name="flashblock">The flashblock.</param>
    /// <returns>Whether it gave the flashblock's block hash; false also if the chunk is not open any more.</returns>
    public async Task<bool> WaitForReexecutionAsync(FlashblockPayload flashblock)
    {
        ArgumentNullException.ThrowIfNull(flashblock);
        TaskCompletionSource<bool> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = await _turns.AskAsync(_ =>
        {
            _second.Decide(flashblock, answer.SetResult);
            return true;
        });
        return await answer.Task;
    }

    /// <summary>Executes a chunk once more for this caller alone, on a fork of its own.</summary>
    /// <param name="proposal">A chunk whose parent is here.</param>
    /// <param name="deadline">When to give up.</param>
    /// <param name="cancellationToken">Ends it.</param>
    public async Task<ChunkCheck> ExecuteIsolatedAsync(ChunkProposal proposal, DateTimeOffset deadline, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(proposal);
        VerificationRequest? request = await _turns.AskAsync(_ => _chunks.Isolated(proposal, deadline));
        Hash256 hash = proposal.Header.Block.ComputeHash();
        if (request is null)
        {
            return new ChunkCheck(
                ChunkVerdict.ParentNotFound, hash, "this node lacks the parent block or the slot's L1 messages");
        }

        Interlocked.Increment(ref _isolatedExecutions);
        return ChunkCheck.Of(
            proposal,
            hash,
            await _lane.RunBesideAsync(() => Task.FromResult(_verifier.Verify(request, cancellationToken))));
    }

    /// <summary>Waits until all chunks of a checkpoint are executed here, and compares the header with them.</summary>
    /// <param name="header">The proposed checkpoint.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The outcome; <see cref="CheckpointCheck.Unvalidated"/> after the slot's attestation deadline.</returns>
    public Task<CheckpointCheck> WaitForCheckpointAsync(CheckpointHeader header, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(header);
        return _checkpoints.WaitAsync(header, cancellationToken);
    }

    /// <summary>Whether a block stands on another, or is it; for <see cref="AttestationDuty"/>. False also where one of them is not in memory.</summary>
    public Task<bool> StandsOnAsync(Hash256 ancestor, Hash256 descendant) =>
        _turns.AskAsync(_ => _tree.Tips.Tree.IsAncestor(in ancestor, in descendant));

    /// <summary>Whether a block that a member has signed is neither on L1 nor given up, and whether another one is on one chain with it. One question, since each waits for the disk.</summary>
    public Task<(bool IsOpen, bool Agrees)> CompareAsync(Hash256 own, Hash256 other) => _turns.AskAsync(_ =>
    {
        (ChunkTree tree, TipSet tips) = (_tree.Tips.Tree, _tree.Tips.Tips);
        return (tree.IsAncestor(in own, tips.Proposed.Hash) && !tree.IsAncestor(in own, tips.Checkpointed.Hash),
            tree.IsAncestor(in own, in other) || tree.IsAncestor(in other, in own));
    });

    /// <summary>The last checkpoint on L1 with good attestations, and whether others stand above it.</summary>
    public Task<L1Tip> FindL1TipAsync() => _turns.AskAsync(_ => _inputs.FindL1Tip());

    /// <summary>The proposal of a slot's checkpoint, without its last chunk.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="checkpoint">Hash of the checkpoint's header.</param>
    /// <returns>Null where that one is not here.</returns>
    public Task<CheckpointProposal?> FindProposalAsync(ulong slot, Hash256 checkpoint) =>
        _turns.AskAsync(_ => _checkpoints.Find(slot) is { } proposal && proposal.Header.Hash == checkpoint ? proposal : null);

    /// <summary>Chooses the block that a slot is built on.</summary>
    public async Task<ParentChoice> ChooseParentAsync(ulong slot)
    {
        (ParentChoice choice, ImmutableArray<ChainChunk> adopted) =
            await _turns.AskAsync(now => (_production.ChooseParent(slot, now), _tree.Tips.Uncertified));
        return choice is ParentChoice.Chosen && await FindOutOfOrderAsync([.. adopted.TakeLast(1)]) is { } chunk
            ? new ParentChoice.NotSynced(
                $"chunk {chunk.Index} of slot {chunk.Slot} or one below is not known to be in order")
            : choice;
    }

    /// <summary>What the journal has of a slot that was being built when the process ended; null where nothing of it is here.</summary>
    public Task<SlotResumption?> FindResumptionAsync(ulong slot, Address producer) =>
        _turns.AskAsync(_ => _parents.FindResumption(slot, producer, _proofs.IsCertified));

    /// <summary>Builds a chunk, flashblock by flashblock: each is signed, journaled, shown and only then emitted. Computes beside the caller.</summary>
    /// <param name="request">What to build. One chunk at a time.</param>
    /// <param name="publisher">Signs and emits.</param>
    /// <param name="cancellationToken">Stops; nothing is emitted afterwards.</param>
    public Task<BuildOutcome> BuildAsync(BuildRequest request, IFlashblockPublisher publisher, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(publisher);
        return _producer.BuildAsync(request, publisher, cancellationToken);
    }

    /// <summary>Whether a chunk is being built or executed. The view has it only from its first flashblock.</summary>
    internal bool IsExecuting => _lane.IsRunning;

    /// <summary>Takes a signed chunk over that was built here. Its verdict waits for the second execution.</summary>
    /// <returns>Completes when it is durable: before, it must not go out.</returns>
    public async Task<AdoptOutcome> AdoptAsync(ChunkProposal proposal)
    {
        ArgumentNullException.ThrowIfNull(proposal);
        try
        {
            return await _turns.AskAsync(now => _production.Adopt(proposal, now));
        }
        catch (StorageException exception)
        {
            return new AdoptOutcome.StorageFailed(exception.Message);
        }
    }

    /// <summary>Where a transaction stands, and how it came there; null where the node never saw it, or has forgotten it.</summary>
    public TransactionReport? FindReport(in Hash256 hash) => _reports.Find(in hash);

    /// <summary>Whether the node tells it when a transaction's status changes; not any more where its block is settled.</summary>
    public bool FollowsStatus(in Hash256 hash) => _histories.Find(in hash).Last is not null;

    /// <summary>The signed flashblocks of a chunk in memory, from index 0: to answer pulls and those who resume.</summary>
    public ImmutableArray<Flashblock> FindFlashblocks(ulong slot, uint chunk) => _proofs.ShownOf(slot, chunk);

    /// <summary>EIP-2718 encodings of those transactions that are in the pool or in blocks in memory: to answer pulls.</summary>
    public ImmutableArray<Bytes> FindTransactions(ReadOnlySpan<Hash256> hashes) => _reports.FindTransactions(hashes);

    /// <summary>Stops as a crash would: nothing is handled or shown any more, and nothing is closed.</summary>
    public void Abort()
    {
        _turns.Stop(null);
        Memory.Dispose();
    }

    /// <summary>Stops, and closes what the node has opened.</summary>
    public async ValueTask DisposeAsync()
    {
        Abort();
        _prefetcher?.Dispose();

        // Nothing may read the files after they are closed; what still runs ends within a flashblock.
        WorkLane[] lanes = [_lane, _secondLane, _reviewLane, _storeLane];
        while ((_ownStorage is not null || _ownJournal is not null)
            && (_turns.IsPumping || lanes.Any(static lane => lane.IsRunning)))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System);
        }

        if (_ownJournal is not null)
        {
            await _ownJournal.DisposeAsync();
        }

        _tree.Memory.Dispose();
        _promises.Dispose();
        _termFile?.Dispose();
        _ownStorage?.Dispose();
    }

    private static FeedOutcome Overloaded() => new FeedOutcome.LimitReached(nameof(ReplicaOptions.MaxInbox));

    private static ChainOutcome OverloadedChain() => new ChainOutcome.LimitReached(nameof(ReplicaOptions.MaxInbox));

    private static void CheckGenesis(IChainStorage storage, GenesisConfig genesis, string folder)
    {
        storage.Initialize(genesis);

        // Block 0 may be gone from a pruned store; the state's own checks then have to do.
        if (storage.TryGetHeader(0) is { } stored && stored != GenesisBlock.HeaderOf(genesis, stored.StateRoot))
        {
            throw new StorageException(
                StorageFault.VersionMismatch,
                folder,
                $"The folder belongs to another rollup: its block 0 is {stored.ComputeHash()}.",
                "Use another folder, or the genesis file that the folder was made with.");
        }
    }

    private async Task BeginAsync(IFeedSource? source)
    {
        await _journal.BeginAsync(new ChainStart(_tree.Chain[0].Id), _turns.Now);
        _newReplay().Run(Options.RequiresJournal);
        _pulls.Source = source;
        Pool.ObserveDrops(_ingress.OnPoolChanged);
        _turns.StartTimer();
        _turns.Tell(_terms.EndIfCutShort);
        await TickAsync();
    }
}
