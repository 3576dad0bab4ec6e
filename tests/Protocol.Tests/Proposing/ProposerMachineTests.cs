using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Tests.Proposing;

public sealed class ProposerMachineTests
{
    private const ulong Slot = 2;

    private static readonly Hash256 Parent = TestRollup.Digest("genesis block");
    private static readonly Hash256 ParentCheckpoint = TestRollup.Digest("parent checkpoint");

    private TestRollup _rollup = new();
    private readonly List<ProposerEffect> _effects = [];
    private readonly List<ChunkHeader> _built = [];
    private ProposerMachine _machine;
    private DateTimeOffset _now;

    public ProposerMachineTests()
    {
        _machine = new ProposerMachine(_rollup.Context, _rollup.Timetable, Slot);
        _now = _rollup.Timetable.Consensus.FrameStart(Slot);
    }

    /// <summary>The hosted timetable with an inclusion window of two slots.</summary>
    private static Timetable Wide => Timetable.Create(Timetable.Hosted(TestRollup.Genesis).Consensus.Timing with { InclusionWindow = 2 }, LocalBudgets.Cluster).OrThrow();

    private ProposerEffect Last => _effects[^1];

    [Fact]
    public void Scenario_1_six_chunks_are_built_in_their_windows_and_the_checkpoint_is_published()
    {
        Start();
        for (int i = 0; i < 6; i++)
        {
            ProposerEffect.BuildChunk build = Assert.IsType<ProposerEffect.BuildChunk>(Last);
            Assert.Equal(((uint)i, i, i == 5), (build.Index, build.SubSlot, build.IsLast));
            Assert.Equal(_rollup.Timetable.BuildWindow(Slot, i).End, build.Deadline);
            _now = build.Deadline;
            Build();
        }

        CheckpointHeader checkpoint = Ended();
        Assert.Equal(6U, checkpoint.Chunks);
        Assert.Equal(6, _effects.OfType<ProposerEffect.BroadcastChunk>().Count());
        CheckpointCertificate certificate = _rollup.Certify(checkpoint);
        Apply(new ProposerInput.CheckpointCertified(checkpoint, certificate));
        Assert.Equal(ProposerState.Collecting, _machine.State);
        Apply(new ProposerInput.ParentSynced(new ParentStanding.Landed(ParentCheckpoint)));
        ConsensusTimetable timetable = _rollup.Timetable.Consensus;
        Assert.Equal(
            new ProposerEffect.RequestPublish(checkpoint,
                certificate, timetable.EarliestL1Send(Slot), timetable.AttestationDeadline(Slot)), Last);
        Assert.Equal(ProposerState.Done, _machine.State);
    }

    [Fact]
    public void Case_30_a_chunk_is_built_signed_stored_and_only_then_sent()
    {
        Start();
        Build();
        Assert.Equal(
            [typeof(ProposerEffect.OpenFork), typeof(ProposerEffect.BuildChunk), typeof(ProposerEffect.Sign), typeof(ProposerEffect.StoreChunk), typeof(ProposerEffect.BroadcastChunk)],
            _effects.Where(effect => effect is not ProposerEffect.WakeAt).Take(5).Select(effect => effect.GetType()));
    }

    [Fact]
    public void Case_30_a_refused_signature_yields_without_storing_or_sending()
    {
        Start();
        Seal();
        Apply(new ProposerInput.SigningRefused());
        Assert.Equal(new ProposerEffect.Abandon(AbandonReason.SigningRefused), Last);
        Assert.DoesNotContain(_effects, effect => effect is ProposerEffect.StoreChunk or ProposerEffect.BroadcastChunk);
        int count = _effects.Count;
        Apply(new ProposerInput.Stored());
        Apply(new ProposerInput.Tick());
        Assert.Equal(count, _effects.Count);
    }

