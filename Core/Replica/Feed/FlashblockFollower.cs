using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Replica.Feed;

/// <summary>Brings flashblocks into order on top of the chain (flashblocks 4.5). What is shown is never taken back silently. A pure state machine, not safe for several threads.</summary>
public sealed class FlashblockFollower
{
    private readonly ConsensusTimetable _timetable;
    private readonly FeedOptions _options;
    private readonly List<OpenChunk> _open = [];
    private readonly HeldFlashblocks _held;
    private readonly SortedDictionary<(ulong Slot, uint Chunk), Want> _wants = [];
    private readonly HashSet<(ulong Slot, uint Chunk)> _reported = [];
    private ImmutableArray<FeedEffect>.Builder _effects = ImmutableArray.CreateBuilder<FeedEffect>();
    private ulong _headNumber;
    private Hash256 _headHash;

    /// <summary>Starts on a block.</summary>
    /// <param name="timetable">The rollup's timetable.</param>
    /// <param name="headNumber">Height of the newest sealed block.</param>
    /// <param name="headHash">Its hash.</param>
    /// <param name="options">Bounds and waits; null for the defaults.</param>
    public FlashblockFollower(ConsensusTimetable timetable, ulong headNumber, in Hash256 headHash, FeedOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(timetable);
        _timetable = timetable;
        _options = options ?? new FeedOptions();
        _held = new HeldFlashblocks(_options);
        _headNumber = headNumber;
        _headHash = headHash;
    }

    /// <summary>The chunks under construction, lowest first.</summary>
    public IEnumerable<PendingChunk> Pending => _open.Select(open => open.Pending);

    /// <summary>How many flashblocks wait for those before them.</summary>
    public int Held => _held.Count;

    /// <summary>Whether flashblocks are missing that cannot be had: the newest sealed block is the pending one for readers.</summary>
    public bool IsDegraded { get; private set; }

    /// <summary>Whether an open chunk stays although a later slot begins at its height or below.</summary>
    internal Func<PendingChunk, ulong, DateTimeOffset, bool> IsKept { get; init; } = static (_, _, _) => false;

    /// <summary>Whether a slot's flashblocks come too late to be shown, although they fit.</summary>
    internal Func<ulong, bool> IsDisplaced { get; init; } = static _ => false;

    /// <summary>When <see cref="Tick"/> has something to do at the earliest.</summary>
    /// <returns>Null where nothing is missing.</returns>
    public DateTimeOffset? NextDeadline() => _wants.Count == 0 ? null : _wants.Values.Min(want => want.NextAt < want.Deadline ? want.NextAt : want.Deadline);

    /// <summary>A flashblock arrived, from the stream or as the answer to a pull.</summary>
    /// <param name="flashblock">The flashblock and what validation said.</param>
    /// <param name="now">The present.</param>
    /// <returns>What was done, and what follows.</returns>
    public FeedStep Arrived(Validated<Flashblock> flashblock, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(flashblock.Message);
        if (flashblock.Validity is not Validity.Accepted)
        {
            return Step(new FeedOutcome.Invalid(flashblock.Validity));
        }

        FlashblockPayload payload = flashblock.Message.Payload;
        ulong last = BuildingSlotAt(now) + _options.MaxSlotsAhead;
        if (payload.Slot > last)
        {
            return Step(new FeedOutcome.TooFarAhead(payload.Slot, last));
        }

        FeedOutcome outcome = Take(flashblock.Message, now);
        Release(now);
        return Step(outcome);
    }

    /// <summary>The newest sealed block changed; after a prune to a lower one.</summary>
    /// <param name="number">Its height.</param>
    /// <param name="hash">Its hash.</param>
    /// <param name="now">The present.</param>
    /// <returns>What follows.</returns>
    public FeedStep HeadMoved(ulong number, in Hash256 hash, DateTimeOffset now)
    {
        PendingChunk[] pending = [.. Pending];
        switch (FlashblockSequence.Reconcile(pending, number, hash, int.MaxValue))
        {
            case Reconciliation.CatchUp { Confirmed: true }:
                _open.Clear();
                break;
            case Reconciliation.CatchUp or Reconciliation.Reorg:
                Withdraw(0);
                break;
            case Reconciliation.Continue kept:
                _open.RemoveRange(0, kept.Drop);
                break;
            default:
                break;
        }

        (_headNumber, _headHash) = (number, hash);
        ulong building = BuildingSlotAt(now);
        _held.RemoveWhere(held => held.BlockNumber <= number || held.Slot + _options.SlotsBehind < building);
        foreach ((ulong Slot, uint Chunk) key in _wants.Where(want => want.Value.BlockNumber <= number).Select(want => want.Key).ToArray())
        {
            _wants.Remove(key);
        }

        _reported.RemoveWhere(position => position.Slot + _options.SlotsBehind < building);
        IsDegraded = false;
        Release(now);
        return Step(new FeedOutcome.Noted());
    }

