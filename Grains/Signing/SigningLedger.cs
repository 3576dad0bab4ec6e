using Cloud.Grains.Hosting;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Signing;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Signing;

/// <summary>What one key signs: decided by <see cref="SigningRules"/>, written on a condition, and only then signed. For the turns of one grain; calls may interleave.</summary>
/// <remarks>
/// Requests that wait for the store are one write. After a write that failed nobody knows what is stored: the record is read again before anything else is decided, and what it says counts.
/// So two activations of a validator, or two processes on one store, never sign two things at one position.
/// </remarks>
internal sealed partial class SigningLedger(
    IPersistentState<LedgerState> store, IPersistentState<FlashblockShelf> shelf, IValidatorSigner? signer, RollupSettings rollup, ulong signFrom, Standstill? standstill, ILogger logger)
{
    /// <summary>Slots that are remembered below the newest one; older duties are refused by watermark.</summary>
    private const ulong SlotsKept = 4;

    private const int Attempts = 3;

    private readonly SigningDomains _domains = rollup.Domains;
    private readonly Queue<Request> _waiting = new();
    private readonly SignedFlashblocks _flashblocks = new(shelf, rollup.Domains);
    private readonly Dictionary<Duty, Hash256?> _signed = [];
    private readonly LedgerEntries _entries = new();

    // A chunk's flashblocks are signed in order, and attested so: where a later one was, nothing more is signed at an earlier place, which needs no record of its own.
    // So it is with the rounds of a producer's batches in a slot. By the duty at index 0.
    private readonly Dictionary<Duty, uint> _newest = [];
    private SigningWatermarks _watermarks;
    private bool _isLoaded;
    private bool _isStale;
    private bool _keepsFlashblocks;
    private bool _isRunning;
    private string? _fault;

    // See UnknownPast.MaySignEntry.
    private ulong? _firstVote;

    /// <summary>Signs, or says why not.</summary>
    /// <param name="duty">What for.</param>
    /// <param name="message">What is signed.</param>
    /// <param name="flashblock">What a flashblock says, where whoever takes the slot over must find it beside the record that it was signed; null where not.</param>
    /// <param name="ground">What a chunk or checkpoint stands on that is attested; null where a lock does not matter.</param>
    public Task<LedgerOutcome> SignAsync(Duty duty, TypedMessage message, FlashblockPayload? flashblock = null, LockGround? ground = null)
    {
        if (signer is null)
        {
            return Task.FromResult<LedgerOutcome>(new LedgerOutcome.Refused("This process does not have the validator's key."));
        }

        Request request = new(duty, message, null, writes: true) { Flashblock = flashblock, Ground = ground };
        _waiting.Enqueue(request);
        Start();
        return request.Done.Task;
    }

    /// <summary>What the flashblocks of a slot say that were signed last and are kept; the same digests are signed again.</summary>
    public async Task<IReadOnlyList<FlashblockPayload>> FindFlashblocksAsync(ulong slot)
    {
        // Read anew: who was the proposer until now may be another activation.
        Request request = new(default, default, static _ => { }, writes: false);
        _isStale = true;
        _keepsFlashblocks = true;
        _waiting.Enqueue(request);
        Start();
        await request.Done.Task;
        return _flashblocks.Of(slot);
    }

    /// <summary>Enters a slot: the key signs no earlier checkpoint any more, and says up to where it has.</summary>
    public async Task<(LedgerOutcome Outcome, ulong UnlockedFrom)> EnterAsync(ulong slot, LapsedSlots lapsed)
    {
        if (signer is null)
        {
            return (new LedgerOutcome.Refused("This process does not have the validator's key."), 0);
        }

        Request request = new(Duty.SlotEntry(slot), default, null, writes: true) { Lapsed = lapsed };
        _waiting.Enqueue(request);
        Start();
        return (await request.Done.Task, request.UnlockedFrom);
    }

    /// <summary>Whether the key is locked on something else than what a chunk or checkpoint stands on, as far as is known without asking the store. The signature is decided about again.</summary>
    public LockRefusal? Refuse(LockGround? ground) => ground is null || !_isLoaded ? null : RefusalOf(ground);

    /// <summary>What was signed.</summary>
    public async Task<ValidatorHistory> ExportAsync(Address validator)
    {
        // In line with the writes, so that the export holds every signature that has left.
        Request request = new(default, default, static _ => { }, writes: false);
        _waiting.Enqueue(request);
        Start();
        await request.Done.Task;
        return new ValidatorHistory(
            validator, _watermarks, [.. _signed.Select(pair => new SignedDuty(pair.Key, pair.Value)).Concat(Forgotten()).OrderBy(signed => signed.Duty)]);
    }

    /// <summary>Adds what was signed elsewhere; nowhere less careful than before.</summary>
    public async Task<LedgerOutcome?> ImportAsync(ValidatorHistory history, DateTimeOffset now)
    {
        // A key that sits out has the highest watermarks. One more slot allows for the exporter's clock.
        ulong limit = SittingOut(default, rollup.Timetable.Consensus.FirstUnsignedSlotAt(now) + 1).Flashblocks;
        if (SigningInterchange.RefuseBeyond(history, limit) is { } refusal)
        {
            return new LedgerOutcome.Failed(refusal.Message);
        }

        Request request = new(default, default, ledger => ledger.Merge(history, now), writes: true);
        _waiting.Enqueue(request);
        Start();
        LedgerOutcome outcome = await request.Done.Task;
        return outcome is LedgerOutcome.Failed ? outcome : null;
    }

    private void Start()
    {
        if (!_isRunning)
        {
            _isRunning = true;
            _ = Run();
        }
    }

    private async Task Run()
    {
        // Requests of the same turn join this write.
        await Task.Yield();
        try
        {
            while (_waiting.Count > 0)
            {
                List<Request> batch = [];
                while (_waiting.TryDequeue(out Request? request))
                {
                    batch.Add(request);
                }

                await Serve(batch);
            }
        }
        finally
        {
            _isRunning = false;
        }
    }

    private async Task Serve(List<Request> batch)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                if (standstill is not null && !await standstill.MayActAsync())
                {
                    // What it signed would keep the one out who has gone on with the validator's work.
                    Fail(batch, "This process stood still, and others may have gone on with its work.");
                    return;
                }

                if (_isStale)
                {
                    await store.ReadStateAsync();
                    if (_keepsFlashblocks)
                    {
                        await _flashblocks.ReadAsync();
                    }

                    _isStale = false;
                    _isLoaded = false;
                }

                Load();
                if (_flashblocks.IsLong)
                {
                    _isStale = true;
                    _keepsFlashblocks = true;
                    await _flashblocks.ShelveAsync();
                    _isStale = false;
                }

                if (Decide(batch))
                {
                    // Whatever comes of the write: what is in memory is only believed when it has succeeded.
                    _isStale = true;
                    await store.WriteStateAsync();
                    _isStale = false;
                }

                break;
            }
            catch (Exception exception)
            {
                LogWriteFailed(logger, exception, attempt);
                _isStale = true;
                if (attempt == Attempts)
                {
                    Fail(batch, $"The signing ledger could not be written: {exception.Message}");
                    return;
                }
            }
        }

        foreach (Request request in batch)
        {
            request.Done.TrySetResult(await Answer(request));
        }
    }

    private static void Fail(List<Request> batch, string reason)
    {
        foreach (Request request in batch)
        {
            request.Done.TrySetResult(request.Refusal ?? (LedgerOutcome)new LedgerOutcome.Failed(reason));
        }
    }

    private async Task<LedgerOutcome> Answer(Request request)
    {
        if (request.Refusal is { } refusal)
        {
            if (!request.IsOvertaken)
            {
                LogRefused(logger, refusal.Message);
            }

            return refusal;
        }

        if (request.Change is not null)
        {
            return new LedgerOutcome.Signed(default);
        }

        if (request.Duty.Kind == MessageKind.SlotEntry
            && !UnknownPast.MaySignEntry(request.UnlockedFrom, _watermarks, _firstVote))
        {
            return new LedgerOutcome.Recorded();
        }

        try
        {
            Signature signature = await signer!.SignAsync(request.Duty, request.Message);
            if (_domains.TryRecover(request.Digest, signature, out Address by) && by == signer.Address)
            {
                _fault = null;
                return new LedgerOutcome.Signed(signature);
            }

            // Nobody would take what it signs, but this silo would build on its own chunks, and the next proposer here with it.
            LogWrongKey(logger, signer.Address, by);
            return new LedgerOutcome.Failed($"The signer of {signer.Address} has another key than that.");
        }
        catch (Exception exception)
        {
            if (exception.Message != _fault)
            {
                // It is asked for each chunk and flashblock: the same fault is told once.
                LogSignerFailed(logger, signer!.Address, exception.Message);
            }

            _fault = exception.Message;
            return new LedgerOutcome.Failed($"The validator's key did not sign: {exception.Message}");
        }
    }

    private MemberLocks Promised => MemberLocks.Of(_signed);

    private LockRefusal? RefusalOf(LockGround ground) =>
        Promised.RefuseAttestation(ground, rollup.Committees, _domains)
        ?? (UnknownPast.MayAttest(ground, _watermarks) ? null : LockRefusal.PassesOpenSlot);

    private SigningWatermarks SittingOut(SigningWatermarks watermarks, ulong before) =>
        UnknownPast.SitOut(watermarks, before, rollup.Timetable.Consensus.Timing.InclusionWindow);

    /// <summary>Decides about each request against what is stored and those before it in the batch.</summary>
    /// <returns>Whether there is something to write.</returns>
    private bool Decide(List<Request> batch)
    {
        bool hasChanged = false;
        foreach (Request request in batch)
        {
            request.Refusal = null;
            if (request.Change is { } change)
            {
                hasChanged |= request.Writes;
                change(this);
                continue;
            }

            if (request.Duty.Kind == MessageKind.SlotEntry)
            {
                // What it says depends on what was signed until now.
                request.UnlockedFrom = SaidOnEntering(request.Duty.Slot) ?? SignedEntry.UnlockedFromOf(request.Duty.Slot, _signed.Keys, request.Lapsed);
                request.Message = _domains.MessageOf(SignedEntry.StatementOf(request.Duty.Slot, request.UnlockedFrom));
            }

            SignedDuty? existing = _signed.TryGetValue(request.Duty, out Hash256? root) ? new SignedDuty(request.Duty, root)
                : IsPassed(request.Duty) ? new SignedDuty(request.Duty, _flashblocks.FindRoot(request.Duty))
                : null;
            switch (SigningRules.Decide(request.Duty, request.Digest, _watermarks.Of(request.Duty.Kind), existing))
            {
                case SigningDecision.Sign when request.Duty is { Kind: MessageKind.CheckpointAttestation, Attestation: AttestationKind.Locked }
                    && Promised.RefuseVote(request.Duty.Slot) is { } left:
                    request.Refusal = new LedgerOutcome.Refused($"{request.Duty}: {left}.");
                    break;
                case SigningDecision.Sign when request.Ground is { } ground && RefusalOf(ground) is { } locked:
                    request.Refusal = new LedgerOutcome.Refused($"{request.Duty}: {locked}.");
                    break;
                case SigningDecision.Sign sign:
                    _signed.Add(sign.Record.Duty, sign.Record.SigningRoot);
                    if (request.Flashblock is { } flashblock)
                    {
                        _keepsFlashblocks = true;
                        _flashblocks.Add(flashblock);
                    }

                    if (request.Duty == Duty.CheckpointAttestation(request.Duty.Slot, AttestationKind.Locked))
                    {
                        _firstVote ??= request.Duty.Slot;
                    }

                    Pass(sign.Record.Duty);
                    Forget(sign.Record.Duty.Slot);
                    hasChanged = true;
                    break;
                case SigningDecision.WouldEquivocate conflict:
                    // Where another silo went on, a flashblock is shown again whose successors are attested: the later signature says the same and more.
                    // A batch that a quorum has signed without this member is overtaken in the same way.
                    request.IsOvertaken = request.Duty.Kind != MessageKind.Flashblock && IsPassed(request.Duty);
                    request.Refusal = new LedgerOutcome.Refused(conflict.Message);
                    break;
                case SigningDecision.BelowWatermark below:
                    request.Refusal = new LedgerOutcome.Refused(below.Message);
                    break;
                default:
                    break;
            }
        }

        if (hasChanged)
        {
            store.State = new LedgerState
            {
                Signed = _entries.Of(_signed),
                Flashblocks = _flashblocks.ToWrite(),
            };
            store.State.Set(_watermarks);
        }

        return hasChanged;
    }

    /// <summary>What the key has said on entering a slot, found by its digest: more may have lapsed since, and it says one thing only. Null where it has not entered.</summary>
    private ulong? SaidOnEntering(ulong slot)
    {
        if (_signed.GetValueOrDefault(Duty.SlotEntry(slot)) is not { } digest)
        {
            return null;
        }

        foreach (ulong said in _signed.Keys.Where(duty => duty.Kind == MessageKind.CheckpointAttestation).Select(duty => duty.Slot + 1).Append(0UL))
        {
            if (_domains.Digest(SignedEntry.StatementOf(slot, said)) == digest)
            {
                return said;
            }
        }

        return null;
    }

    private void Load()
    {
        if (_isLoaded)
        {
            return;
        }

        _isLoaded = true;
        _signed.Clear();
        LedgerState state = store.State ?? new LedgerState();
        _watermarks = SittingOut(state.ToWatermarks(), signFrom);
        foreach (LedgerEntry entry in state.Signed)
        {
            SignedDuty signed = entry.ToSigned();
            _signed[signed.Duty] = signed.SigningRoot;
        }

        FindNewest();
        _flashblocks.Load(state.Flashblocks);
    }

    private void Merge(ValidatorHistory history, DateTimeOffset now)
    {
        // Only a running process exports, so a key that has signed elsewhere may have gone on after the export.
        if (_watermarks.Max(history.Watermarks) != _watermarks || history.Signed.Any(IsNew))
        {
            _watermarks = SittingOut(_watermarks, rollup.Timetable.Consensus.FirstUnsignedSlotAt(now));
            _firstVote = null;
        }

        _watermarks = _watermarks.Max(history.Watermarks);
        foreach ((Duty duty, Hash256? root) in history.Signed)
        {
            if (!_signed.TryAdd(duty, root) && _signed[duty] != root)
            {
                _signed[duty] = null;
            }
        }

        FindNewest();
        RemoveBelowWatermarks();
    }

    private bool IsNew(SignedDuty signed) =>
        signed.Duty.Slot >= _watermarks.Of(signed.Duty.Kind)
        && (_signed.TryGetValue(signed.Duty, out Hash256? root) ? root != signed.SigningRoot : !IsPassed(signed.Duty));

    /// <summary>The same duty at another index of its chunk, or in another round; null for duties without one.</summary>
    private static Duty? At(in Duty duty, uint index) => duty.Kind switch
    {
        MessageKind.Flashblock => Duty.Flashblock(duty.Slot, duty.Chunk, index),
        MessageKind.FlashblockAttestation => Duty.FlashblockAttestation(duty.Slot, duty.Producer, duty.Chunk, index),
        MessageKind.ChunkAttestation when duty.Attestation == AttestationKind.Stored => Duty.ChunkAttestation(duty.Slot, duty.Producer, index, AttestationKind.Stored),
        _ => null,
    };

    private static uint IndexOf(in Duty duty) => duty.Kind == MessageKind.ChunkAttestation ? duty.Chunk : duty.Index;

    /// <summary>Whether a later flashblock of the chunk was signed.</summary>
    private bool IsPassed(in Duty duty) => At(in duty, 0) is { } first && _newest.TryGetValue(first, out uint newest) && IndexOf(in duty) < newest;

    /// <summary>Positions whose digest is not remembered, so that whoever imports the history signs nothing there either.</summary>
    private IEnumerable<SignedDuty> Forgotten()
    {
        foreach ((Duty first, uint newest) in _newest)
        {
            for (uint index = 0; index < newest; index++)
            {
                if (At(in first, index) is { } duty && !_signed.ContainsKey(duty))
                {
                    yield return new SignedDuty(duty, _flashblocks.FindRoot(duty));
                }
            }
        }
    }

    /// <summary>A flashblock is signed: those before it need no record any more. What may have to be signed again is kept as a whole.</summary>
    private void Pass(in Duty duty)
    {
        if (At(in duty, 0) is not { } first)
        {
            return;
        }

        if (_newest.TryGetValue(first, out uint before) && At(in duty, before) is { } passed)
        {
            _signed.Remove(passed);
        }

        _newest[first] = IndexOf(in duty);
    }

    private void FindNewest()
    {
        _newest.Clear();
        foreach (Duty duty in _signed.Keys)
        {
            if (At(in duty, 0) is { } first)
            {
                _newest[first] = Math.Max(IndexOf(in duty), _newest.GetValueOrDefault(first));
            }
        }
    }

    /// <summary>Raises the watermarks as the slots go on. A later duty of an older slot is then refused, which costs an attestation and never a stake.</summary>
    private void Forget(ulong newest)
    {
        if (newest > SlotsKept && newest - SlotsKept > _watermarks.Flashblocks)
        {
            _watermarks = _watermarks.RaisedTo(newest - SlotsKept, Promised.Locked);
            RemoveBelowWatermarks();
        }
    }

    private void RemoveBelowWatermarks()
    {
        ulong? locked = Promised.Locked;
        foreach (Duty duty in _signed.Keys.ToArray())
        {
            if (!_watermarks.Keeps(duty, locked))
            {
                _signed.Remove(duty);
            }
        }

        foreach (Duty first in _newest.Keys.Where(first => first.Slot < _watermarks.Of(first.Kind)).ToArray())
        {
            _newest.Remove(first);
        }
    }

    [LoggerMessage(9, LogLevel.Error, "The signer of {Validator} signs with the key of {Signer}: nothing that it signs is used")]
    private static partial void LogWrongKey(ILogger logger, Address validator, Address signer);

    [LoggerMessage(1, LogLevel.Warning, "The signing ledger could not be written, attempt {Attempt}")]
    private static partial void LogWriteFailed(ILogger logger, Exception exception, int attempt);

    [LoggerMessage(2, LogLevel.Error, "Signature refused: {Message}")]
    private static partial void LogRefused(ILogger logger, string message);

    [LoggerMessage(3, LogLevel.Error, "The key of {Validator} does not sign: {Fault}")]
    private static partial void LogSignerFailed(ILogger logger, Address validator, string fault);

    private sealed class Request(Duty duty, TypedMessage message, Action<SigningLedger>? change, bool writes)
    {
        public Duty Duty { get; } = duty;

        public TypedMessage Message { get; set; } = message;

        public ulong UnlockedFrom { get; set; }

        public Hash256 Digest => Message.Digest;

        public Action<SigningLedger>? Change { get; } = change;

        public bool Writes { get; } = writes;

        public FlashblockPayload? Flashblock { get; init; }

        public LockGround? Ground { get; init; }

        public LapsedSlots Lapsed { get; init; }

        public LedgerOutcome.Refused? Refusal { get; set; }

        /// <summary>Whether the refusal is nothing that anybody has to know of.</summary>
        public bool IsOvertaken { get; set; }

        public TaskCompletionSource<LedgerOutcome> Done { get; } = new();
    }
}