    [Fact]
    public void A_chunk_that_could_not_be_stored_is_not_sent_and_ends_the_slot()
    {
        Start();
        ChunkHeader header = Seal();
        Apply(new ProposerInput.Signed(_rollup.Sign(_rollup.ProposerOf(Slot), header.Statement)));
        Apply(new ProposerInput.StorageFailed());
        Assert.Equal(new ProposerEffect.Abandon(AbandonReason.StorageFailed), Last);
        Assert.DoesNotContain(_effects, effect => effect is ProposerEffect.BroadcastChunk);
    }

    [Fact]
    public void Case_31_windows_without_transactions_are_skipped_and_the_last_one_gets_an_empty_chunk()
    {
        Start(available: 0);
        RunUntilBuild();
        Assert.Equal([0, 1, 2, 3, 4], _effects.OfType<ProposerEffect.SkipSubSlot>().Select(effect => effect.SubSlot));
        ProposerEffect.BuildChunk build = Assert.IsType<ProposerEffect.BuildChunk>(Last);
        Assert.Equal((0U, 5, 0, true), (build.Index, build.SubSlot, build.MinTransactions, build.IsLast));
    }

    [Fact]
    public void Case_31_without_leave_to_build_empty_checkpoints_the_slot_stays_empty()
    {
        _machine = new ProposerMachine(_rollup.Context, _rollup.Timetable, Slot, new ProposerOptions { BuildCheckpointIfEmpty = false });
        Start(available: 0);
        RunUntilBuild();
        Assert.Equal(new ProposerEffect.Abandon(AbandonReason.NoChunks), Last);
    }

    [Fact]
    public void Case_31_no_chunk_but_the_first_may_be_empty()
    {
        _machine = new ProposerMachine(_rollup.Context, _rollup.Timetable, Slot, new ProposerOptions { MinTransactions = 0 });
        Start(available: 0);
        Assert.Equal(0, Assert.IsType<ProposerEffect.BuildChunk>(Last).MinTransactions);
        Build();
        RunUntilBuild();
        Assert.Equal(5, _effects.OfType<ProposerEffect.SkipSubSlot>().Count());
        CheckpointHeader checkpoint = Ended();
        Assert.Equal(1U, checkpoint.Chunks);
    }

    [Fact]
    public void For_a_while_after_a_transaction_empty_chunks_keep_the_pace()
    {
        _machine = new ProposerMachine(_rollup.Context, _rollup.Timetable, Slot, new ProposerOptions { StaysAwakeFor = 2 * _rollup.Timetable.Consensus.Timing.Chunk });
        Apply(new ProposerInput.TransactionsAvailable(0, _now));
        Apply(new ProposerInput.ParentChosen(Parent));
        Assert.Equal((0, 0), Last is ProposerEffect.BuildChunk first ? (first.SubSlot, first.MinTransactions) : default);
        Build();
        RunUntilBuild();
        Assert.Equal((1, 0), Last is ProposerEffect.BuildChunk second ? (second.SubSlot, second.MinTransactions) : default);
        Build();
        RunUntilBuild();
        Assert.DoesNotContain(_effects, effect => effect is ProposerEffect.BuildChunk { SubSlot: > 1 });
    }

    [Theory]
    [InlineData(false, 6)]
    [InlineData(true, 1)]
    public void Short_empty_chunks_come_twice_in_an_L1_slot_unless_they_lower_the_base_fee(bool lowersFee, int step)
    {
        ConsensusTiming timing = ConsensusTiming.WithDefaults(
            TimingProfile.Continuous,
            TestRollup.Genesis,
            TimeSpan.FromSeconds(36),
            TimeSpan.FromSeconds(12),
            TimeSpan.FromSeconds(1));
        Timetable timetable = Timetable.Create(timing, LocalBudgets.ClusterFor(timing, null)).OrThrow();
        _machine = new(_rollup.Context, timetable, Slot, new() { StaysAwakeFor = TimeSpan.FromMinutes(3) });
        Apply(new ProposerInput.TransactionsAvailable(0, _now, lowersFee));
        Apply(new ProposerInput.ParentChosen(Parent));
        for (int chunk = 0; chunk < 3; chunk++)
        {
            Assert.Equal(chunk * step, Assert.IsType<ProposerEffect.BuildChunk>(Last).SubSlot);
            Build();
            RunUntilBuild();
        }
    }

