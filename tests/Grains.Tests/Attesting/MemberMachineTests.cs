using Cloud.Consensus.Attesting;
using Cloud.Consensus.Signing;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;

namespace Cloud.Grains.Tests.Attesting;

public sealed class MemberMachineTests
{
    private const ulong Slot = TestRollup.Slot;

    private static readonly LockGround Ground = new(Slot, []);
    private static readonly MemberInput Signature =
        new MemberInput.LedgerAnswered(new LedgerOutcome.Signed(TestRollup.Unrecoverable));

    private readonly TestRollup _rollup = new();
    private MemberMachine _machine;
    private DateTimeOffset _now;

    public MemberMachineTests()
    {
        _now = Timetable.FrameStart(Slot);
        _machine = Start(_rollup.Committee.Members[0]);
    }

    private ConsensusTimetable Timetable => _rollup.Settings.Timetable.Consensus;

    [Fact]
    public void A_chunk_is_signed_on_its_ground_with_retries_until_the_deadline()
    {
        MemberRequest.Chunk chunk = Chunk(0);
        ChunkHeader header = chunk.Proposal.Header;

        Assert.Equal(new MemberEffect.FindCommittee(Slot), Ask(1, chunk));
        Assert.Equal(new MemberEffect.FindGround(Slot, header.Block.ParentHash), GiveCommittee(1));
        Statement statement =
            new(Duty.ChunkAttestation(Slot, header.Producer, 0, AttestationKind.Executed), header.Hash);
        Assert.Equal(new MemberEffect.Sign(statement, Ground, Timetable.AttestationDeadline(Slot)), GiveGround(1));
        Assert.Equal(
            new MemberEffect.Answer(new MemberOutcome.Signed(AttestationKind.Executed, TestRollup.Unrecoverable)),
            Apply(1, Signature));
    }

    [Fact]
    public void A_repeated_request_joins_the_running_one_and_later_gets_its_signature()
    {
        Assert.IsType<MemberEffect.Sign>(PassGround(1, Chunk(0)));
        Assert.Equal(new MemberEffect.Join(1), Ask(2, Chunk(0)));

        MemberEffect answer = Apply(1, Signature);

        Assert.Equal(answer, Ask(3, Chunk(0)));
    }

    [Fact]
    public void A_second_chunk_for_one_position_never_reaches_the_ledger()
    {
        Assert.IsType<MemberEffect.Sign>(PassGround(1, Chunk(0)));
        MemberEffect.Compare compare = Assert.IsType<MemberEffect.Compare>(PassGround(2, Chunk(0, "other")));

        Assert.Equal(
            Declined(NoneReason.AlreadySigned),
            Apply(2, new MemberInput.Compared(compare.Own, IsOpen: true, Agrees: true)));
    }

    [Fact]
    public void A_comparison_is_repeated_if_a_higher_block_was_signed_meanwhile()
    {
        (MemberRequest.Chunk first, MemberRequest.Chunk second, MemberRequest.Chunk third) =
            (Chunk(0), Chunk(1), Chunk(2));
        PassGround(1, first);
        Assert.Equal(new MemberEffect.Compare(first.BlockHash, second.BlockHash), PassGround(2, second));
        Assert.Equal(new MemberEffect.Compare(first.BlockHash, third.BlockHash), PassGround(3, third));
        MemberInput.Compared agreed = new(first.BlockHash, IsOpen: true, Agrees: true);

        Assert.IsType<MemberEffect.Sign>(Apply(2, agreed));

        Assert.Equal(new MemberEffect.Compare(second.BlockHash, third.BlockHash), Apply(3, agreed));
        Assert.Equal(
            Declined(NoneReason.ContradictsOwn, mayRetry: true),
            Apply(3, new MemberInput.Compared(second.BlockHash, IsOpen: true, Agrees: false)));
    }

    [Fact]
    public void A_block_that_is_settled_or_abandoned_binds_no_longer()
    {
        PassGround(1, Chunk(0));
        PassGround(2, Chunk(1));

        Assert.IsType<MemberEffect.Sign>(
            Apply(2, new MemberInput.Compared(Chunk(0).BlockHash, IsOpen: false, Agrees: false)));
    }

    [Fact]
    public void A_lock_declines_without_using_up_the_position()
    {
        Ask(1, Chunk(0));
        GiveCommittee(1);

        Assert.Equal(
            Declined(LockRefusal.BelowLock, mayRetry: true),
            Apply(1, new MemberInput.GroundFound(Ground, LockRefusal.BelowLock)));
        Assert.IsType<MemberEffect.Sign>(PassGround(2, Chunk(0)));
    }

