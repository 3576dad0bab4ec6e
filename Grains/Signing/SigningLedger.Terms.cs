using Cloud.Consensus.Signing;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;

namespace Cloud.Grains.Signing;

// Flashblocks. A slot's log is begun first, then the record gets the term, and only then is anything signed. A term
// without its log therefore shows that the log was lost, and with it what the key has signed.
internal sealed partial class SigningLedger
{
    private readonly Dictionary<ulong, Term> _terms = [];

    /// <inheritdoc/>
    public bool NeedsIntent => signer is null || host.NeedsIntent(signer);

    /// <inheritdoc/>
    public Task<LedgerOutcome?> TakeTermAsync(ulong slot)
    {
        if (signer is null)
        {
            return Task.FromResult<LedgerOutcome?>(new LedgerOutcome.Refused(NoKey));
        }

        Term term = TermOf(slot);
        if (term.Taking is null
            or { IsCompleted: true, Result: LedgerOutcome.Failed or LedgerOutcome.Refused { MayRetry: true } })
        {
            term.Taking = TakeAsync(slot, term);
        }

        return term.Taking;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<FlashblockPayload>?> FindFlashblocksAsync(ulong slot)
    {
        Term term = TermOf(slot);
        IReadOnlyList<FlashblockPayload>? logged;
        try
        {
            logged = await Persistently(term.Log.TakeOverAsync);
        }
        catch (Exception exception)
        {
            LogWriteFailed(logger, exception, Attempts);
            return null;
        }

        term.HasLog |= logged is not null;
        FlashblockPayload[] all = [.. (logged ?? []).Distinct().OrderBy(static one => (one.Chunk, one.Index))];

        // The chunk below the newest may not be sealed yet. Older ones are with their tallies.
        return Array.FindAll(all, one => one.Chunk + 1 >= all[^1].Chunk);
    }

    /// <summary>Nothing of a slot can be attested any more, so nobody needs its log.</summary>
    public Task EndTermAsync(ulong slot) =>
        _terms.Remove(slot, out Term? term) && term.Taking is not null ? term.Log.EndAsync() : Task.CompletedTask;

    /// <inheritdoc/>
    public async Task<LedgerOutcome> SignAsync(FlashblockPayload flashblock)
    {
        (Duty duty, TypedMessage message) = (flashblock.Statement.Duty, _domains.MessageOf(flashblock.Statement));
        if (await TakeTermAsync(flashblock.Slot) is { } without)
        {
            return without;
        }

        if (!await host.MayActAsync())
        {
            return new LedgerOutcome.Failed(StoodStill);
        }

        LedgerOutcome.Refused? refusal =
            Protection.RefuseInTerm(duty, message.Digest) is { } reason ? new(reason) : RefuseAfterLoss(duty);
        try
        {
            // The append may have read the log anew, and found it shorter.
            refusal ??= await AppendAsync(flashblock) ?? RefuseAfterLoss(duty);
        }
        catch (Exception exception)
        {
            return LogFailure(exception);
        }

        return refusal is null ? await SignWithKeyAsync(duty, message) : Logged(refusal);
    }

    private LedgerOutcome.Refused? RefuseAfterLoss(Duty duty) =>
        UnknownPast.SitOut(default, host.SignFrom, rollup.Timetable.Consensus.Timing.InclusionWindow).Flashblocks
            is var from && duty.Slot < from
            ? new(new SigningDecision.BelowWatermark(duty, from).Message)
            : null;

    private Term TermOf(ulong slot) => _terms.TryGetValue(slot, out Term? term)
        ? term
        : _terms[slot] = new Term(host.OpenLog(signer!.Address, slot));

    private Task<LedgerOutcome.Refused?> AppendAsync(FlashblockPayload flashblock) =>
        Persistently(() => TermOf(flashblock.Slot).Log.AppendAsync(flashblock));

    private async Task<LedgerOutcome?> TakeAsync(ulong slot, Term term)
    {
        if (!term.HasLog && await BeginLogAsync(slot, term.Log) is { } without)
        {
            return without;
        }

        term.HasLog = true;
        Request take = new(Duty.Flashblock(slot, 0, 0), default, null, writes: true) { IsTerm = true };
        return await SignAsync(take) is var outcome and not LedgerOutcome.Recorded ? outcome : null;
    }

    private async Task<LedgerOutcome?> BeginLogAsync(ulong slot, IFlashblockLog log)
    {
        // The record before the log: another activation may take the term between the two reads.
        bool isTaken = false;
        Request read = new(default, default, rules => isTaken = rules.Terms.Contains(slot), writes: false)
        {
            Rereads = true,
        };
        if (await SignAsync(read) is LedgerOutcome.Failed failed)
        {
            return failed;
        }

        try
        {
            return await Persistently<bool>(isTaken ? log.IsThereAsync : log.BeginAsync)
                ? null
                : Refusal($"The log of the key's flashblocks in slot {slot} has ended or is lost.");
        }
        catch (Exception exception)
        {
            return LogFailure(exception);
        }
    }

    /// <summary>Tries as often as a write of the record is tried.</summary>
    private async Task<T> Persistently<T>(Func<Task<T>> call)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await call();
            }
            catch (Exception exception) when (attempt < Attempts)
            {
                LogWriteFailed(logger, exception, attempt);
            }
        }
    }

    private LedgerOutcome.Refused Refusal(string message) => Logged(new LedgerOutcome.Refused(message));

    private LedgerOutcome.Refused Logged(LedgerOutcome.Refused refusal)
    {
        LogRefused(logger, refusal.Message);
        return refusal;
    }

    private LedgerOutcome.Failed LogFailure(Exception exception)
    {
        LogWriteFailed(logger, exception, Attempts);
        return new LedgerOutcome.Failed($"The signing ledger could not be written: {exception.Message}");
    }

    private sealed class Term(IFlashblockLog log)
    {
        public IFlashblockLog Log => log;

        public bool HasLog { get; set; }

        public Task<LedgerOutcome?>? Taking { get; set; }
    }
}