    [Fact]
    public void Case_31_transactions_that_come_in_time_are_built_at_once()
    {
        Start(available: 0);
        _now = _now.AddSeconds(3);
        Apply(new ProposerInput.TransactionsAvailable(1));
        Assert.Equal(0, Assert.IsType<ProposerEffect.BuildChunk>(Last).SubSlot);
        Apply(new ProposerInput.TooFewTransactions());
        Assert.Equal(new ProposerEffect.SkipSubSlot(0), _effects[^2]);
        Assert.Equal(_rollup.Timetable.BuildWindow(Slot, 1).Start, Assert.IsType<ProposerEffect.WakeAt>(Last).At);
    }

    [Fact]
    public void Case_27_a_chunk_that_takes_too_long_costs_windows_and_moves_no_deadline()
    {
        Start();
        _now = _rollup.Timetable.BuildWindow(Slot, 1).End.AddSeconds(-0.5);
        Build();
        _now = _rollup.Timetable.BuildWindow(Slot, 2).Start;
        Apply(new ProposerInput.Tick());
        ProposerEffect.BuildChunk build = Assert.IsType<ProposerEffect.BuildChunk>(Last);
        Assert.Equal((1U, 2), (build.Index, build.SubSlot));
        Assert.Equal(_rollup.Timetable.BuildWindow(Slot, 2).End, build.Deadline);
    }

    [Fact]
    public void A_slot_that_is_entered_too_late_is_abandoned()
    {
        _now = _rollup.Timetable.Deadlines(Slot).Start.AddTicks(1);
        Apply(new ProposerInput.ParentChosen(Parent));
        Assert.Equal(new ProposerEffect.Abandon(AbandonReason.TooLate), Last);
    }

    [Fact]
    public void Nothing_starts_before_the_frame()
    {
        _now = _rollup.Timetable.Consensus.FrameStart(Slot).AddTicks(-1);
        Apply(new ProposerInput.ParentChosen(Parent));
        Assert.Equal([new ProposerEffect.WakeAt(_rollup.Timetable.Consensus.FrameStart(Slot))], _effects);
    }

    [Fact]
    public void A_builder_that_fails_closes_the_slot_with_what_there_is()
    {
        Start();
        Build();
        RunUntilBuild();
        Apply(new ProposerInput.BuildFailed());
        Assert.Equal(1U, Ended().Chunks);
    }

    [Fact]
    public void A_full_slot_closes_early()
    {
        Start();
        Build(isSlotFull: true);
        Assert.Equal(1U, Ended().Chunks);
    }

    [Fact]
    public void In_a_wide_inclusion_window_a_late_quorum_is_published_and_the_parent_is_waited_for_until_its_end()
    {
        _rollup = new TestRollup(timetable: Wide);
        Reset();
        CheckpointHeader checkpoint = Collect();
        ConsensusTimetable timetable = _rollup.Timetable.Consensus;
        _now = timetable.AttestationDeadline(Slot);
        Assert.True(_now > timetable.SlotStart(Slot + 1));
        CheckpointCertificate certificate = _rollup.Certify(checkpoint);
        Apply(new ProposerInput.CheckpointCertified(checkpoint, certificate));
        _now = timetable.InclusionEnd(Slot);
        Apply(new ProposerInput.Tick());
        Assert.Equal(ProposerState.Collecting, _machine.State);
        Apply(new ProposerInput.ParentSynced(new ParentStanding.Landed(ParentCheckpoint)));
        Assert.Equal(new ProposerEffect.RequestPublish(checkpoint,
            certificate, timetable.EarliestL1Send(Slot), timetable.AttestationDeadline(Slot)), Last);
    }