    /// <summary>A chunk is sealed, so that all of its flashblocks exist: those that are not here are pulled if they do not come.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="chunk">Index of the chunk.</param>
    /// <param name="blockNumber">Height of its block.</param>
    /// <param name="now">The present.</param>
    /// <returns>What follows.</returns>
    public FeedStep Sealed(ulong slot, uint chunk, ulong blockNumber, DateTimeOffset now)
    {
        WantRest(slot, chunk, blockNumber, now);
        return Step(new FeedOutcome.Noted());
    }

    /// <summary>Pulls what is due, and gives up what does not come.</summary>
    /// <param name="now">The present.</param>
    /// <returns>What follows.</returns>
    public FeedStep Tick(DateTimeOffset now)
    {
        foreach (((ulong slot, uint chunk) key, Want want) in _wants.ToArray())
        {
            if (now > want.Deadline)
            {
                _wants.Remove(key);
                _held.RemoveWhere(held => (held.Slot, held.Chunk) == key);
                IsDegraded = true;
                _effects.Add(new FeedEffect.Degraded(key.slot, key.chunk));
            }
            else if (now >= want.NextAt)
            {
                want.Attempts++;
                want.NextAt = now + _options.BackOff(want.Attempts);
                _effects.Add(new FeedEffect.PullFlashblocks(key.slot, key.chunk, want.From, want.Attempts));
            }
        }

        return Step(new FeedOutcome.Noted());
    }

    /// <summary>This node built a flashblock. Its build ends unless it is shown now, so it never waits.</summary>
    internal FeedStep Built(Flashblock flashblock, DateTimeOffset now)
    {
        FlashblockPayload payload = flashblock.Payload;
        FeedStep step = Arrived(new Validated<Flashblock>(flashblock, new Validity.Accepted(payload.Producer)), now);
        if (step.Outcome is FeedOutcome.Held)
        {
            _held.Remove(payload);
        }

        return step;
    }

    private ulong BuildingSlotAt(DateTimeOffset now) => _timetable.BuildingSlotAt(now) ?? 0;

    private FeedOutcome Take(Flashblock flashblock, DateTimeOffset now)
    {
        FlashblockPayload payload = flashblock.Payload;
        FlashblockDecision decision = FlashblockSequence.Decide([.. Pending], _headNumber, _headHash, payload);
        switch (decision)
        {
            case FlashblockDecision.Extend or FlashblockDecision.Open or FlashblockDecision.Replace
                when IsDisplaced(payload.Slot):
                return new FeedOutcome.Decided(new FlashblockDecision.Stale());
            case FlashblockDecision.Extend:
                _open[^1].Extend(flashblock);
                Show(flashblock, now);
                break;
            case FlashblockDecision.Open when _open.Count >= _options.MaxPendingChunks:
                return Hold(flashblock, null, now);
            case FlashblockDecision.Open:
                _open.Add(new OpenChunk(flashblock));
                Show(flashblock, now);
                break;
            case FlashblockDecision.Replace when Pending.Any(open =>
                open.Slot < payload.Slot && open.BlockNumber >= payload.BlockNumber && IsKept(open, payload.Slot, now)):
                return new FeedOutcome.Decided(new FlashblockDecision.Refuse(FlashblockFault.WrongParent));
            case FlashblockDecision.Replace replace:
                Withdraw(_open.FindIndex(open => open.Pending.BlockNumber >= replace.BlockNumber));
                _open.Add(new OpenChunk(flashblock));
                Show(flashblock, now);
                break;
            case FlashblockDecision.Equivocation equivocation:
                OpenChunk chunk = _open.First(open => (open.Pending.Slot, open.Pending.Chunk) == (payload.Slot, payload.Chunk));
                Report(flashblock, equivocation.Known, chunk.Signatures[(int)payload.Index]);
                break;
            case FlashblockDecision.Gap gap:
                return Hold(flashblock, gap.Expected, now);
            case FlashblockDecision.Hold:
                if (_open is [.., { Pending: var below }] && below.BlockNumber + 1 == payload.BlockNumber)
                {
                    WantRest(below.Slot, below.Chunk, below.BlockNumber, now);
                }

                return Hold(flashblock, payload.Index > 0 ? 0 : null, now);
            default:
                break;
        }

        return new FeedOutcome.Decided(decision);
    }

    /// <summary>A chunk has ended, so what is missing of it exists.</summary>
    private void WantRest(ulong slot, uint chunk, ulong blockNumber, DateTimeOffset now)
    {
        PendingChunk? open = Pending.FirstOrDefault(pending => (pending.Slot, pending.Chunk) == (slot, chunk));
        if (open is not { IsComplete: true })
        {
            _wants.TryAdd(
                (slot, chunk),
                new(blockNumber, open?.NextIndex ?? 0, now + _options.PullDelay, now + _options.FlashblockPatience));
        }
    }