    [Fact]
    public void A_checkpoint_is_not_attested_on_the_ground_of_another_parent()
    {
        Ask(1, new MemberRequest.Checkpoint(Checkpoint(), IsValid: true));
        GiveCommittee(1);
        LockStep twin = new(new LockPoint(new LockRank(Slot - 1, 1), TestRollup.Digest("twin")), true);

        Assert.Equal(
            new MemberOutcome.Declined(MemberOutcome.OtherParent, true),
            DeclineOf(Apply(1, new MemberInput.GroundFound(new LockGround(Slot, [twin]), Refusal: null))));
    }

    [Fact]
    public void An_exception_in_a_step_leaves_the_payload_to_the_next_attempt()
    {
        Ask(1, Chunk(0));

        Assert.True(DeclineOf(Apply(1, new MemberInput.Faulted())).MayRetry);
        Assert.IsType<MemberEffect.Sign>(PassGround(2, Chunk(0)));
    }

    [Fact]
    public void An_early_checkpoint_waits_half_a_slot_for_the_lock_of_its_parent()
    {
        MemberRequest.Checkpoint checkpoint = new(Checkpoint(), IsValid: true);
        _now += (Timetable.Timing.Slot / 2) - TimeSpan.FromTicks(1);

        Assert.Equal(new MemberEffect.CheckParent(checkpoint.Proposal.Header.Parent), PassGround(1, checkpoint));
        Assert.Equal(
            Declined(LockRefusal.TooEarly, mayRetry: true), Apply(1, new MemberInput.ParentChecked(IsHeld: false)));

        _now += TimeSpan.FromTicks(1);
        Assert.IsType<MemberEffect.Sign>(PassGround(2, checkpoint));
    }

    [Fact]
    public void After_a_restart_the_wait_for_the_lock_of_the_parent_begins_anew()
    {
        MemberRequest.Checkpoint checkpoint = new(Checkpoint(), IsValid: true);
        _now += Timetable.Timing.Slot / 4;
        _machine = Start(_rollup.Committee.Members[0]);

        _now += (Timetable.Timing.Slot / 2) - TimeSpan.FromTicks(1);
        Assert.IsType<MemberEffect.CheckParent>(PassGround(1, checkpoint));
        Apply(1, new MemberInput.ParentChecked(IsHeld: false));

        _now += TimeSpan.FromTicks(1);
        Assert.IsType<MemberEffect.Sign>(PassGround(2, checkpoint));
    }

    [Fact]
    public void An_early_checkpoint_on_a_locked_parent_is_signed_at_once()
    {
        PassGround(1, new MemberRequest.Checkpoint(Checkpoint(), IsValid: true));

        Assert.IsType<MemberEffect.Sign>(Apply(1, new MemberInput.ParentChecked(IsHeld: true)));
    }

    [Fact]
    public void A_flashblock_gets_one_attempt_and_only_from_the_proposer()
    {
        FlashblockPrefix prefix = new(Slot, _rollup.Proposer, 0, 0, default, TestRollup.Digest("block"), 0, default);

        Assert.Null(Assert.IsType<MemberEffect.Sign>(PassGround(1, new MemberRequest.Flashblock(prefix))).RetryUntil);
        Ask(2, new MemberRequest.Flashblock(prefix with { Producer = _rollup.Outsider, Index = 1 }));
        Assert.Equal(MemberOutcome.NoSuchPosition, DeclineOf(GiveCommittee(2)).Reason);
    }

    [Fact]
    public void A_lock_vote_may_be_asked_for_again_after_a_failed_write_but_not_after_a_refusal()
    {
        MemberRequest.LockVote vote = new(Checkpoint());
        Statement statement = new(Duty.CheckpointAttestation(Slot, AttestationKind.Locked), vote.Proposal.Header.Hash);

        Ask(1, vote);
        Assert.Equal(new MemberEffect.FindSkipped(Slot, vote.Proposal.Header.Parent), GiveCommittee(1));
        LockGround ground = new(Slot, []) { IsLockVote = true };
        Assert.Equal(
            new MemberEffect.Sign(statement, ground, RetryUntil: null),
            Apply(1, new MemberInput.GroundFound(ground, null)));
        Assert.True(DeclineOf(Apply(1, new MemberInput.LedgerAnswered(new LedgerOutcome.Failed("disk")))).MayRetry);

        Ask(2, vote);
        GiveCommittee(2);
        Apply(2, new MemberInput.GroundFound(ground, null));
        Assert.False(DeclineOf(Apply(2, new MemberInput.LedgerAnswered(new LedgerOutcome.Refused("left")))).MayRetry);
    }

