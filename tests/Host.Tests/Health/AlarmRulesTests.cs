using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Grains.Interfaces.Faults;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Faults;
using Cloud.Protocol.Tallies;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;
using Cloud.Silo.Health;

namespace Cloud.Host.Tests.Health;

public sealed class AlarmRulesTests
{
    private static readonly Address First = Address.Parse(new string('1', 40));
    private static readonly Address Second = Address.Parse(new string('2', 40));

    private readonly AlarmRegistry _alarms = new(TimeProvider.System);
    private readonly ChainRules _rules;

    public AlarmRulesTests() => _rules = new ChainRules(new RollupClock(1000, 12, 4, 2, 2, 30), _alarms);

    private string[] Active => [.. _alarms.Active.Select(alarm => alarm.Kind.Name)];

    [Fact]
    public void Three_slots_without_an_attested_block_make_the_node_unready_until_the_next_one()
    {
        Observe(10, 13);
        Assert.Empty(Active);
        Observe(14, 14);
        Assert.Equal(["chain-stalled"], Active);
        Assert.Equal(AlarmSeverity.NotReady, _alarms.Active[0].Kind.Severity);
        _rules.Observe(new ChainObservation(14, 1, true, true, default));
        Assert.Empty(Active);
    }

    [Fact]
    public void A_locked_block_that_is_missing_for_a_whole_slot_raises_an_alarm_until_it_is_back()
    {
        ChainObservation missing = new(10, 0, false, true, default, MissingLocked: 9);
        _rules.Observe(missing);
        _rules.Observe(missing with { Slot = 11 });
        Assert.Empty(Active);
        _rules.Observe(missing with { Slot = 12 });
        Assert.Equal(["locked-block-missing"], Active);
        Assert.Contains("slot 9", _alarms.Active[0].Cause, StringComparison.Ordinal);
        _rules.Observe(missing with { Slot = 12, MissingLocked = null });
        Assert.Empty(Active);
    }

    [Fact]
    public void An_idle_chain_a_clock_that_stands_still_and_one_that_jumps_raise_nothing()
    {
        Observe(0, 100, isBlockDue: false);
        for (int poll = 0; poll < 100; poll++)
        {
            Observe(100, 100, hasCommittee: false);
        }

        Observe(1_000_000, 1_000_000, hasCommittee: false);
        Assert.Empty(Active);
    }

    [Fact]
    public void A_whole_slot_without_a_committee_makes_the_node_unready_but_not_while_L1_is_unread()
    {
        Observe(0, 7, isBlockDue: false, hasCommittee: null);
        Observe(8, 9, isBlockDue: false, hasCommittee: false);
        Assert.Empty(Active);
        Observe(10, 10, isBlockDue: false, hasCommittee: false);
        Alarm alarm = Assert.Single(_alarms.Active);
        Assert.Equal(("no-committee", AlarmSeverity.NotReady), (alarm.Kind.Name, alarm.Kind.Severity));
        Assert.Contains("epoch 2", alarm.Cause, StringComparison.Ordinal);
        Observe(10, 10, isBlockDue: false);
        Assert.Empty(Active);
    }

    [Theory]
    [InlineData(1UL, 0)]
    [InlineData(4UL, 144)]
    public void A_proof_has_four_epochs_if_its_first_epoch_has_a_batch(ulong batchFrom, int age)
    {
        Hash256 blobs = Keccak256.Hash("blobs"u8);
        CheckpointRecord[] records =
        [
            CheckpointRecord.Genesis(default), new(default, blobs, 0, 0),
            new(default, CheckpointRecord.MarkOf(blobs), batchFrom, 0), new(default, blobs, batchFrom + 1, 0),
        ];
        PostedCheckpoint[] posted =
            [.. records.Select((one, i) => new PostedCheckpoint((ulong)i, one, new(), 0, blobs))];
        RollupState state = RollupState.Restore(Inbox.Empty, posted, [], [], []);

        Assert.Equal(age, _rules.ProofAgeOf(state, DateTimeOffset.FromUnixTimeSeconds(1000 + (4 * 48))).TotalSeconds);
    }

    [Fact]
    public void A_proof_is_overdue_two_epochs_after_its_epoch_has_ended()
    {
        Assert.Equal(TimeSpan.Zero, _rules.ProofAgeOf(RollupState.Genesis(default), DateTimeOffset.MaxValue));
        Observe(0, 5, isBlockDue: false, proofAge: 96);
        Assert.Empty(Active);
        Observe(6, 8, isBlockDue: false, proofAge: 97);
        Assert.Equal(["proof-overdue"], Active);
        Observe(8, 8, isBlockDue: false);
        Assert.Empty(Active);
    }

