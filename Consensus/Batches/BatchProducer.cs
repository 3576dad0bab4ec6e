using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Batches;

/// <summary>One member's batches, one after the other: bundled, stored, signed, certified, announced. In the turns of its grain.</summary>
/// <remarks>It keeps nothing of its own. Where it dies, the transactions are still in the pools, and the ledger keeps whoever goes on out of the same round.</remarks>
internal sealed partial class BatchProducer(
    SiloBatches batches,
    ISigningLedger ledger,
    Address self,
    RollupSettings rollup,
    PipelineOptions options,
    LocalReplica replica,
    ICommittees committees,
    IValidators validators,
    SiloTurns turns,
    Requests requests,
    DutyRunner duties,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopped)
{
    private readonly TaskScheduler _turns = TaskScheduler.Current;
    private readonly BatchRules _rules = batches.Validator.Rules;
    private BatchRound? _used;
    private int _isWanted;
    private bool _isRunning;
    private bool _hasEnded;

    internal void End()
    {
        _hasEnded = true;
        batches.Leave(self, this);
    }

    /// <summary>There may be something to bundle: at once where the round has no batch yet, else when the next one begins. From any thread.</summary>
    internal void Wake()
    {
        if (Interlocked.Exchange(ref _isWanted, 1) == 0)
        {
            duties.Post(_turns, DutyKind.Batch, null, RunAsync);
        }
    }

    private async Task RunAsync()
    {
        if (_isRunning)
        {
            return;
        }

        _isRunning = true;
        try
        {
            while (!_hasEnded && Interlocked.Exchange(ref _isWanted, 0) == 1)
            {
                while (!_hasEnded && await BundleAsync(await NextRoundAsync()) is var (batch, committee))
                {
                    _used = batch.Header.Round;
                    await CertifyAsync(batch, committee);
                }
            }
        }
        catch
        {
            // The next one who wakes it starts it again.
            Volatile.Write(ref _isWanted, 0);
            throw;
        }
        finally
        {
            _isRunning = false;
        }
    }

    private async Task<BatchRound> NextRoundAsync()
    {
        while (true)
        {
            DateTimeOffset now = time.GetUtcNow();
            BatchRound round = _rules.RoundAt(now, rollup.Timetable.Consensus);
            if (round != _used)
            {
                return round;
            }

            // Timers count whole milliseconds, and cut off the rest.
            TimeSpan left = _rules.StartOf(round, rollup.Timetable.Consensus) + _rules.Interval - now;
            await Task.Delay(left + TimeSpan.FromMilliseconds(1), time, stopped);
        }
    }

    private async Task<(Batch Batch, Committee Committee)?> BundleAsync(BatchRound round)
    {
        if (await committees.OfNearSlot(rollup, time, round.Slot) is not { } committee
            || committee.IndexOf(self) is not (>= 0 and int position))
        {
            return null;
        }

        IReadOnlyList<(Transaction Transaction, Hash256? Anchor)> taken = replica.Node.Pool.Unranked(
            sender => AccountPartition.WaitOf(committee, position, in sender), Batch.MaxTransactions, _rules.MaxBytes);
        if (taken.Count == 0)
        {
            return null;
        }

        Batch batch = new(
            rollup.Context,
            round,
            self,
            _rules.ExpiryOf(round, rollup.Timetable.Consensus),
            [.. taken.Select(static one => one.Transaction.Raw)],
            taken.Any(static one => one.Anchor is not null) ? [.. taken.Select(static one => one.Anchor ?? default)] : []);
        return (batch, committee);
    }

    private async Task CertifyAsync(Batch batch, Committee committee)
    {
        Statement statement = batch.Header.Statement;
        if (await replica.Node.StoreBatchAsync(batch) is { } refusal)
        {
            LogRefused(logger, self, self, refusal.Fault, refusal.Detail);
        }
        else if (await ledger.SignAsync(statement.Duty, rollup.Domains.MessageOf(statement))
            is not LedgerOutcome.Signed signed)
        {
            // Each attempt stores the same transactions once more.
            await Task.Delay(options.ResendAfter, time, stopped);
        }
        else if (await CollectAsync(new BatchProposal(batch.Context, batch.Header, signed.Signature), committee) is { } certificate)
        {
            await turns.InTurn(() => batches.Certified.AnnounceAsync(certificate, batch));
        }
    }

    /// <summary>Asks all members, each again while that can help.</summary>
    /// <returns>Null where too many refuse for good, or the batch expires.</returns>
    private Task<BatchCertificate?> CollectAsync(BatchProposal proposal, Committee committee)
    {
        BatchTally tally = new(proposal.Header, committee, rollup.Domains, batches.Validator.Bls);
        TaskCompletionSource<BatchCertificate?> done = new();
        int open = committee.Size;
        ulong slot = proposal.Header.Round.Slot;

        // The whole millisecond of the expiry is still in time.
        DateTimeOffset expired = DateTimeOffset.FromUnixTimeMilliseconds((long)proposal.Header.Expiry + 1);
        RetryPolicy policy = new(expired.AddTicks(-1));
        foreach (Address member in committee.Members)
        {
            duties.Start(DutyKind.Batch, slot, () => AskAsync(member));
        }

        return done.Task;

        async Task AskAsync(Address member)
        {
            await duties.RetryAsync(DutyKind.Batch, slot, policy, _ => TryAsync(member), stopped);
            if (--open + tally.Signers < committee.Quorum || tally.Certificate is not null)
            {
                done.TrySetResult(tally.Certificate);
            }
        }

        async Task<bool> TryAsync(Address member)
        {
            if (done.Task.IsCompleted || _hasEnded)
            {
                return true;
            }

            BatchAnswer? reply = await requests.Ask(validators.Find(member).RequestBatchSignature(proposal));
            if (reply is { Refusal: null })
            {
                tally.Add(member, reply.Signature, reply.Share);
                return true;
            }

            if (reply?.Refusal is { MayRetry: false } refusal)
            {
                LogRefused(logger, member, self, refusal.Fault, refusal.Detail);
                return true;
            }

            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Information, "{Member} refuses a batch of {Producer}: {Fault}, {Detail}")]
    private static partial void LogRefused(ILogger logger, Address member, Address producer, BatchFault fault, string detail);
}
