using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;

namespace Cloud.Batches;

/// <summary>
/// One member's batches, one after the other: bundled, stored, signed, certified, announced. In the turns of its grain.
/// </summary>
/// <remarks>
/// It stores nothing of its own. Where it dies, the transactions are still in the pools, and the ledger keeps whoever
/// goes on out of the same round.
/// </remarks>
internal sealed class BatchProducer(
    SiloBatches batches,
    BatchCertifier certifier,
    Address self,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IBuildingReplica> replica,
    ICommittees committees,
    DutyScope scope)
{
    // One batch in so many takes the oldest transactions. Gas that is not used pays no tip, so by tip alone a user
    // could fill every batch almost for free.
    private const int ByAgeEvery = 4;

    // How long a transaction is left to another member's batch that no list names.
    private static readonly TimeSpan Patience = 2 * AccountPartition.HandOver;

    private readonly TaskScheduler _turns = TaskScheduler.Current;
    private readonly BatchRules _rules = batches.Validator.Rules;

    // For each waiting transaction, the batch to which this member has left it, and since when.
    private Dictionary<Hash256, Left> _leftTo = [];
    private BatchRound? _used;
    private long _certified;
    private int _isWanted;
    private bool _isRunning;
    private bool _hasEnded;

    internal void End()
    {
        _hasEnded = true;
        batches.Leave(self, this);
    }

    /// <summary>
    /// There may be something to bundle: at once where the round has no batch yet, else when the next one begins. From
    /// any thread.
    /// </summary>
    internal void Wake()
    {
        if (Interlocked.Exchange(ref _isWanted, 1) == 0)
        {
            scope.Runner.Post(_turns, DutyKind.Batch, null, RunAsync);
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
                    Certification outcome = await certifier.CertifyAsync(batch, committee, () => _hasEnded);
                    _certified += outcome == Certification.Certified ? 1 : 0;
                    if (outcome is Certification.NotSigned or Certification.Forbidden)
                    {
                        // Each attempt stores the same transactions once more.
                        await scope.DelayAsync(options.ResendAfter);
                    }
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
            DateTimeOffset now = scope.Now;
            BatchRound round = _rules.RoundAt(now, rollup.Timetable.Consensus);
            if (round != _used)
            {
                return round;
            }

            // Timers count whole milliseconds, and cut off the rest.
            TimeSpan left = _rules.StartOf(round, rollup.Timetable.Consensus) + _rules.Interval - now;
            await scope.DelayAsync(left + TimeSpan.FromMilliseconds(1));
        }
    }

    private async Task<(Batch Batch, Committee Committee)?> BundleAsync(BatchRound round)
    {
        if (await committees.OfNearSlot(rollup, scope.Time, round.Slot) is not { } committee
            || committee.IndexOf(self) is not (>= 0 and int position))
        {
            return null;
        }

        // A batch that no chunk can hold would keep this producer's later ones out until it expires.
        BlockRules rules = replica.Node.Rules.In(round.Slot);
        ChunkLimits most = rules.LimitsAfter(default);
        Dictionary<Hash256, Left> before = _leftTo;
        _leftTo = [];

        // A copy adds to a backlog, so only the account's producer makes one while its earlier batches wait.
        DateTimeOffset? behindSince = replica.Node.Batches!.FindWaiting()
            .Where(one => one.Header.Producer == self && !IsListed(one.Header))
            .Min(one => (DateTimeOffset?)_rules.StartOf(one.Header.Round, rollup.Timetable.Consensus));
        HashSet<Hash256> bundled = replica.Node.Batches.FindOverlapping(self);
        IReadOnlyList<(Transaction Transaction, Hash256? Anchor)> taken = replica.Node.Pool.Unranked(
            sender => AccountPartition.WaitOf(committee, position, in sender),
            Batch.MaxTransactions,
            (int)Math.Min(_rules.MaxBytes, most.Data),
            Math.Min(replica.Node.Options.MaxTransactionGas, most.Gas),
            (sender, hash) =>
                LeavesToItsBatch(
                    hash, before, AccountPartition.ProducerOf(committee, in sender) == self ? null : behindSince)
                || bundled.Contains(hash),
            isByAge: (_certified + 1) % ByAgeEvery == 0,
            RepeatGasAfter(replica.Node.View.Latest));
        if (taken.Count == 0)
        {
            return null;
        }

        // A batch is listed whole, so it must fit into a chunk beside others. One transaction is always allowed.
        ChunkLimits share = rules.ShareAfter(default, 2 * rollup.Timetable.ChunksPerSlot);
        ChunkLimits size = default;
        foreach ((Transaction transaction, _) in taken)
        {
            ChunkLimits more =
                new(size.Gas + transaction.GasLimit, size.Transactions + 1, size.Data + transaction.Raw.Length);
            if (size.Transactions > 0 && ChunkLimits.Min(in more, in share) != more)
            {
                break;
            }

            size = more;
        }

        taken = [.. taken.Take(size.Transactions)];
        Batch batch = new(
            rollup.Context,
            round,
            self,
            _rules.ExpiryOf(round, rollup.Timetable.Consensus),
            [.. taken.Select(static one => one.Transaction.Raw)],
            taken.Any(
                static one => one.Anchor is not null) ? [.. taken.Select(static one => one.Anchor ?? default)] : [],
            size.Gas);
        return (batch, committee);
    }

    /// <summary>While blocks are full of slow gas, a batch repeats only as many calls as can fill one more.</summary>
    /// <remarks>The others would fall out again and again, and use up what this member may waste.</remarks>
    private static ulong RepeatGasAfter(ExecutedBlock newest)
    {
        ulong limit = newest.Used.SlowGasLimit(newest.Header.GasLimit);
        return newest.Used.SlowGasLoad < limit ? ulong.MaxValue : limit / SlowGasWeights.Slowest;
    }

    /// <summary>Another member's batch gets one short chance with a transaction.</summary>
    /// <remarks>Else a producer could keep it for ever, in one batch after another that no chunk holds.</remarks>
    private bool LeavesToItsBatch(Hash256 transaction, Dictionary<Hash256, Left> before, DateTimeOffset? behindSince)
    {
        BatchHeader? batch = replica.Node.Batches!.PlaceOf(transaction)?.Certificate.Header;
        if (!before.TryGetValue(transaction, out Left first))
        {
            if (batch is null)
            {
                return false;
            }

            first = new Left(batch.Hash, scope.Now);
        }

        _leftTo[transaction] = first;
        bool isPatient = scope.Now - first.Since < Patience || behindSince <= first.Since;
        return batch is not null
            && (batch.Producer == self || (batch.Hash == first.Batch && (isPatient || IsListed(batch))));
    }

    private bool IsListed(BatchHeader batch) => replica.Node.Lists!.Newest?.Header.Listing!.HasPassed(batch) == true;

    private readonly record struct Left(Hash256 Batch, DateTimeOffset Since);
}
