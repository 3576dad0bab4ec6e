using System.Diagnostics;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Batches;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Replica.Feed;
using Cloud.Replica.Node;
using Cloud.Replica.Production;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>
/// Carries out what a <see cref="ProposerMachine"/> wants, in the turns of a validator's grain. Building and storing
/// happen in the silo's replica.
/// </summary>
internal sealed partial class ProposerDuty(
    ulong slot,
    Address self,
    ISigningLedger ledger,
    ProposerMessages messages,
    SlotPublication publication,
    ListProposer? lists,
    IHandover handover,
    ISyncStatus sync,
    ParentSearch parentSearch,
    AgreementPulse pulse,
    Residents residents,
    SiloAttester attester,
    ReplicaFollower follower,
    L1Follower l1,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IBuildingReplica> replica,
    DutyScope scope)
    : IFlashblockPublisher, IDutyOwner, IProposer
{
    /// <summary>Longer than the time between two questions of a client that polls.</summary>
    private static readonly TimeSpan Attention = TimeSpan.FromSeconds(30);

    private readonly ProposerMachine _machine = new(rollup.Context, rollup.Timetable, slot, options.Proposer);
    private readonly TaskScheduler _turns = TaskScheduler.Current;
    private readonly CancellationTokenSource _ended = new();
    private readonly List<ChunkProposal> _chunks = [];
    private Hash256 _parent;
    private volatile bool _awaitsCheckpoint;
    private DateTimeOffset? _wake;
    private int _available = -1;
    private bool _mayRest;
    private volatile bool _hasChunks;
    private volatile bool _hasBegun;

    /// <summary>The slot.</summary>
    public ulong Slot => slot;

    public bool NeedsIntent => ledger.NeedsIntent;

    public bool AwaitsCheckpoint => _awaitsCheckpoint;

    /// <summary>Whether it has stopped because another activation goes on with the slot.</summary>
    internal bool IsTakenOver { get; private set; }

    /// <summary>How far it is.</summary>
    internal ProposerState State => _machine.State;

    /// <summary>
    /// What waits to be built in. Messages from L1 go into the slot's first chunk, or into another slot.
    /// </summary>
    private int Waiting => replica.Node.Pool.Counts.Pending + (_hasChunks ? 0 : replica.Node.WaitingDeposits);

    /// <summary>
    /// For a while after a transaction empty chunks keep the pace. Where the chain may rest they do so for those who
    /// look for its next block. They also do while the base fee is too high: only blocks lower it.
    /// </summary>
    private DateTimeOffset? NewestTransactionAt => replica.Node.AwaitsLowerBaseFee ? scope.Now
        : options.LongestRest > TimeSpan.Zero && scope.Now - sync.AwaitedAt > Attention
            ? DateTimeOffset.MinValue : follower.NewestTransactionAt;

    private ProposerInput.TransactionsAvailable Available =>
        new(Volatile.Read(ref _available), NewestTransactionAt, replica.Node.AwaitsLowerBaseFee);

    /// <summary>A slot has one, also if it is resumed by a process with another setting.</summary>
    private Address FeeRecipient =>
        _chunks.Count > 0 ? _chunks[0].Header.Block.FeeRecipient : options.FeeRecipient ?? self;

    public bool IsEnded => _ended.IsCancellationRequested || scope.Stopped.IsCancellationRequested;

    private DateTimeOffset ReceiveDeadline => rollup.Timetable.Consensus.ReceiveDeadline(Slot);

    public void Dispose()
    {
        residents.Leave(this);
        if (!_ended.IsCancellationRequested)
        {
            _ended.Cancel();
        }

        _ended.Dispose();
    }

    /// <summary>Starts with the slot, or goes on with it where a replica has something of it.</summary>
    internal void Start()
    {
        residents.Join(this);
        Run(DutyKind.Propose, null, StartAsync);
    }

    // What others tell, from any thread.

    public void OnCertified(CheckpointHeader header, CheckpointCertificate certificate)
    {
        _awaitsCheckpoint = false;
        Post(() =>
        {
            Apply(new ProposerInput.CheckpointCertified(header, certificate));
            Run(DutyKind.Propose, null, () => SyncParent(header));
        });
    }

    /// <summary>How many transactions wait may have changed.</summary>
    public void OnAvailable()
    {
        // Only what can change a decision makes a turn: that there is something, where there was too little.
        int needed = Math.Max(1, options.Proposer.MinTransactions);
        int count = Waiting;
        int before = Interlocked.Exchange(ref _available, count);
        if (_hasBegun && before < needed != count < needed)
        {
            Post(() => Apply(Available));
        }
    }

    /// <inheritdoc/>
    public async ValueTask<Signature?> SignAsync(FlashblockPayload payload, CancellationToken cancellationToken)
    {
        using Activity? span = scope.Runner.Trace(DutyKind.Sign, Slot);

        // The turns of a silo that dies are never run: who waits for one must still come to an end.
        LedgerOutcome outcome = await InTurn(() => SignInTime(payload)).WaitAsync(cancellationToken);
        return outcome is LedgerOutcome.Signed signed ? signed.Signature : null;
    }

    /// <inheritdoc/>
    public ValueTask EmitAsync(Flashblock flashblock, CancellationToken cancellationToken)
    {
        messages.Send(flashblock);
        return ValueTask.CompletedTask;
    }

    // How a slot begins.

    private async Task StartAsync()
    {
        await handover.TakeOverAsync(Slot, self, ledger, _ended.Token);
        if (options.LongestRest == TimeSpan.Zero || follower.NewestTransactionAt > scope.Now - Attention)
        {
            // A resting chain writes nothing. Its first flashblock takes the term, as it does if this fails.
            scope.Runner.Start(DutyKind.Propose, Slot, () => ledger.TakeTermAsync(Slot), this);
        }

        if (await replica.Node.FindResumptionAsync(Slot, self) is { } found)
        {
            Resume(found);
            Begin();
            return;
        }

        Begin();
        Apply(new ProposerInput.Tick());
        if (await parentSearch.FindAsync(
            ledger, buildsNow: false, () => State == ProposerState.Starting && !IsEnded, _ended.Token) is { } parent)
        {
            (_parent, _mayRest) = (parent.Block.Hash, MayRestOn(parent.Block.Number));
            Apply(new ProposerInput.ParentChosen(_parent, _mayRest));
        }
    }

    private bool MayRestOn(ulong block) =>
        replica.Node.View.FindHeader(block) is { } header
            && RestoredChain.HasBuilt(header, rollup.Timetable.Consensus, options.SignFrom)
            && rollup.Timetable.Consensus.FrameStart(Slot) - DateTimeOffset.FromUnixTimeSeconds((long)header.Timestamp)
                < options.LongestRest;

    private void Resume(SlotResumption found)
    {
        LogResumed(scope.Logger, Slot, found.Chunks.Length, found.IsChunkOpen);
        _parent = found.Block;
        _chunks.AddRange(found.Chunks);
        _hasChunks = _chunks.Count > 0;

        Apply(new ProposerInput.Resumed(found.Block, found.Chunks, found.IsChunkOpen)
        {
            IsEnded = found.Proposed is not null || replica.Node.View.Views.Newest?.Proposal.Next.Slot > Slot,
            IsChunkComplete = replica.Node.FindFlashblocks(Slot, (uint)found.Chunks.Length)
                is [.., { Payload.IsLast: true }],
        });
    }

    /// <summary>
    /// From here on transactions count. Not before it is clear whether the slot is resumed: one that is too late to be
    /// begun is not too late to be gone on with.
    /// </summary>
    private void Begin()
    {
        _available = Waiting;
        _hasBegun = true;
        Apply(Available);
    }

    // The machine and its turns.

    private static async Task<T> Unwrap<T>(Task<Task<T>> task) => await await task;

    private void Post(Action turn)
    {
        if (!_ended.IsCancellationRequested)
        {
            scope.Runner.Post(_turns, DutyKind.Propose, Slot, turn, this);
        }
    }

    /// <summary>Starts a duty. The machine hears of its exception, with the effect that it was for.</summary>
    private void Run(DutyKind kind, ProposerEffect? effect, Func<Task> work) =>
        scope.Runner.Start(kind, Slot, work, this, () => Apply(new ProposerInput.Faulted(effect)));

    private Task<T> InTurn<T>(Func<Task<T>> turn) =>
        Unwrap(Task.Factory.StartNew(turn, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _turns));

    private void Apply(ProposerInput input)
    {
        if (_ended.IsCancellationRequested)
        {
            return;
        }

        foreach (ProposerEffect effect in _machine.Apply(input, scope.Now))
        {
            Do(effect);
        }
    }

    private void Do(ProposerEffect effect)
    {
        switch (effect)
        {
            case ProposerEffect.BuildChunk build:
                Run(DutyKind.Build, effect, () => Build(build));
                break;
            case ProposerEffect.Sign sign:
                Run(DutyKind.Sign, effect, () => Sign(sign.Statement));
                break;
            case ProposerEffect.StoreChunk store:
                Run(DutyKind.Store, effect, () => Store(store.Proposal));
                break;
            case ProposerEffect.BroadcastChunk broadcast:
                // Also when the validator goes on in another silo, which may lack the chunk.
                Run(DutyKind.Broadcast, effect, () => messages.Send(broadcast.Proposal, scope.Stopped));
                break;
            case ProposerEffect.EndSlot:
                _awaitsCheckpoint = true;
                pulse.OnBuilt(Slot);
                break;
            case ProposerEffect.RequestPublish publish:
                Run(DutyKind.Publish, effect, () => Publish(publish));
                break;
            case ProposerEffect.LeaveToBacklog:
                residents.Leave(this);
                break;
            case ProposerEffect.WakeAt wake:
                Run(DutyKind.Propose, effect, () => Wake(wake.At));
                break;
            case ProposerEffect.Abandon abandon:
                if (!_mayRest || abandon.Reason != AbandonReason.NoChunks)
                {
                    LogAbandoned(scope.Logger, Slot, abandon.Reason);
                }

                residents.Leave(this);
                break;
            default:
                break;
        }
    }

    private async Task Wake(DateTimeOffset at)
    {
        if (_wake is { } set && set <= at && set > scope.Now)
        {
            // The earlier tick asks again.
            return;
        }

        _wake = at;
        TimeSpan wait = at - scope.Now;
        if (wait > TimeSpan.Zero)
        {
            // Timers count whole milliseconds, and cut off the rest.
            await Task.Delay(wait + TimeSpan.FromMilliseconds(1), scope.Time, _ended.Token);
        }

        if (_wake == at)
        {
            _wake = null;
        }

        NoteAttention();
        Apply(new ProposerInput.Tick());
    }

    /// <summary>Where the chain may rest, whether somebody looks for its next block decides about each chunk.</summary>
    private void NoteAttention()
    {
        if (options.LongestRest > TimeSpan.Zero)
        {
            Apply(Available);
        }
    }

    // What the machine wants.

    private async Task Build(ProposerEffect.BuildChunk build)
    {
        bool begins = build is { Index: 0, IsResumed: false };
        if (begins && !(replica.Node.TryBeginSlot(Slot) && await ChooseParentAsync(build)))
        {
            Apply(new ProposerInput.TooFewTransactions());
            return;
        }

        Hash256 parent = _chunks.Count > 0 ? _chunks[^1].Header.Block.ComputeHash() : _parent;
        BuildRequest request = new(
            Slot,
            build.Index,
            parent,
            self,
            FeeRecipient,
            build.Deadline,
            build.MinTransactions,
            build.IsLast,
            build.IsResumed,
            Math.Max(1, rollup.Timetable.ChunksPerSlot - build.SubSlot))
        {
            Beginning = build.Index == 0 && FindShownParent() is null
                ? new(rollup.LocksNameBlobs, sync.IsOnlyProcess ? null : parentSearch.ShowsBy)
                : null,
        };
        lists?.Open(build.Deadline, build.IsLast, this, _ended.Token);
        BuildOutcome outcome = await replica.Node.BuildAsync(request, this, _ended.Token);
        lists?.Close();
        switch (outcome)
        {
            case BuildOutcome.Sealed sealedOne:
                Apply(new ProposerInput.ChunkBuilt(sealedOne.Header, sealedOne.BlockHash, sealedOne.IsSlotFull));
                break;
            case BuildOutcome.TooFewTransactions:
                Apply(new ProposerInput.TooFewTransactions());
                break;
            default:
                if (outcome is BuildOutcome.StorageFailed failed)
                {
                    scope.Runner.Failures.Report(DutyKind.Build, Slot, failed.Message);
                }
                else if (outcome is not BuildOutcome.Stopped)
                {
                    LogNotBuilt(scope.Logger, Slot, build.Index, outcome.ToString());
                }

                // Only a successor can have shown this activation's flashblock before it did.
                IsTakenOver |= outcome is BuildOutcome.Superseded
                {
                    Reason: FeedOutcome.Decided { Decision: FlashblockDecision.Duplicate },
                };

                // A replica that has stopped stores nothing either: whoever goes on with the slot completes the chunk,
                // of which parts were shown.
                // Neither may an activation that was taken over end the slot without that chunk.
                Apply(IsTakenOver || outcome is BuildOutcome.StorageFailed or BuildOutcome.Stopped
                    ? new ProposerInput.StorageFailed()
                    : new ProposerInput.BuildFailed());
                break;
        }
    }

    /// <summary>The chain can move while a slot waits for its first transaction. False if the window is over.</summary>
    private async Task<bool> ChooseParentAsync(ProposerEffect.BuildChunk first)
    {
        ParentChoice.Chosen? parent = await parentSearch.FindAsync(
            ledger, buildsNow: true, () => scope.Now < first.Deadline && !IsEnded && FindShownParent() is null,
            _ended.Token);
        Hash256? block = FindShownParent() ?? parent?.Block.Hash;
        _parent = block ?? _parent;
        return block is not null;
    }

    /// <summary>Another activation can begin the slot first. The term then decides which of the two goes on.</summary>
    private Hash256? FindShownParent() =>
        replica.Node.FindFlashblocks(Slot, 0).FirstOrDefault()?.Payload.Base?.ParentHash;

    private async Task Sign(Statement statement) =>
        Apply(await SignInTime(statement) is LedgerOutcome.Signed signed ? new ProposerInput.Signed(
            signed.Signature) : new ProposerInput.SigningRefused());

    private Task<LedgerOutcome> SignInTime(Statement statement) => Reported(ledger.SignBefore(
        scope.Runner, ReceiveDeadline, statement.Duty, rollup.Domains.MessageOf(statement),
        cancellationToken: _ended.Token));

    private Task<LedgerOutcome> SignInTime(FlashblockPayload flashblock) =>
        Reported(ledger.SignBefore(scope.Runner, ReceiveDeadline, flashblock, _ended.Token));

    private async Task<LedgerOutcome> Reported(Task<LedgerOutcome> signing)
    {
        LedgerOutcome outcome = await signing;
        IsTakenOver |= outcome is LedgerOutcome.Refused { IsTakenOver: true };
        if (outcome is LedgerOutcome.Failed failed && !IsEnded)
        {
            scope.Runner.Failures.Report(DutyKind.Sign, Slot, failed.Message);
        }

        return outcome;
    }

    private async Task Store(ChunkProposal proposal)
    {
        AdoptOutcome outcome = await replica.Node.AdoptAsync(proposal);
        if (outcome is AdoptOutcome.Adopted)
        {
            _chunks.Add(proposal);
            _hasChunks = true;
            attester.OnOwn(proposal);

            // The new head can have left a debt of slow gas, or have paid it off.
            Apply(Available);
            Apply(new ProposerInput.Stored());
        }
        else
        {
            ReportNotStored(outcome.ToString());
            Apply(new ProposerInput.StorageFailed());
        }
    }

    private void ReportNotStored(string reason) => scope.Runner.Failures.Report(
        DutyKind.Store, Slot, $"a signed message could not be stored and does not go out: {reason}");

    /// <summary>Follows L1 until it is clear what it has before the slot.</summary>
    private async Task SyncParent(CheckpointHeader header)
    {
        // The machine has the deadline: it leaves the state when the time is over.
        RetryPolicy policy = new(DateTimeOffset.MaxValue) { Pause = options.ResendAfter };
        await scope.Runner.RetryAsync(DutyKind.Propose, Slot, policy, TryAsync, _ended.Token);

        async Task<bool> TryAsync(int attempt)
        {
            if (_machine.State != ProposerState.Collecting)
            {
                return true;
            }

            if (await l1.FindStanding(header, scope.Now) is not { } standing)
            {
                return false;
            }

            Apply(new ProposerInput.ParentSynced(standing));
            return true;
        }
    }

    private async Task Publish(ProposerEffect.RequestPublish publish)
    {
        await publication.SendAsync(publish, [.. _chunks.Take((int)publish.Header.Chunks)], _ended.Token);
        residents.Leave(this);
    }

    [LoggerMessage(1, LogLevel.Information, "Slot {Slot} resumes with {Chunks} chunks; one is open: {IsOpen}")]
    private static partial void LogResumed(ILogger logger, ulong slot, int chunks, bool isOpen);

    [LoggerMessage(4, LogLevel.Warning, "Slot {Slot} is abandoned: {Reason}")]
    private static partial void LogAbandoned(ILogger logger, ulong slot, AbandonReason reason);

    [LoggerMessage(5, LogLevel.Warning, "Chunk {Index} of slot {Slot} was not built: {Outcome}")]
    private static partial void LogNotBuilt(ILogger logger, ulong slot, uint index, string outcome);
}