    [Fact]
    public void A_validator_that_misses_three_duties_in_a_row_is_named_until_it_attests_or_leaves()
    {
        MissedDuties duties = new(_alarms);
        void Report(SlotResult result, Attendance first, Attendance second) => duties.Add(
            new SlotReport(duties.NextSlot, First, result, [new(First, first, null), new(Second, second, null)]),
            [First, Second]);

        // Without a proposal nobody but the proposer has missed anything.
        for (int slot = 0; slot < 3; slot++)
        {
            Assert.Empty(Active);
            Report(SlotResult.ChunksMissed, Attendance.Missed, Attendance.Missed);
        }

        Assert.EndsWith($"duties: {First}.", Assert.Single(_alarms.Active).Cause, StringComparison.Ordinal);
        for (int slot = 0; slot < 3; slot++)
        {
            Report(SlotResult.CheckpointValid, Attendance.Sent, Attendance.Missed);
            Assert.Equal(slot / 2, duties.Failing);
        }

        Assert.EndsWith($"duties: {Second}.", Assert.Single(_alarms.Active).Cause, StringComparison.Ordinal);
        duties.Add(new SlotReport(9, First, SlotResult.CheckpointValid, [new(First, Attendance.Sent, null)]), [First]);
        Assert.Empty(Active);
    }

    [Fact]
    public void Another_state_root_on_L1_makes_the_node_unready_until_the_contract_drops_the_checkpoint()
    {
        ProvingAlarms proving = new(_alarms);
        proving.Observe(new ProverStep([new FollowerEvent.Diverged(7, 1, "state root")], null, 0, null, null), 1, 7);
        proving.Observe(new ProverStep([new FollowerEvent.Skipped(8)], null, 0, null, null), 2, 8);
        Alarm alarm = Assert.Single(_alarms.Active);
        Assert.Equal(("state-diverged", AlarmSeverity.NotReady), (alarm.Kind.Name, alarm.Kind.Severity));
        Assert.Contains("chunk 1 of checkpoint 7", alarm.Cause, StringComparison.Ordinal);
        proving.Observe(new ProverStep([], null, 0, null, null), 3, 6);
        Assert.Empty(Active);
    }

    [Fact]
    public void A_proven_state_without_an_output_is_an_alarm_with_its_cause_and_remedy()
    {
        ProvingAlarms proving = new(_alarms);
        proving.ObserveOutput(7);
        Alarm alarm = Assert.Single(_alarms.Active);
        Assert.Equal("l1-duties-failed", alarm.Kind.Name);
        Assert.StartsWith("The withdrawals up to checkpoint 7 may wait", alarm.Cause, StringComparison.Ordinal);
        Assert.Contains("a later proof", alarm.Remedy, StringComparison.Ordinal);
        proving.ObserveOutput(null);
        Assert.Empty(Active);
    }

    [Fact]
    public void A_proof_that_cannot_be_sent_for_three_blocks_of_L1_is_an_alarm_with_its_cause()
    {
        ProvingAlarms proving = new(_alarms);
        for (ulong block = 0; block <= 3; block++)
        {
            Assert.Empty(Active);
            proving.Observe(new ProverStep([], null, 1, new SenderOutcome.NotSent("No ETH."), null), block, 1);
        }

        Assert.EndsWith("No ETH.", Assert.Single(_alarms.Active).Cause, StringComparison.Ordinal);
        proving.Observe(new ProverStep([], null, 0, null, null), 4, 1);
        Assert.Empty(Active);
    }

    [Fact]
    public void A_prover_that_waits_for_its_rules_for_three_blocks_of_L1_is_an_alarm_with_its_cause()
    {
        ProvingAlarms proving = new(_alarms);
        FollowerEvent.Waiting waiting = new("No rules.") { Cause = HaltCause.LocalFault };
        for (ulong block = 0; block <= 3; block++)
        {
            Assert.Empty(Active);
            proving.Observe(new ProverStep([waiting], null, 0, null, null), block, 1);
        }

        Assert.EndsWith("No rules.", Assert.Single(_alarms.Active).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_proof_that_the_prover_cannot_verify_is_an_alarm_that_outlasts_an_outage_of_L1()
    {
        ProvingAlarms proving = new(_alarms);
        ProverStep quiet = new([], null, 0, null, null);
        for (ulong block = 0; block <= 3; block++)
        {
            Assert.Empty(Active);
            proving.Observe(quiet with { Warning = "No data." }, block, 1);
        }

        proving.Observe(quiet with { Problem = "L1 is down." }, 3, 1);
        proving.Observe(quiet, 3, null);
        Assert.Equal(["proof-unverified"], Active);
        proving.Observe(quiet, 4, 1);
        Assert.Empty(Active);
    }

    [Fact]
    public void A_veto_that_cannot_be_sent_is_an_alarm_with_its_cause()
    {
        ProvingAlarms proving = new(_alarms);
        ProverTransaction veto = new(ProverAction.Veto, 7, new SenderOutcome.NotSent("No ETH."));
        for (ulong block = 0; block <= 3; block++)
        {
            proving.Observe(new ProverStep([], null, 0, null, null) { Sent = [veto] }, block, 7);
        }

        Assert.Equal("Veto of the proof up to checkpoint 7: No ETH.", Assert.Single(_alarms.Active).Cause);
    }

    private void Observe(ulong from, ulong through, bool isBlockDue = true, bool? hasCommittee = true, int proofAge = 0)
    {
        for (ulong slot = from; slot <= through; slot++)
        {
            _rules.Observe(new ChainObservation(slot, 0, isBlockDue, hasCommittee, TimeSpan.FromSeconds(proofAge)));
        }
    }
}