    [Fact]
    public void A_checkpoint_of_the_first_chunks_is_published_and_the_first_sign_off_stays()
    {
        Start();
        Build();
        RunUntilBuild();
        Build(isSlotFull: true);
        CheckpointHeader shorter = _rollup.Checkpoint(_built.Take(1), ParentCheckpoint);
        SignOff(shorter);
        SignOff(Ended());
        Apply(new ProposerInput.ParentSynced(new ParentStanding.Landed(ParentCheckpoint)));
        Assert.Equal(shorter, Assert.IsType<ProposerEffect.RequestPublish>(Last).Header);
    }

    [Fact]
    public void A_checkpoint_with_a_chunk_that_others_have_sealed_is_left_to_the_backlog()
    {
        Collect();
        SignOff(_rollup.Checkpoint([_rollup.Header(Slot, 0, variant: "sealed")], ParentCheckpoint));
        Assert.IsType<ProposerEffect.LeaveToBacklog>(Last);
    }

    [Fact]
    public void Case_32_without_a_quorum_nothing_is_published()
    {
        Collect();
        _now = _rollup.Timetable.Consensus.AttestationDeadline(Slot);
        Apply(new ProposerInput.Tick());
        Assert.Equal(ProposerState.Collecting, _machine.State);
        _now = _now.AddTicks(1);
        Apply(new ProposerInput.Tick());
        Assert.Equal(new ProposerEffect.Abandon(AbandonReason.AttestationTimeout), Last);
        Assert.DoesNotContain(_effects, effect => effect is ProposerEffect.RequestPublish);
    }

    [Fact]
    public void Case_32_a_parent_that_is_not_as_expected_discards_the_checkpoint_by_name()
    {
        (ParentStanding Standing, AbandonReason Reason)[] cases =
        [
            (new ParentStanding.InvalidAttestations(), AbandonReason.ParentInvalidAttestations),
            (new ParentStanding.Nothing(), AbandonReason.ParentNotOnL1),
            (new ParentStanding.Landed(TestRollup.Digest("other")), AbandonReason.ParentHashMismatch),
        ];
        foreach ((ParentStanding standing, AbandonReason reason) in cases)
        {
            Reset();
            CheckpointHeader checkpoint = Collect();
            SignOff(checkpoint);
            Apply(new ProposerInput.ParentSynced(standing));
            Assert.Equal(new ProposerEffect.Abandon(reason), Last);
        }

        Reset();
        CheckpointHeader first = Collect(parent: Hash256.Zero);
        SignOff(first);
        Apply(new ProposerInput.ParentSynced(new ParentStanding.Landed(ParentCheckpoint)));
        Assert.Equal(new ProposerEffect.Abandon(AbandonReason.UnexpectedParentAppeared), Last);

        Reset();
        CheckpointHeader waiting = Collect();
        SignOff(waiting);
        _now = _rollup.Timetable.Consensus.SlotStart(Slot + 1).AddTicks(1);
        Apply(new ProposerInput.Tick());
        Assert.Equal(new ProposerEffect.Abandon(AbandonReason.ParentSyncTimeout), Last);
    }

    [Fact]
    public void Case_43_who_takes_over_sends_what_is_stored_and_completes_the_open_chunk_without_signing_anything_again()
    {
        ImmutableArray<ChunkProposal> stored = [_rollup.Propose(_rollup.Header(Slot, 0))];
        _now = _rollup.Timetable.BuildWindow(Slot, 5).End;
        Apply(new ProposerInput.Resumed(Parent, stored, IsChunkOpen: true));
        Assert.Equal(new ProposerEffect.BroadcastChunk(stored[0]), _effects[0]);
        ProposerEffect.BuildChunk build = Assert.IsType<ProposerEffect.BuildChunk>(Last);
        Assert.Equal((1U, true, 0, true), (build.Index, build.IsResumed, build.MinTransactions, build.IsLast));
        Assert.DoesNotContain(_effects, effect => effect is ProposerEffect.Sign);
    }