    private FeedOutcome Hold(Flashblock flashblock, uint? missing, DateTimeOffset now)
    {
        FlashblockPayload payload = flashblock.Payload;
        if (_held.At(payload) is { } known)
        {
            if (known.Payload.Hash == payload.Hash)
            {
                return new FeedOutcome.Duplicate();
            }

            Report(flashblock, known.Payload.Hash, known.Signature);
            return new FeedOutcome.Equivocation();
        }

        if (_held.Add(flashblock, BuildingSlotAt(now)) is { } refusal)
        {
            return refusal;
        }

        if (missing is { } from)
        {
            Want want = new(payload.BlockNumber, from, now + _options.PullDelay, now + _options.FlashblockPatience);
            if (!_wants.TryAdd((payload.Slot, payload.Chunk), want) && _wants[(payload.Slot, payload.Chunk)].From != from)
            {
                _wants[(payload.Slot, payload.Chunk)] = want;
            }
        }

        return new FeedOutcome.Held();
    }

    /// <summary>Takes what waited and fits now. Ends, since each round takes one out.</summary>
    private void Release(DateTimeOffset now)
    {
        while (true)
        {
            Flashblock? next = null;
            PendingChunk[] pending = [.. Pending];
            foreach (Flashblock held in _held.All)
            {
                FlashblockDecision decision = FlashblockSequence.Decide(pending, _headNumber, _headHash, held.Payload);
                bool isRoom = decision is not FlashblockDecision.Open || _open.Count < _options.MaxPendingChunks;
                if (isRoom && decision is not (FlashblockDecision.Gap or FlashblockDecision.Hold))
                {
                    next = held;
                    break;
                }
            }

            if (next is null)
            {
                return;
            }

            _held.Remove(next.Payload);
            Take(next, now);
        }
    }

    private void Show(Flashblock flashblock, DateTimeOffset now)
    {
        FlashblockPayload payload = flashblock.Payload;
        if (_wants.TryGetValue((payload.Slot, payload.Chunk), out Want? want) && payload.Index >= want.From)
        {
            _wants.Remove((payload.Slot, payload.Chunk));
        }

        // Others may wait beyond the next one, in this chunk or in the one above; they ask again when a gap is left.
        if (want is not null && !payload.IsLast && _held.All.Any(held => IsAfter(held.Payload, payload)))
        {
            DateTimeOffset pullAt = want.NextAt < now + _options.PullDelay ? want.NextAt : now + _options.PullDelay;
            _wants[(payload.Slot, payload.Chunk)] =
                new Want(payload.BlockNumber, payload.Index + 1, pullAt, now + _options.FlashblockPatience);
        }

        IsDegraded = false;
        _effects.Add(new FeedEffect.Show(flashblock));

        static bool IsAfter(FlashblockPayload held, FlashblockPayload shown) =>
            (held.Slot, held.Chunk).CompareTo((shown.Slot, shown.Chunk)) switch
            {
                0 => held.Index > shown.Index,
                > 0 => held.Index == 0 && held.BlockNumber == shown.BlockNumber + 1,
                _ => false,
            };
    }

    private void Withdraw(int from)
    {
        for (int i = from; i < _open.Count; i++)
        {
            _effects.Add(new FeedEffect.Withdraw(_open[i].Pending));
        }

        _open.RemoveRange(from, _open.Count - from);
    }

    /// <summary>Once for a chunk: evidence is archived for ever, and a proposer could make thousands.</summary>
    private void Report(Flashblock second, in Hash256 firstHash, in Signature firstSignature)
    {
        FlashblockPayload payload = second.Payload;
        if (_reported.Add((payload.Slot, payload.Chunk)))
        {
            _effects.Add(new FeedEffect.Report(new Evidence.Equivocation(
                second.Context, payload.Statement.Duty, firstHash, firstSignature, payload.Hash, second.Signature)));
        }
    }

    private FeedStep Step(FeedOutcome outcome)
    {
        ImmutableArray<FeedEffect> effects = _effects.ToImmutable();
        _effects = ImmutableArray.CreateBuilder<FeedEffect>();
        return new FeedStep(outcome, effects);
    }

    private sealed class OpenChunk(Flashblock first)
    {
        internal PendingChunk Pending { get; private set; } = PendingChunk.Open(first.Payload);

        internal List<Signature> Signatures { get; } = [first.Signature];

        internal void Extend(Flashblock flashblock)
        {
            Pending = Pending.With(flashblock.Payload);
            Signatures.Add(flashblock.Signature);
        }
    }

    private sealed class Want(ulong blockNumber, uint from, DateTimeOffset nextAt, DateTimeOffset deadline)
    {
        internal ulong BlockNumber => blockNumber;

        internal uint From => from;

        internal DateTimeOffset NextAt { get; set; } = nextAt;

        internal DateTimeOffset Deadline => deadline;

        internal int Attempts { get; set; }
    }
}