    [Fact]
    public void After_its_window_a_lock_vote_is_signed_only_if_it_binds_nobody_anew()
    {
        MemberRequest.LockVote vote = new(Checkpoint());
        MemberInput.GroundFound found = new(new LockGround(Slot, []) { IsLockVote = true }, Refusal: null);
        foreach (long id in (long[])[1, 2, 3])
        {
            Ask(id, vote);
            GiveCommittee(id);
        }

        _now = Timetable.LockWindow(Slot).End;
        Assert.IsType<MemberEffect.Sign>(Apply(1, found));

        _now += TimeSpan.FromTicks(1);
        Assert.Equal(new MemberOutcome.Declined(MemberOutcome.LockWindowOver), DeclineOf(Apply(2, found)));
        Assert.IsType<MemberEffect.Sign>(Apply(3, found with { IsBound = true }));
    }

    [Fact]
    public void A_validator_outside_the_committee_gives_no_lock_vote()
    {
        _machine = Start(_rollup.Outsider);
        Ask(1, new MemberRequest.LockVote(Checkpoint()));

        Assert.Equal(Declined(NoneReason.NotInCommittee), GiveCommittee(1));
    }

    [Fact]
    public void A_view_change_waits_until_the_earlier_slots_are_over()
    {
        Assert.Equal(new MemberEffect.CheckEarlierSlots(Slot), Ask(1, new MemberRequest.Entry(Slot)));
        Assert.Equal(Declined(LockRefusal.PassesOpenSlot), Apply(1, new MemberInput.EarlierSlotsChecked(false)));

        Ask(2, new MemberRequest.Entry(Slot));
        Assert.Equal(new MemberEffect.SignEntry(Slot), Apply(2, new MemberInput.EarlierSlotsChecked(true)));
        Assert.Equal(
            new MemberEffect.Answer(new MemberOutcome.Entered(UnlockedFrom: 1, Signature: null)),
            Apply(2, new MemberInput.LedgerAnswered(new LedgerOutcome.Recorded(), UnlockedFrom: 1)));
    }

    [Fact]
    public void Nothing_is_signed_for_a_slot_far_ahead()
    {
        ulong far = Timetable.FirstUnsignedSlotAt(_now);
        ChunkProposal chunk = _rollup.Propose(0, slot: far);
        CheckpointProposal checkpoint = _rollup.ProposeCheckpoint([chunk]);
        MemberRequest[] requests =
        [
            new MemberRequest.Chunk(chunk, default, ChunkVerdict.Valid),
            new MemberRequest.Checkpoint(checkpoint, IsValid: true),
            new MemberRequest.Flashblock(new(far, _rollup.Proposer, 0, 0, default, default, 0, default)),
            new MemberRequest.LockVote(checkpoint),
            new MemberRequest.Entry(far),
        ];

        Assert.All(requests, (request, id) =>
            Assert.Equal(MemberOutcome.NoSuchPosition, DeclineOf(Ask(id, request)).Reason));
    }

    private static MemberEffect.Answer Declined(Enum reason, bool mayRetry = false) =>
        new(new MemberOutcome.Declined(reason.ToString(), mayRetry));

    private static MemberOutcome.Declined DeclineOf(MemberEffect effect) =>
        Assert.IsType<MemberOutcome.Declined>(Assert.IsType<MemberEffect.Answer>(effect).Outcome);

    private MemberMachine Start(Address self) => new(self, Timetable, AttestationMode.PerChunk, _now);

    private MemberRequest.Chunk Chunk(uint index, string variant = "")
    {
        ChunkProposal proposal = _rollup.Propose(index, variant);
        return new MemberRequest.Chunk(proposal, proposal.Header.Block.ComputeHash(), ChunkVerdict.Valid);
    }

    private CheckpointProposal Checkpoint() => _rollup.ProposeCheckpoint([_rollup.Propose(0)]);

    private MemberEffect Apply(long id, MemberInput input) => _machine.Apply(id, input, _now);

    private MemberEffect Ask(long id, MemberRequest request) => Apply(id, new MemberInput.Asked(request));

    private MemberEffect GiveCommittee(long id) => Apply(id, new MemberInput.CommitteeFound(_rollup.Committee));

    private MemberEffect GiveGround(long id) => Apply(id, new MemberInput.GroundFound(Ground, Refusal: null));

    private MemberEffect PassGround(long id, MemberRequest request)
    {
        Ask(id, request);
        GiveCommittee(id);
        return GiveGround(id);
    }
}
