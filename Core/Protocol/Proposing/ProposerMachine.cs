using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Proposing;

/// <summary>A proposer's slot (building-in-chunks 3.1): chunks one after the other, each built, signed, stored and only then sent; then the publication of the checkpoint that the committee has signed off.</summary>
/// <remarks>A pure state machine, not safe for several threads. An input that does not belong to the state has no effect, so late answers do no harm.</remarks>
public sealed class ProposerMachine
{
    private readonly SigningContext _context;
    private readonly Timetable _timetable;
    private readonly ProposerOptions _options;
    private readonly ProposerDeadlines _deadlines;
    private readonly List<CandidateChunk> _chunks = [];
    private ImmutableArray<ProposerEffect>.Builder _effects = ImmutableArray.CreateBuilder<ProposerEffect>();
    private Hash256? _parent;
    private int _available;
    private DateTimeOffset? _newestAt;
    private int _subSlot = -1;
    private bool _mayRest;
    private bool _lowersBaseFee;
    private bool _isLastWindow;
    private bool _isSlotFull;
    private bool _isResumed;
    private bool _hasTurnedLast;
    private ProposerInput.ChunkBuilt? _built;
    private ChunkProposal? _held;
    private CheckpointHeader? _header;
    private CheckpointCertificate? _certificate;
    private ParentStanding? _standing;

    /// <summary>Makes the machine of one slot.</summary>
    /// <param name="context">The rollup.</param>
    /// <param name="timetable">The timetable.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="options">The proposer's choices; null for the defaults.</param>
    public ProposerMachine(SigningContext context, Timetable timetable, ulong slot, ProposerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(timetable);
        _context = context;
        _timetable = timetable;
        _options = options ?? new ProposerOptions();
        _deadlines = timetable.Deadlines(slot);
        Slot = slot;
    }

    /// <summary>The slot.</summary>
    public ulong Slot { get; }

    /// <summary>What the machine waits for.</summary>
    public ProposerState State { get; private set; }

    /// <summary>Chunks that are sealed and stored.</summary>
    public int Chunks => _chunks.Count;

    /// <summary>Whether a chain that is awake builds a chunk in a window although no transaction waits.</summary>
    /// <remarks>Each header costs room in a blob, so two such chunks for each block of L1 are enough.</remarks>
    /// <param name="subSlot">The window, from 0.</param>
    /// <param name="timing">The rollup's.</param>
    /// <returns>Always true where chunks are not shorter than that.</returns>
    public static bool KeepsPaceIn(int subSlot, ConsensusTiming timing)
    {
        ArgumentNullException.ThrowIfNull(timing);
        return subSlot % Math.Max(1, (int)(timing.L1Slot / 2 / timing.Chunk)) == 0;
    }

    /// <summary>Takes an input.</summary>
    /// <param name="input">What happened.</param>
    /// <param name="now">The present.</param>
    /// <returns>What to do, in order.</returns>
    public ImmutableArray<ProposerEffect> Apply(ProposerInput input, DateTimeOffset now)
    {
        switch (input)
        {
            case ProposerInput.TransactionsAvailable available:
                (_available, _lowersBaseFee) = (available.Count, available.LowersBaseFee);
                _newestAt = available.NewestAt ?? _newestAt;
                Continue(now);
                break;
            case ProposerInput.ParentChosen parent when State == ProposerState.Starting:
                (_parent, _mayRest) = (parent.Block, parent.MayRest);
                Continue(now);
                break;
            case ProposerInput.Resumed resumed when State == ProposerState.Starting && _chunks.Count == 0:
                Resume(resumed, now);
                break;
            case ProposerInput.ChunkBuilt built when State == ProposerState.Building:
                // After the deadline other nodes may seal its flashblocks without the flag, and the same block would
                // have two chunk hashes.
                _built = now > _timetable.Consensus.BetweenOperators.ReceiveDeadline(Slot)
                    ? built with { Header = built.Header.WithLast(false) }
                    : built;
                _hasTurnedLast = false;
                State = ProposerState.SigningChunk;
                _effects.Add(new ProposerEffect.Sign(_built.Header.Statement));
                break;
            case ProposerInput.TooFewTransactions when State == ProposerState.Building:
                _effects.Add(new ProposerEffect.SkipSubSlot(_subSlot));
                State = ProposerState.Waiting;
                Continue(now);
                break;
            case ProposerInput.BuildFailed when State == ProposerState.Building:
                Close(now);
                break;
            case ProposerInput.Signed signed when State == ProposerState.SigningChunk:
                State = ProposerState.StoringChunk;
                _held = new ChunkProposal(_context, _built!.Header, signed.Signature);
                _effects.Add(new ProposerEffect.StoreChunk(_held));
                break;
            case ProposerInput.SigningRefused when State == ProposerState.SigningChunk:
                if (!_isResumed || !TryWhatWasSigned())
                {
                    Abandon(AbandonReason.SigningRefused);
                }

                break;
            case ProposerInput.Stored when State == ProposerState.StoringChunk:
                ChunkStored(now);
                break;
            case ProposerInput.StorageFailed when State is ProposerState.Building or ProposerState.StoringChunk:
                // The slot is not ended without the chunk under construction: parts of it were shown, and who goes on with the slot completes it.
                Abandon(AbandonReason.StorageFailed);
                break;
            case ProposerInput.Faulted faulted when WaitsFor(faulted.Effect):
                // As after a failed write, parts of the open chunk may be public: no checkpoint may leave them out.
                Abandon(AbandonReason.Faulted);
                break;
            case ProposerInput.CheckpointCertified certified when _header is null && certified.Header.Slot == Slot:
                (_header, _certificate) = (certified.Header, certified.Certificate);
                Publish(now);
                break;
            case ProposerInput.ParentSynced synced when State < ProposerState.Done:
                _standing = synced.Standing;
                Publish(now);
                break;
            case ProposerInput.Tick:
                Continue(now);
                break;
            default:
                break;
        }

        ImmutableArray<ProposerEffect> effects = _effects.ToImmutable();
        _effects = ImmutableArray.CreateBuilder<ProposerEffect>();
        return effects;
    }