    [Fact]
    public void Case_43_a_chunk_that_was_signed_and_not_stored_is_signed_again_as_it_was_though_it_would_be_the_slot_s_last_one_by_now()
    {
        _now = _rollup.Timetable.BuildWindow(Slot, 5).End;
        Apply(new ProposerInput.Resumed(Parent, [], IsChunkOpen: true));
        ChunkHeader late = Seal();
        Assert.True(late.IsLast);
        Apply(new ProposerInput.SigningRefused());
        ChunkHeader signed = late.WithLast(false);
        Assert.NotEqual(late.Hash, signed.Hash);
        Assert.Equal(new ProposerEffect.Sign(signed.Statement), Last);
        Apply(new ProposerInput.Signed(_rollup.Sign(_rollup.ProposerOf(Slot), signed.Statement)));
        Assert.Equal(signed, Assert.IsType<ProposerEffect.StoreChunk>(Last).Proposal.Header);
        Apply(new ProposerInput.Stored());

        // No window is left for another one: the slot ends.
        _built.Add(signed);
        CheckpointHeader checkpoint = Ended();
        Assert.Equal(1U, checkpoint.Chunks);
    }

    [Fact]
    public void A_chunk_that_is_too_late_for_other_nodes_is_signed_as_they_seal_it_and_still_ends_the_slot()
    {
        _now = _rollup.Timetable.Consensus.ReceiveDeadline(Slot).AddTicks(1);
        Apply(new ProposerInput.Resumed(Parent, [], IsChunkOpen: true));
        ChunkHeader sealedByNodes = _rollup.Header(Slot, 0, isLast: false);
        ChunkHeader built = sealedByNodes.WithLast(Assert.IsType<ProposerEffect.BuildChunk>(Last).IsLast);
        Apply(new ProposerInput.ChunkBuilt(built, built.Block.ComputeHash(), false));
        Assert.Equal(new ProposerEffect.Sign(sealedByNodes.Statement), Last);

        Apply(new ProposerInput.Signed(_rollup.Sign(_rollup.ProposerOf(Slot), sealedByNodes.Statement)));
        Apply(new ProposerInput.Stored());
        Assert.Single(_effects.OfType<ProposerEffect.EndSlot>());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void A_chunk_that_is_taken_over_complete_leaves_the_present_window_to_the_next_one(int window)
    {
        _now = _rollup.Timetable.BuildWindow(Slot, window - 1).End.AddMilliseconds(300);
        Apply(new ProposerInput.Resumed(Parent, [], IsChunkOpen: true) { IsChunkComplete = true });
        Apply(new ProposerInput.TransactionsAvailable(1));
        ChunkHeader complete = Seal();
        Assert.False(complete.IsLast);
        Apply(new ProposerInput.Signed(_rollup.Sign(_rollup.ProposerOf(Slot), complete.Statement)));
        Apply(new ProposerInput.Stored());

        ProposerEffect.BuildChunk next = Assert.IsType<ProposerEffect.BuildChunk>(Last);
        Assert.Equal((1U, window), (next.Index, next.SubSlot));
    }

    [Fact]
    public void Case_43_a_chunk_of_which_neither_form_was_signed_ends_the_slot()
    {
        _now = _rollup.Timetable.BuildWindow(Slot, 5).End;
        Apply(new ProposerInput.Resumed(Parent, [], IsChunkOpen: true));
        Seal();
        Apply(new ProposerInput.SigningRefused());
        Apply(new ProposerInput.SigningRefused());
        Assert.Equal(new ProposerEffect.Abandon(AbandonReason.SigningRefused), Last);
    }

    [Fact]
    public void Where_the_disk_fails_while_a_chunk_is_built_no_checkpoint_without_it_is_signed()
    {
        Start();
        Build();
        RunUntilBuild();
        Assert.IsType<ProposerEffect.BuildChunk>(Last);
        int before = _effects.Count;
        Apply(new ProposerInput.StorageFailed());
        Assert.Equal([new ProposerEffect.Abandon(AbandonReason.StorageFailed)], _effects.Skip(before));
        Apply(new ProposerInput.Tick());
        Assert.Equal(ProposerState.Abandoned, _machine.State);
    }

    [Fact]
    public void A_fault_abandons_the_slot_only_if_the_machine_waits_for_that_work()
    {
        Start();
        ChunkProposal first = Build();
        RunUntilBuild();
        ProposerEffect build = Assert.IsType<ProposerEffect.BuildChunk>(Last);
        int before = _effects.Count;
        Apply(new ProposerInput.Faulted(new ProposerEffect.BroadcastChunk(first)));
        Apply(new ProposerInput.Faulted(null));
        Assert.Equal((before, ProposerState.Building), (_effects.Count, _machine.State));
        Apply(new ProposerInput.Faulted(build));
        Assert.Equal([new ProposerEffect.Abandon(AbandonReason.Faulted)], _effects.Skip(before));
    }

    [Fact]
    public void Case_43_who_takes_over_an_ended_slot_builds_nothing_and_publishes_its_checkpoint()
    {
        CheckpointHeader checkpoint = Collect();
        _machine = new ProposerMachine(_rollup.Context, _rollup.Timetable, Slot);
        _effects.Clear();
        Apply(new ProposerInput.Resumed(Parent, [_rollup.Propose(_built[0])], IsChunkOpen: false) { IsEnded = true });
        SignOff(checkpoint);
        Apply(new ProposerInput.ParentSynced(new ParentStanding.Landed(ParentCheckpoint)));
        Assert.DoesNotContain(_effects, effect => effect is ProposerEffect.Sign or ProposerEffect.BuildChunk);
        Assert.Equal(checkpoint, Assert.IsType<ProposerEffect.RequestPublish>(Last).Header);
    }

    private void Reset()
    {
        _machine = new ProposerMachine(_rollup.Context, _rollup.Timetable, Slot);
        _effects.Clear();
        _built.Clear();
        _now = _rollup.Timetable.Consensus.FrameStart(Slot);
    }

    private void Start(int available = 10)
    {
        Apply(new ProposerInput.TransactionsAvailable(available));
        Apply(new ProposerInput.ParentChosen(Parent));
    }

    private CheckpointHeader Collect(Hash256? parent = null)
    {
        Start();
        Build(isSlotFull: true);
        return Ended(parent);
    }

    private ChunkHeader Seal(bool isSlotFull = false)
    {
        ProposerEffect.BuildChunk build = Assert.IsType<ProposerEffect.BuildChunk>(Last);
        ChunkHeader header = _rollup.Header(Slot, build.Index, _built.Count == 0 ? null : _built[^1].Block, isLast: build.IsLast);
        Apply(new ProposerInput.ChunkBuilt(header, header.Block.ComputeHash(), isSlotFull));
        Assert.Equal(new ProposerEffect.Sign(header.Statement), Last);
        return header;
    }

    private ChunkProposal Build(bool isSlotFull = false)
    {
        ChunkHeader header = Seal(isSlotFull);
        Apply(new ProposerInput.Signed(_rollup.Sign(_rollup.ProposerOf(Slot), header.Statement)));
        ChunkProposal proposal = Assert.IsType<ProposerEffect.StoreChunk>(Last).Proposal;
        _built.Add(header);
        Apply(new ProposerInput.Stored());
        return proposal;
    }

    /// <summary>The checkpoint of all chunks of a slot that the machine has ended.</summary>
    private CheckpointHeader Ended(Hash256? parent = null)
    {
        Assert.Single(_effects.OfType<ProposerEffect.EndSlot>());
        Assert.Equal((ProposerState.Collecting, _built.Count), (_machine.State, _machine.Chunks));
        return _rollup.Checkpoint(_built, parent ?? ParentCheckpoint);
    }

    private void SignOff(CheckpointHeader header) =>
        Apply(new ProposerInput.CheckpointCertified(header, _rollup.Certify(header)));

    private void RunUntilBuild()
    {
        while (Last is ProposerEffect.WakeAt wake && _machine.State != ProposerState.Collecting)
        {
            _now = wake.At;
            Apply(new ProposerInput.Tick());
        }
    }

    private void Apply(ProposerInput input) => _effects.AddRange(_machine.Apply(input, _now));
}
