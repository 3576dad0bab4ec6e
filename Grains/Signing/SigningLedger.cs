using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Voting;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Signing;

/// <summary>
/// What one key signs: decided by <see cref="SlashingProtection"/>, written on a condition, and only then signed. For
/// the turns of one grain; calls may interleave.
/// </summary>
/// <remarks>
/// Requests that wait for the store are one write. After a write that failed nobody knows what is stored: the record is read again before anything else is decided, and what it says counts.
/// So two activations of a validator, or two processes on one store, never sign two things at one position.
/// Flashblocks pass this queue by: the record has only the term of their slot, and each is appended to the slot's log.
/// Processes that share a store must therefore share that log too.
/// </remarks>
internal sealed partial class SigningLedger(
    IPersistentState<LedgerState> store,
    IValidatorSigner? signer,
    RollupSettings rollup,
    ulong signFrom,
    Func<bool> isChainNew,
    ISigningHost host,
    ILogger logger)
    : ISigningLedger
{
    private const int Attempts = 3;
    private const string NoKey = "This process does not have the validator's key.";
    private const string StoodStill = "This process stood still, and others may have gone on with its work.";

    private readonly SigningDomains _domains = rollup.Domains;
    private readonly Queue<Request> _waiting = new();
    private readonly LedgerEntries _entries = new();
    private ulong _signFrom = signFrom;
    private bool _isLoaded;
    private bool _isStale;
    private bool _isRunning;
    private string? _fault;

    private SlashingProtection Protection { get; } =
        new(rollup.Domains, rollup.Timetable.Consensus.Timing.InclusionWindow)
        {
            SignsBatches = rollup.Batches is not null,
        };

    public VotingState Voting
    {
        get
        {
            Load();
            return Protection.Voting;
        }
    }

    public Task<LedgerOutcome> SignAsync(
        Duty duty, TypedMessage message, Func<SlashingProtection, bool>? isAllowed = null) =>
        SignAsync(new Request(duty, message, null, writes: true) { IsAllowed = isAllowed });

    public async Task<VotingDecision?> DecideAsync(Func<VotingState, ulong, VotingDecision> decide)
    {
        VotingDecision? decision = null;
        Request request = new(
            default, default, rules => rules.Keep((decision = decide(rules.Voting, rules.LockedBefore)).Store), false);
        return await SignAsync(request) is LedgerOutcome.Signed ? decision : null;
    }

    public Task<LedgerOutcome> SignDecidedAsync(Duty duty, TypedMessage message) => signer is null
        ? Task.FromResult<LedgerOutcome>(new LedgerOutcome.Refused(NoKey))
        : SignWithKeyAsync(duty, message);

    /// <summary>Signs a batch of locked checkpoints. Two such signatures are no fault, so none is recorded.</summary>
    public Task<LedgerOutcome> SignAsync(LockedBatch batch) =>
        SignDecidedAsync(Duty.LockedData(batch.Last.Header.Slot), batch.MessageOf(_domains.Context));

    /// <inheritdoc/>
    public bool HasRecorded(Statement statement)
    {
        Load();
        return Protection.Records.GetValueOrDefault(statement.Duty) == rollup.Domains.Digest(statement);
    }

    /// <inheritdoc/>
    public uint? FindListRound(ulong slot)
    {
        Load();
        return Protection.Records.Keys.Where(duty => duty.Slot == slot && duty.Attestation == AttestationKind.Listed)
            .Max(static duty => (uint?)duty.Chunk);
    }

    /// <summary>What was signed.</summary>
    public async Task<ValidatorHistory> ExportAsync(Address validator)
    {
        // In line with the writes, so that the export holds every signature that has left.
        Request request = new(default, default, static _ => { }, writes: false);
        _waiting.Enqueue(request);
        Start();
        await request.Done.Task;
        return Protection.Export(validator);
    }

    /// <summary>Adds what was signed elsewhere; nowhere less careful than before.</summary>
    public async Task<LedgerOutcome?> ImportAsync(ValidatorHistory history, DateTimeOffset now)
    {
        ulong firstUnsigned = rollup.Timetable.Consensus.FirstUnsignedSlotAt(now);
        if (Protection.RefuseImport(history, firstUnsigned) is { } refusal)
        {
            return new LedgerOutcome.Failed(refusal.Message);
        }

        Request request = new(default, default, rules => rules.Import(history, firstUnsigned), writes: true);
        _waiting.Enqueue(request);
        Start();
        LedgerOutcome outcome = await request.Done.Task;
        return outcome is LedgerOutcome.Failed ? outcome : null;
    }

    private Task<LedgerOutcome> SignAsync(Request request)
    {
        if (signer is null)
        {
            return Task.FromResult<LedgerOutcome>(new LedgerOutcome.Refused(NoKey));
        }

        _waiting.Enqueue(request);
        Start();
        return request.Done.Task;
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
        _isStale |= batch.Exists(static request => request.Rereads);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                if (!await host.MayActAsync())
                {
                    // What it signed would keep the one out who has gone on with the validator's work.
                    Fail(batch, StoodStill);
                    return;
                }

                if (_isStale)
                {
                    await store.ReadStateAsync();
                    _isStale = false;
                    _isLoaded = false;
                }

                if (host.SignFrom > _signFrom)
                {
                    (_signFrom, _isLoaded) = (host.SignFrom, false);
                }

                Load();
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

        // A remote signer takes its time for each signature, so no request waits for another.
        await Task.WhenAll(batch.Select(async request => request.Done.TrySetResult(await Answer(request))));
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
            if (!request.IsOvertaken && !refusal.MayRetry)
            {
                LogRefused(logger, refusal.Message);
            }

            return refusal;
        }

        if (request.Change is not null)
        {
            return new LedgerOutcome.Signed(default);
        }

        return request.IsTerm ? new LedgerOutcome.Recorded() : await SignWithKeyAsync(request.Duty, request.Message);
    }

    private async Task<LedgerOutcome> SignWithKeyAsync(Duty duty, TypedMessage message)
    {
        try
        {
            Signature signature = await signer!.SignAsync(duty, message);
            if (_domains.TryRecover(message.Digest, signature, out Address by) && by == signer.Address)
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

    /// <summary>Decides about each request against what is stored and those before it in the batch.</summary>
    /// <param name="batch">The requests.</param>
    /// <returns>Whether there is something to write.</returns>
    private bool Decide(List<Request> batch)
    {
        bool hasChanged = false;
        foreach (Request request in batch)
        {
            request.Refusal = null;
            if (request.Change is { } change)
            {
                VotingState before = Protection.Voting;
                change(Protection);
                hasChanged |= request.Writes || Protection.Voting != before;
                continue;
            }

            // An empty database may have been lost. The key's first decision tells from where it sits out.
            if ((Protection.Voting.IsEmpty && !isChainNew())
                || request.IsAllowed?.Invoke(Protection) == false)
            {
                request.Refusal = new LedgerOutcome.Refused($"{request.Duty}: the voting rules do not allow it now.")
                {
                    MayRetry = true,
                };
                continue;
            }

            switch (request.IsTerm
                ? Protection.TakeTerm(request.Duty.Slot)
                : Protection.Decide(request.Duty, request.Digest))
            {
                case ProtectionOutcome.Recorded:
                    hasChanged = true;
                    break;
                case ProtectionOutcome.Refused refused:
                    request.IsOvertaken = refused.IsOvertaken;
                    request.Refusal = new LedgerOutcome.Refused(refused.Message);
                    break;
                default:
                    break;
            }
        }

        if (hasChanged)
        {
            store.State = new LedgerState
            {
                Signed = _entries.Of(Protection.Records),
                Writes = (store.State?.Writes ?? 0) + 1,
                Terms = [.. Protection.Terms],
                TermsFrom = Protection.Watermarks.Flashblocks,
                Votes = StoredVotes.Of(Protection.Voting),
            };
            store.State.Set(Protection.Fenced);
        }

        return hasChanged;
    }

    private void Load()
    {
        if (_isLoaded)
        {
            return;
        }

        LedgerState state = store.State ?? new LedgerState();
        SigningWatermarks watermarks = state.ToWatermarks();
        Protection.Load(
            state.Terms is [_, ..] ? watermarks with { Flashblocks = state.TermsFrom } : watermarks,
            state.Signed.Select(static entry => entry.ToSigned()),
            _signFrom,
            state.Terms,
            state.Votes?.ToState());
        _isLoaded = true;
    }

    [LoggerMessage(9, LogLevel.Error, "The signer of {Validator} signs with the key of {Signer}: nothing that it signs is used")]
    private static partial void LogWrongKey(ILogger logger, Address validator, Address signer);

    [LoggerMessage(1, LogLevel.Warning, "Slashing protection could not be stored, attempt {Attempt}")]
    private static partial void LogWriteFailed(ILogger logger, Exception exception, int attempt);

    [LoggerMessage(2, LogLevel.Error, "Refused to sign: {Message}")]
    private static partial void LogRefused(ILogger logger, string message);

    [LoggerMessage(3, LogLevel.Error, "The key of {Validator} does not sign: {Fault}")]
    private static partial void LogSignerFailed(ILogger logger, Address validator, string fault);

    private sealed class Request(Duty duty, TypedMessage message, Action<SlashingProtection>? change, bool writes)
    {
        public Duty Duty { get; } = duty;

        public TypedMessage Message { get; } = message;

        public Hash256 Digest => Message.Digest;

        public Action<SlashingProtection>? Change { get; } = change;

        public bool Writes { get; } = writes;

        /// <summary>Whether it asks for the term of the duty's slot, and for no signature.</summary>
        public bool IsTerm { get; init; }

        /// <summary>Whether the record is read anew before it is decided about.</summary>
        public bool Rereads { get; init; }

        public Func<SlashingProtection, bool>? IsAllowed { get; init; }

        public LedgerOutcome.Refused? Refusal { get; set; }

        /// <summary>Whether the refusal is nothing that anybody has to know of.</summary>
        public bool IsOvertaken { get; set; }

        public TaskCompletionSource<LedgerOutcome> Done { get; } = new();
    }
}