    /// <summary>Whether the slot cannot go on without the answer to an effect.</summary>
    private bool WaitsFor(ProposerEffect? effect) => (effect, State)
        is (null, ProposerState.Starting)
        or (ProposerEffect.BuildChunk, ProposerState.Building)
        or (ProposerEffect.Sign, ProposerState.SigningChunk)
        or (ProposerEffect.StoreChunk, ProposerState.StoringChunk);

    private void Continue(DateTimeOffset now)
    {
        switch (State)
        {
            case ProposerState.Starting:
                Start(now);
                break;
            case ProposerState.Waiting:
                Next(now);
                break;
            case ProposerState.Collecting:
                Publish(now);
                break;
            default:
                break;
        }
    }

    private void Start(DateTimeOffset now)
    {
        if (now > _deadlines.Start)
        {
            _effects.Add(new ProposerEffect.EndSlot());
            Abandon(AbandonReason.TooLate);
        }
        else if (now < _deadlines.FrameStart)
        {
            _effects.Add(new ProposerEffect.WakeAt(_deadlines.FrameStart));
        }
        else if (_parent is not { } parent)
        {
            _effects.Add(new ProposerEffect.WakeAt(_deadlines.Start.AddTicks(1)));
        }
        else
        {
            _effects.Add(new ProposerEffect.OpenFork(parent));
            State = ProposerState.Waiting;
            Next(now);
        }
    }

    /// <summary>Chooses the next window, and builds in it as soon as there are enough transactions.</summary>
    private void Next(DateTimeOffset now)
    {
        while (true)
        {
            if (_isSlotFull || _chunks.Count >= _timetable.Consensus.Timing.MaxChunksPerSlot
                || _timetable.ChooseNext(Slot, _subSlot, now) is not NextChunk.Build window)
            {
                Close(now);
                return;
            }

            if (now < window.StartAt)
            {
                _effects.Add(new ProposerEffect.WakeAt(window.StartAt));
                return;
            }

            bool isFirst = _chunks.Count == 0;
            bool isAwake = now - _newestAt < _options.StaysAwakeFor
                && (_lowersBaseFee || KeepsPaceIn(window.SubSlot, _timetable.Consensus.Timing));
            bool isForced = isAwake || (isFirst && window.IsLast && _options.BuildCheckpointIfEmpty && !_mayRest);
            int needed = isForced ? 0 : isFirst ? _options.MinTransactions : Math.Max(1, _options.MinTransactions);
            if (_available >= needed)
            {
                Build(window.SubSlot, window.Deadline, needed, window.IsLast, isResumed: false);
                return;
            }

            if (now < window.WaitForTransactionsUntil)
            {
                _effects.Add(new ProposerEffect.WakeAt(window.WaitForTransactionsUntil));
                return;
            }

            _effects.Add(new ProposerEffect.SkipSubSlot(window.SubSlot));
            _subSlot = window.SubSlot;
        }
    }

    private void Build(int subSlot, DateTimeOffset deadline, int needed, bool isLast, bool isResumed)
    {
        (_subSlot, _isLastWindow) = (subSlot, isLast);
        State = ProposerState.Building;
        _effects.Add(new ProposerEffect.BuildChunk((uint)_chunks.Count, subSlot, deadline, needed, isLast, isResumed));
    }

    private void ChunkStored(DateTimeOffset now)
    {
        ChunkProposal proposal = _held!;
        _chunks.Add(new CandidateChunk(proposal.Header, _built!.BlockHash));
        _isSlotFull = _built.IsSlotFull;
        _effects.Add(new ProposerEffect.BroadcastChunk(proposal));
        if (proposal.Header.IsLast || _isLastWindow)
        {
            Close(now);
            return;
        }

        State = ProposerState.Waiting;
        Next(now);
    }

