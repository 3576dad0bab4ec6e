using System.Diagnostics;
using Cloud.Consensus.Members;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Replica.Production;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>
/// Carries out what a <see cref="ProposerMachine"/> wants, in the turns of a validator's grain. Building and storing
/// happen in the silo's replica.
/// </summary>
internal sealed partial class ProposerDuty(
    ProposerMachine machine,
    SlotBuilder builder,
    ProposerSigning signing,
    ProposerMessages messages,
    SlotPublication publication,
    ChainDemand demand,
    Residents residents,
    PipelineOptions options,
    DutyScope scope)
    : IFlashblockPublisher, IDutyOwner, IProposer
{
    private readonly TaskScheduler _turns = TaskScheduler.Current;
    private readonly CancellationTokenSource _ended = new();
    private volatile bool _awaitsCheckpoint;
    private DateTimeOffset? _wake;
    private int _available = -1;
    private bool _mayRest;
    private volatile bool _hasBegun;

    /// <summary>The slot.</summary>
    public ulong Slot => machine.Slot;

    public bool NeedsIntent => signing.NeedsIntent;

    public bool AwaitsCheckpoint => _awaitsCheckpoint;

    /// <summary>Whether it has stopped because another activation goes on with the slot.</summary>
    internal bool IsTakenOver => signing.IsTakenOver || builder.IsOvertaken;

    /// <summary>How far it is.</summary>
    internal ProposerState State => machine.State;

    public bool IsEnded => _ended.IsCancellationRequested || scope.Stopped.IsCancellationRequested;

    private ProposerInput.TransactionsAvailable Available => demand.ToInput(Volatile.Read(ref _available));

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
        int count = demand.CountWaiting(builder.HasChunks);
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
        LedgerOutcome outcome = await InTurn(() => signing.SignAsync(payload, _ended.Token))
            .WaitAsync(cancellationToken);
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
        await signing.TakeOverAsync(_ended.Token);
        if (demand.IsBusy)
        {
            // A resting chain writes nothing. Its first flashblock takes the term, as it does if this fails.
            scope.Runner.Start(DutyKind.Propose, Slot, signing.TakeTermAsync, this);
        }

        if (await builder.ResumeAsync() is { } resumed)
        {
            Apply(resumed);
            Begin();
            return;
        }

        Begin();
        Apply(new ProposerInput.Tick());
        if (await builder.FindParentAsync(() => State == ProposerState.Starting && !IsEnded, _ended.Token)
            is { } parent)
        {
            _mayRest = demand.MayRestOn(parent.Block.Number, Slot);
            Apply(new ProposerInput.ParentChosen(parent.Block.Hash, _mayRest));
        }
    }

    /// <summary>
    /// From here on transactions count. Not before it is clear whether the slot is resumed: one that is too late to be
    /// begun is not too late to be gone on with.
    /// </summary>
    private void Begin()
    {
        _available = demand.CountWaiting(builder.HasChunks);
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

        foreach (ProposerEffect effect in machine.Apply(input, scope.Now))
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
                messages.OnBuilt();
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
        if (demand.MayRest)
        {
            Apply(Available);
        }
    }

    // What the machine wants.

    private async Task Build(ProposerEffect.BuildChunk build) =>
        Apply(await builder.BuildAsync(build, this, _ended.Token));

    private async Task Sign(Statement statement) =>
        Apply(await signing.SignAsync(statement, _ended.Token) is LedgerOutcome.Signed signed
            ? new ProposerInput.Signed(signed.Signature)
            : new ProposerInput.SigningRefused());

    private async Task Store(ChunkProposal proposal)
    {
        if (await builder.StoreAsync(proposal))
        {
            messages.OnStored(proposal);

            // The new head can have left a debt of slow gas, or have paid it off.
            Apply(Available);
            Apply(new ProposerInput.Stored());
        }
        else
        {
            Apply(new ProposerInput.StorageFailed());
        }
    }

    /// <summary>Follows L1 until it is clear what it has before the slot.</summary>
    private async Task SyncParent(CheckpointHeader header)
    {
        // The machine has the deadline: it leaves the state when the time is over.
        RetryPolicy policy = new(DateTimeOffset.MaxValue) { Pause = options.ResendAfter };
        await scope.Runner.RetryAsync(DutyKind.Propose, Slot, policy, TryAsync, _ended.Token);

        async Task<bool> TryAsync(int attempt)
        {
            if (machine.State != ProposerState.Collecting)
            {
                return true;
            }

            if (await publication.FindStandingAsync(header) is not { } standing)
            {
                return false;
            }

            Apply(new ProposerInput.ParentSynced(standing));
            return true;
        }
    }

    private async Task Publish(ProposerEffect.RequestPublish publish)
    {
        await publication.SendAsync(publish, [.. builder.Chunks.Take((int)publish.Header.Chunks)], _ended.Token);
        residents.Leave(this);
    }

    [LoggerMessage(4, LogLevel.Warning, "Slot {Slot} is abandoned: {Reason}")]
    private static partial void LogAbandoned(ILogger logger, ulong slot, AbandonReason reason);
}
