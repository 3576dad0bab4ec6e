using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Production;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;
using Cloud.Simulation.Faults;
using Cloud.Simulation.Scheduling;

namespace Cloud.Simulation.Pipeline;

/// <summary>What operators, outsiders and L1 do to a rollup over slots, as the seed says.</summary>
internal sealed class Mishaps(SimulatedPipeline pipeline)
{
    /// <summary>Slots until a chain without a lock is given up: it builds, its windows settle, and it waits.</summary>
    internal const int RestartSlots = ParentFinder.MaxUnlockedSlots + (int)(RestoreSlots + VotingRules.Patience);

    // Eight of these deposits fill a slot.
    private const ulong DepositGas = 1_000_000;
    private const int MostDeposits = 20;

    // A restored key sits out, and then waits until L1 has settled the windows of those slots.
    private const ulong RestoreSlots = 6;

    // The slots with faults in a run of the default length.
    private const int RunSlots = 50;

    private readonly Random _random = new(unchecked((int)SeededRandom.SeedOf(pipeline.Seed, "mishaps")));
    private (int Keys, int All, int Machines) _restores;
    private (int Exits, int Joins, int Spikes, int Outages, int Displaced) _count;
    private (LockCertificate Lock, CheckpointPublication Data)? _called;
    private int _stoppedSlots;
    private int _longBacklogSlots;
    private ulong _slot;
    private ulong _spikeEnds;
    private ulong _outageEnds;
    private ulong _displacedUntil;

    /// <summary>The slot until which the chain may wait because of a restore or a displaced deposit.</summary>
    internal ulong FeltUntil =>
        Math.Max(_displacedUntil, pipeline.Restores.UnknownBefore is > 0 and var slot ? slot - 2 + RestoreSlots : 0);

    internal WrongCheckpoints Wrong { get; } = new(pipeline);

    private MishapRates Rates => pipeline.Setup.Mishaps;

    private IEnumerable<RollupChange> Changes => pipeline.L1.Blocks.SelectMany(static block => block.Changes);

    /// <summary>What has happened in the run.</summary>
    internal (string Name, long Count)[] Count() =>
    [
        ("checkpoints on L1", (long)(pipeline.Chain.Tip?.Number ?? 0)),
        ("restores of one key", _restores.Keys),
        ("of all keys", _restores.All),
        ("of all keys and disks", _restores.Machines),
        ("exits", _count.Exits),
        ("joins", _count.Joins),
        ("slots of a smaller committee", SmallSlots()),
        ("cuts of links", pipeline.Setup.Peers is null ? 0 : pipeline.Links.Cuts),
        ("fee spikes", _count.Spikes),
        ("L1 outages", _count.Outages),
        ("slots with a backlog above 2", _longBacklogSlots),
        ("slots at the bound", _stoppedSlots),
        ("deposits", (long)pipeline.Chain.Inbox.Count),
        ("displacing reorganisations", _count.Displaced),
        ("prunes", Changes.Count(static change => change is RollupChange.ChainPruned)),
        ("rebuilds", pipeline.Restores.Rebuilds),
        ("forged slots that censor", pipeline.Invariants.Censoring),
        ("false seals", pipeline.Invariants.Misdescribed.Count),
        ("calls", pipeline.Chain.Calls),
        ("of them ended by a lock", pipeline.Chain.PassedCalls),
        ("mends", pipeline.Chain.Mends),
        ("drops", pipeline.Chain.Drops),
        ("roll-backs", pipeline.Chain.RolledBack.Count()),
        ("replaced tips", Changes.Count(static change => change is RollupChange.CheckpointInvalidated)
            - pipeline.Chain.Drops - pipeline.Chain.RolledBack.Count()),
        ("signatures", pipeline.Invariants.Signatures),
        ("judged pairs", pipeline.Invariants.Judge.Pairs),
        ("signatures of unknown checkpoints", pipeline.Invariants.Judge.Unknown),
    ];

    internal async Task RunAsync(Func<bool> hasEnded)
    {
        for (; !hasEnded(); _slot++)
        {
            await pipeline.UntilSlot(_slot, pipeline.Setup.Slot * _random.NextDouble());
            ChangeSet();
            DisturbL1();
            Call();
            Deposit();
            Displace();
            StopProvers();
            Wrong.Step(_slot);
            if (Occurs(FaultKind.Restore, Rates.Restore))
            {
                await RestoreAsync();
            }
            else if (Wrong.LosesBody())
            {
                await MoveAsync();
            }

            pipeline.Restores.Backup();
        }

        // The nodes may have lost a called checkpoint. Where no lock ends a call, they would wait until it expires.
        while (_called is var (held, data) && !pipeline.Contract.HasRemedies)
        {
            if (pipeline.Chain.Called == held.Checkpoint)
            {
                pipeline.L1.PublishLocked([held], _ => data);
            }

            await pipeline.L1.Changed;
        }
    }

    internal bool Occurs(FaultKind kind, double rate) => pipeline.Context.Occurs(kind, rate, "the rollup");

    private T OneOf<T>(ImmutableArray<T> all) => all[_random.Next(all.Length)];

    /// <summary>Whether a traitor can deny the lock of a slot that is not on L1.</summary>
    /// <remarks>It can in a committee of three, and in one of four of which another key sits out.</remarks>
    internal bool LacksHonestQuorum(ulong through) => Enumerable.Range(0, (int)through + 1)
        .Select(static slot => (ulong)slot)
        .Any(slot => !(pipeline.Chain.DerivableSlot >= slot) && pipeline.CommitteeOf(slot) is var committee
            && committee.Members.Except(pipeline.Invariants.Misbehaving)
                .Count(member => !pipeline.Restores.SitsOut(member, slot)) < committee.Quorum);

