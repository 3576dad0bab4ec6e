using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using System.Numerics;
using Cloud.Deployment.Fees;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.Operators;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Faults;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Faults;
using Cloud.Protocol.Proposing;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;
using Cloud.Silo.Operating;
using Cloud.Silo.Runtime;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Health;

/// <summary>Polls the chain, the validators' duties and the keys' balances, for alarms and metrics.</summary>
internal sealed class NodeWatch(
    WatchedNode node,
    RollupClock clock,
    KeyBalances balances,
    Func<ulong?> publisherRunway,
    RollupL1 l1,
    IL1Client client,
    RollupGrains grains,
    SyncWatch sync,
    StakeLog stakes,
    IMeterFactory meters,
    TimeProvider time,
    ILogger<NodeWatch> logger,
    IHostedValidators? hosted = null) : IDutyService
{
    private static readonly TimeSpan BalanceInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ClockInterval = TimeSpan.FromSeconds(1);

    private readonly ChainRules _rules = new(clock, node.Alarms);
    private readonly MissedDuties _duties = new(node.Alarms);
    private readonly StakeAlarms _stakes = new(node.Alarms, logger);
    private readonly StakeFalls _falls = new(l1.Watcher, clock, node.Alarms);
    private readonly L1PriceWatch _prices =
        new(client, node.Replica.Fees, node.Alarms, node.Replica.Genesis.Timing.L1Slot);

    private readonly BacklogAlarms? _backlog =
        node.Replica.RunAhead is { } guard ? new(guard.Bounds.MaxSlots, node.Alarms) : null;

    // The first slot after the last one in which the chain waited for L1.
    private ulong _runsFrom;
    private DateTimeOffset _balancesDue = DateTimeOffset.MinValue;
    private ulong? _dutiesReadIn;

    private ReplicaNode Replica => node.Replica;

    private ulong? Slot => Replica.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow());

    private TimeSpan ProofAge => l1.View is { } view ? _rules.ProofAgeOf(view.State, time.GetUtcNow()) : default;

    /// <inheritdoc/>
    /// <remarks>Separate loops: when L1 or a silo does not answer, the stall must still be noticed.</remarks>
    public IEnumerable<DutyLoop> Loops()
    {
        AddInstruments(meters.Create("PreconfCloud.Node"));
        TimeSpan block = Replica.Genesis.Timing.L1Slot;
        return
        [
            DutyLoop.Every("watch-chain", block, time, CheckChain),
            DutyLoop.Every("compare-clock", ClockInterval, time, CompareClock),
            DutyLoop.Every("watch-sync", block, time, sync.PollAsync),
            DutyLoop.Every("watch-stakes", block, time, CheckStakesAsync),
            DutyLoop.Every("watch-prices", block, time, ReadPricesAsync),
            DutyLoop.Every("watch-duties", block, time, ReadDutiesAsync),
            DutyLoop.Every("watch-balances", block, time, ReadBalancesAsync),
        ];
    }

    private void CompareClock()
    {
        // A local L1 has a clock of its own, which no operator sets. Block 0 may have a time in the future.
        if (time is SteadyClock)
        {
            ulong? newest = Replica.View.Latest is { Number: > 0 } block ? block.Header.Timestamp : null;
            ClockRules.Observe(
                node.Alarms, time.GetUtcNow(), newest, Replica.Genesis.Timing.Slot, l1.View?.Head.Timestamp);
        }
    }

    private void CheckChain()
    {
        Secp256k1Batch.EnsureTested();
        node.Alarms.Update(NodeAlarms.FastCryptoOff, FastPaths.Fault);
        node.Alarms.Update(
            AlarmKind.L1HeaderUnknown,
            l1.View?.Head is { Fork: L1Fork.Unknown } head
                ? $"L1's headers have unknown fields: {head.UnknownFields}."
                : null);
        foreach ((string endpoint, string? fault) in client.Report(time.GetUtcNow()))
        {
            node.Alarms.Update(AlarmKind.L1EndpointFailing, fault, endpoint);
        }

        // The slot of a clock that is behind is over, so its lack of blocks or of a committee would blame others.
        if (Slot is { } slot && !node.Alarms.Active.Any(static alarm => alarm.Kind == ClockRules.BehindChain))
        {
            ReplicaView view = Replica.View;
            bool? hasCommittee = l1.View?.State.Committees.ContainsKey(clock.EpochOf(slot));
            bool isBlockDue = sync.IsBlockDue(slot) ?? IsBlockDue(view);
            _rules.Observe(new ChainObservation(
                slot, view.Tips.Attested.Number, isBlockDue, hasCommittee, ProofAge, view.MissingLocked?.Slot)
            {
                FindWait = node.FindWait,
            });
            RunAheadStop? stop = Replica.RunAhead?.FindStop();
            _backlog?.Observe(slot, Replica.RunAhead!.Slots, stop);
            if (stop is not null)
            {
                Volatile.Write(ref _runsFrom, slot + 1);
            }
        }
    }

    private async Task CheckStakesAsync(CancellationToken cancellationToken)
    {
        if (l1.View is { } view)
        {
            stakes.Refresh(view);
            _stakes.Observe(stakes.Recent, node.Validators);
            await _falls.ObserveAsync(view.Head, node.Validators, cancellationToken).ConfigureAwait(false);
        }
    }

    private bool IsBlockDue(ReplicaView view) =>
        Replica.Options.LongestRest == TimeSpan.Zero
        || Replica.WaitingDeposits > 0
        || view.Pending is not null
        || view.Latest.Number > view.Tips.Attested.Number
        || (Replica.Pool.HasPlainNext && ReplicaBacklog.HasExecutable(Replica));

    private Task ReadPricesAsync(CancellationToken cancellationToken) =>
        Replica.Genesis.Fees.HasTarget && l1.View is { } view
            ? _prices.ObserveAsync(view.Head, cancellationToken)
            : Task.CompletedTask;

    private async Task ReadDutiesAsync(CancellationToken cancellationToken)
    {
        if (Slot is not { } slot || slot == _dutiesReadIn)
        {
            return;
        }

        _dutiesReadIn = slot;
        ulong from = Math.Max(_duties.NextSlot, slot - Math.Min(slot, clock.EpochSlots + clock.InclusionWindow));
        ImmutableArray<SlotReport> reports;
        try
        {
            reports = await grains.Slasher().Reports(from, slot).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ArgumentException)
        {
            // A gateway has started before the first silo, which alone has this grain.
            return;
        }

        // A proposer that waits for L1 misses no duty.
        ulong runsFrom = Volatile.Read(ref _runsFrom);
        foreach (SlotReport report in reports.Where(
            report => report.Result != SlotResult.ChunksMissed || report.Slot >= runsFrom))
        {
            _duties.Add(report, node.Validators);
        }
    }

    private async Task ReadBalancesAsync(CancellationToken cancellationToken)
    {
        if (l1.View is WatcherView view && (time.GetUtcNow() >= _balancesDue || balances.IsAnyLow))
        {
            _balancesDue = time.GetUtcNow() + BalanceInterval;

            // A payer that has only deployed the rollup may well be empty. One that hosts validators pays their exits.
            Address? payer = hosted is HostedValidators { Payments.IsEmpty: false } host ? host.Payer : null;
            await balances.RefreshAsync(view.Head.BaseFeePerGas, payer, cancellationToken).ConfigureAwait(false);
        }
    }

    private void AddInstruments(Meter meter)
    {
        Seconds("preconf.slot.duration", "Length of a slot", () => Replica.Genesis.Timing.Slot);
        Seconds("preconf.idle.limit", "Longest time that the chain may idle", () => Replica.Options.LongestRest);
        Seconds(
            "preconf.post.delay", "Longest wait to save money", () => TimeSpan.FromSeconds(node.Wait.MaxDelay));
        Seconds("preconf.proof.age", "Time since the end of the oldest unproven epoch", () => ProofAge);
        Seconds("preconf.proof.window", "Proof age at which checkpoints are dropped", () => _rules.ProofWindow);
        meter.CreateObservableGauge("preconf.key.balance", () => balances.Balances, "{ether}", "L1 balance by role");
        meter.CreateObservableGauge(
            "preconf.key.reserve", () => balances.Reserves, "{ether}", "Least L1 balance at present fees, by role");
        meter.CreateObservableGauge(
            "preconf.validators.failing", () => _duties.Failing, "{validator}", "Validators that miss every duty");
        meter.CreateObservableGauge(
            "preconf.publisher.runway", Runway, "{checkpoint}", "Checkpoints that the publisher can still pay for");
        meter.CreateObservableGauge(
            "preconf.heap",
            static () => CollectedHeap.UsedIn(GC.GetGCMemoryInfo()),
            "By",
            "Managed heap of the process after the last collection");

        meter.CreateObservableGauge(
            "preconf.fee.base", () => (double)(BigInteger)Replica.Pool.Head.BaseFeePerGas, "{wei}", "Next base fee");
        meter.CreateObservableGauge("preconf.fee.floor", Floor, "{wei}", "Floor of the base fee, by L1's prices");

        if (Replica.RunAhead is { } ahead)
        {
            meter.CreateObservableGauge(
                "preconf.backlog.slots", () => (double)ahead.Slots, "{slot}", "How far the chain is ahead of L1");
            meter.CreateObservableGauge(
                "preconf.backlog.bound", () => (double)ahead.Bounds.MaxSlots, "{slot}", "Where the chain stops");
            meter.CreateObservableCounter(
                "preconf.backlog.rejected", () => ahead.Rejected, "{transaction}", "Rejected while it had stopped");
        }

        // The label tells the replicas of one rollup from those of another.
        KeyValuePair<string, object?> rollup = new("rollup", Replica.Genesis.Rollup.ToString());
        meter.CreateObservableGauge(
            "preconf.replica.height",
            () => new Measurement<double>(Replica.View.Latest.Number, rollup),
            "{block}",
            "Newest block executed here");

        void Seconds(string name, string description, Func<TimeSpan> read) =>
            meter.CreateObservableGauge(name, () => read().TotalSeconds, "s", description);

        IEnumerable<Measurement<double>> Floor() => Replica.FeeFloor is { } floor ? [new(floor)] : [];

        IEnumerable<Measurement<double>> Runway() => publisherRunway() is { } runway ? [new(runway)] : [];
    }
}