    private void Close(DateTimeOffset now)
    {
        _effects.Add(new ProposerEffect.EndSlot());
        if (_chunks.Count == 0)
        {
            Abandon(AbandonReason.NoChunks);
            return;
        }

        State = ProposerState.Collecting;
        Publish(now);
    }

    /// <summary>Signs the chunk with its other flag, in case that was signed before a crash.</summary>
    /// <remarks>After a restart the chunk's window can be over, which would make it the slot's last one.</remarks>
    private bool TryWhatWasSigned()
    {
        if (_hasTurnedLast)
        {
            return false;
        }

        _hasTurnedLast = true;
        _built = _built! with { Header = _built.Header.WithLast(!_built.Header.IsLast) };
        _effects.Add(new ProposerEffect.Sign(_built.Header.Statement));
        return true;
    }

    private void Publish(DateTimeOffset now)
    {
        if (State != ProposerState.Collecting)
        {
            return;
        }

        // Its signature on L1 vouches for each chunk, so a chunk that others have sealed goes there with the lock.
        if (_standing is ParentStanding.Backlogged || (_header is not null && !IsOwn(_header)))
        {
            State = ProposerState.Done;
            _effects.Add(new ProposerEffect.LeaveToBacklog());
            return;
        }

        ConsensusTimetable times = _timetable.Consensus;
        DateTimeOffset deadline = _header is null ? times.AttestationDeadline(Slot) : times.InclusionEnd(Slot);
        AbandonReason? reason = (_standing, _header?.Parent) switch
        {
            (_, null) => now > deadline ? AbandonReason.AttestationTimeout : null,
            (ParentStanding.InvalidAttestations, _) => AbandonReason.ParentInvalidAttestations,
            (ParentStanding.Nothing, { IsZero: false }) => AbandonReason.ParentNotOnL1,
            (ParentStanding.Landed, { IsZero: true }) => AbandonReason.UnexpectedParentAppeared,
            (ParentStanding.Landed landed, var parent) when landed.PayloadHash != parent =>
                AbandonReason.ParentHashMismatch,
            (null, _) when now > deadline => AbandonReason.ParentSyncTimeout,
            _ => null,
        };
        if (reason is { } given)
        {
            Abandon(given);
        }
        else if (_header is not null && _standing is not null)
        {
            State = ProposerState.Done;
            _effects.Add(new ProposerEffect.RequestPublish(
                _header, _certificate!, times.EarliestL1Send(Slot), times.AttestationDeadline(Slot)));
        }
        else
        {
            _effects.Add(new ProposerEffect.WakeAt(deadline.AddTicks(1)));
        }
    }

    private bool IsOwn(CheckpointHeader checkpoint) =>
        checkpoint.CommitsTo([.. _chunks.Take((int)checkpoint.Chunks).Select(static chunk => chunk.Header.Hash)]);

    /// <summary>Goes on where the journal ends. What was sent is sent again: receivers ignore it.</summary>
    private void Resume(ProposerInput.Resumed resumed, DateTimeOffset now)
    {
        (_parent, _isResumed) = (resumed.Block, true);
        foreach (ChunkProposal proposal in resumed.Chunks)
        {
            _chunks.Add(new CandidateChunk(proposal.Header, proposal.Header.Block.ComputeHash()));
            _held = proposal;
            _effects.Add(new ProposerEffect.BroadcastChunk(proposal));
        }

        _subSlot = _chunks.Count - 1;
        if (resumed.IsEnded || _held is { Header.IsLast: true })
        {
            Close(now);
            return;
        }

        _effects.Add(new ProposerEffect.OpenFork(_chunks.Count == 0 ? resumed.Block : _chunks[^1].BlockHash));
        State = ProposerState.Waiting;
        if (!resumed.IsChunkOpen)
        {
            Next(now);
            return;
        }

        // Its transactions were promised: it is sealed even where no time is left for more of them.
        if (_timetable.ChooseNext(Slot, _subSlot, now) is NextChunk.Build window)
        {
            // One that ended in an earlier window leaves this one to the next chunk: else nothing would be shown until its end.
            bool isPast = resumed.IsChunkComplete && window.SubSlot > _chunks.Count;
            Build(isPast ? window.SubSlot - 1 : window.SubSlot, window.Deadline, 0, window.IsLast && !isPast, isResumed: true);
        }
        else
        {
            Build(_timetable.ChunksPerSlot - 1, now, 0, isLast: true, isResumed: true);
        }
    }

    private void Abandon(AbandonReason reason)
    {
        State = ProposerState.Abandoned;
        _effects.Add(new ProposerEffect.Abandon(reason));
    }
}