    /// <summary>Whether more than f members of a slot's committee are traitors, or were restored alone.</summary>
    internal bool ExceedsFaults(ulong slot) => pipeline.CommitteeOf(slot) is var committee && committee.Members.Count(
        member => pipeline.Invariants.Misbehaving.Contains(member) || pipeline.Restores.SitsOut(member, slot))
        > (committee.Size - 1) / 3;

    private int SmallSlots() => Enumerable.Range(0, (int)_slot)
        .Count(slot => pipeline.CommitteeOf((ulong)slot).Size < pipeline.Setup.Validators);

    private void ChangeSet()
    {
        ImmutableArray<Address> set = pipeline.Registry.Set;
        ImmutableArray<Address> outside = pipeline.Keys.Validators.RemoveRange(set);
        if (pipeline.Registry.HasSpare && Occurs(FaultKind.Exit, Rates.Exit))
        {
            _count.Exits++;
            pipeline.Registry.Change(_slot, set.Remove(OneOf(set)));
        }
        else if (!outside.IsEmpty && Occurs(FaultKind.Join, Rates.Join))
        {
            _count.Joins++;
            pipeline.Registry.Change(_slot, set.Add(OneOf(outside)));
        }
    }

    private void DisturbL1()
    {
        if (_slot >= _spikeEnds && (pipeline.Chain.IsCongested = Occurs(FaultKind.FeeSpike, Rates.FeeSpike)))
        {
            _count.Spikes++;
            _spikeEnds = _slot + (ulong)_random.Next(1, Rates.LongestSlots + 1);
        }

        if (_slot < _outageEnds)
        {
            return;
        }

        (pipeline.Chain.IsHalted, pipeline.L1.IsUnreachable) = (false, false);
        if (Occurs(FaultKind.L1Outage, Rates.L1Outage))
        {
            _count.Outages++;
            _outageEnds = _slot + (ulong)_random.Next(1, Rates.LongestSlots + 1);
            pipeline.Chain.IsHalted = _random.Next(2) == 0;
            pipeline.L1.IsUnreachable = !pipeline.Chain.IsHalted;
        }
    }

    private void StopProvers()
    {
        int epoch = pipeline.Setup.EpochSlots;
        if (pipeline.Late.IsPossible && (int)pipeline.Late.ProofWindow * epoch is < RunSlots and int slots
            && pipeline.Now >= pipeline.Chain.ProversReturn && Occurs(FaultKind.ProversAway, Rates.ProversAway))
        {
            int away = slots + _random.Next(2 * epoch);
            pipeline.Chain.ProversReturn = pipeline.Now + (pipeline.Setup.Slot * away);
        }
    }

    private void Displace()
    {
        if (pipeline.Chain.DepositDepth is > 0 and int depth && !pipeline.Chain.IsHalted
            && Occurs(FaultKind.DisplaceDeposit, Rates.DisplaceDeposit))
        {
            // No other deposit has this value.
            UInt256 value = (ulong)++_count.Displaced + 1;
            Address to = pipeline.Depositor;
            pipeline.L1.Displace(depth, new InboxMessage(0, to, to, value, DepositGas, default));
            _displacedUntil = _slot + RestoreSlots;
        }
    }

    /// <summary>These deposits are alike, so only <see cref="Displace"/> changes the inbox at an index.</summary>
    private void Deposit()
    {
        if (pipeline.Replica(0).RunAhead is not { } ahead)
        {
            return;
        }

        _longBacklogSlots += ahead.Slots > 2 ? 1 : 0;
        _stoppedSlots += ahead.Slots >= ahead.Bounds.MaxSlots ? 1 : 0;
        int count = _random.NextDouble() < Rates.Deposits ? OneOf<int>([1, 1, 2, MostDeposits]) : 0;
        for (int i = 0; i < count; i++)
        {
            pipeline.Chain.Deposit(pipeline.Depositor, 1, DepositGas);
        }
    }

    /// <summary>The outsider has lock and data from a gateway, and does not publish them.</summary>
    private void Call()
    {
        if (pipeline.Settings.LocksNameBlobs && pipeline.Chain.Called is null
            && pipeline.Replica(0).View.Locks is [LockCertificate held, ..]
            && pipeline.Now >= pipeline.Timetable.InclusionEnd(held.Checkpoint.Slot)
            && pipeline.FindPublication(held.Checkpoint) is { } data
            && Occurs(FaultKind.Call, Rates.Call))
        {
            _called = (held, data);
            pipeline.Chain.Call(held.Checkpoint);
        }
    }

    private async Task RestoreAsync()
    {
        int backup = _random.Next(pipeline.Restores.Backups);
        switch (_random.Next(3))
        {
            case 0:
                _restores.Keys++;
                pipeline.Restores.RestoreKey(OneOf(pipeline.Keys.Validators), backup);
                break;
            case 1:
                _restores.All++;
                await pipeline.Restores.RestoreAllAsync(backup);
                break;
            default:
                await MoveAsync();
                break;
        }
    }

    private Task MoveAsync()
    {
        _restores.Machines++;
        return pipeline.Restores.MoveAsync();
    }
}
