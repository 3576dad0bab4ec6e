using Cloud.Consensus.Attesting;
using Cloud.Consensus.Signing;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Grains.Tests.Attesting;

public sealed class MemberMachineTests
{
    private const ulong Slot = TestRollup.Slot;

    private static readonly MemberInput Signature =
        new MemberInput.LedgerAnswered(new LedgerOutcome.Signed(TestRollup.Unrecoverable));

    private readonly TestRollup _rollup = new();
    private MemberMachine _machine;
    private readonly DateTimeOffset _now;

    public MemberMachineTests()
    {
        _now = Timetable.FrameStart(Slot);
        _machine = Start(_rollup.Committee.Members[0]);
    }

    private ConsensusTimetable Timetable => _rollup.Settings.Timetable.Consensus;

    [Fact]
    public void A_chunk_is_signed_with_retries_until_the_deadline()
    {
        MemberRequest.Chunk chunk = Chunk(0);
        ChunkHeader header = chunk.Proposal.Header;

        Assert.Equal(new MemberEffect.FindCommittee(Slot), Ask(1, chunk));
        Statement statement =
            new(Duty.ChunkAttestation(Slot, header.Producer, 0, AttestationKind.Executed), header.Hash);
        Assert.Equal(new MemberEffect.Sign(statement, Timetable.AttestationDeadline(Slot)), GiveCommittee(1));
        Assert.Equal(
            new MemberEffect.Answer(new MemberOutcome.Signed(AttestationKind.Executed, TestRollup.Unrecoverable)),
            Apply(1, Signature));
    }

    [Fact]
    public void A_repeated_request_joins_the_running_one_and_later_gets_its_signature()
    {
        Assert.IsType<MemberEffect.Sign>(PassCommittee(1, Chunk(0)));
        Assert.Equal(new MemberEffect.Join(1), Ask(2, Chunk(0)));

        MemberEffect answer = Apply(1, Signature);

        Assert.Equal(answer, Ask(3, Chunk(0)));
    }

    [Fact]
    public void A_second_chunk_for_one_position_never_reaches_the_ledger()
    {
        Assert.IsType<MemberEffect.Sign>(PassCommittee(1, Chunk(0)));
        MemberEffect.Compare compare = Assert.IsType<MemberEffect.Compare>(PassCommittee(2, Chunk(0, "other")));

        Assert.Equal(
            Declined(NoneReason.AlreadySigned),
            Apply(2, new MemberInput.Compared(compare.Own, IsOpen: true, Agrees: true)));
    }

    [Fact]
    public void A_comparison_is_repeated_if_a_higher_block_was_signed_meanwhile()
    {
        (MemberRequest.Chunk first, MemberRequest.Chunk second, MemberRequest.Chunk third) =
            (Chunk(0), Chunk(1), Chunk(2));
        PassCommittee(1, first);
        Assert.Equal(new MemberEffect.Compare(first.BlockHash, second.BlockHash), PassCommittee(2, second));
        Assert.Equal(new MemberEffect.Compare(first.BlockHash, third.BlockHash), PassCommittee(3, third));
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
        PassCommittee(1, Chunk(0));
        PassCommittee(2, Chunk(1));

        Assert.IsType<MemberEffect.Sign>(
            Apply(2, new MemberInput.Compared(Chunk(0).BlockHash, IsOpen: false, Agrees: false)));
    }

    [Fact]
    public void An_exception_in_a_step_leaves_the_payload_to_the_next_attempt()
    {
        Ask(1, Chunk(0));

        Assert.True(DeclineOf(Apply(1, new MemberInput.Faulted())).MayRetry);
        Assert.IsType<MemberEffect.Sign>(PassCommittee(2, Chunk(0)));
    }

    [Fact]
    public void A_flashblock_gets_one_attempt_and_only_from_the_proposer()
    {
        FlashblockPrefix prefix = new(Slot, _rollup.Proposer, 0, 0, default, TestRollup.Digest("block"), 0, default);

        Assert.Null(
            Assert.IsType<MemberEffect.Sign>(PassCommittee(1, new MemberRequest.Flashblock(prefix))).RetryUntil);
        Ask(2, new MemberRequest.Flashblock(prefix with { Producer = _rollup.Outsider, Index = 1 }));
        Assert.Equal(MemberOutcome.NoSuchPosition, DeclineOf(GiveCommittee(2)).Reason);
    }

    [Fact]
    public void A_validator_outside_the_committee_attests_nothing()
    {
        _machine = Start(_rollup.Outsider);
        Ask(1, Chunk(0));

        Assert.Equal(Declined(NoneReason.NotInCommittee), GiveCommittee(1));
    }

    [Fact]
    public void Nothing_is_signed_for_a_slot_far_ahead()
    {
        ulong far = Timetable.FirstUnsignedSlotAt(_now);
        ChunkProposal chunk = _rollup.Propose(0, slot: far);
        MemberRequest[] requests =
        [
            new MemberRequest.Chunk(chunk, default, ChunkVerdict.Valid),
            new MemberRequest.Flashblock(new(far, _rollup.Proposer, 0, 0, default, default, 0, default)),
        ];

        Assert.All(requests, (request, id) =>
            Assert.Equal(MemberOutcome.NoSuchPosition, DeclineOf(Ask(id, request)).Reason));
    }

    private static MemberEffect.Answer Declined(Enum reason, bool mayRetry = false) =>
        new(new MemberOutcome.Declined(reason.ToString(), mayRetry));

    private static MemberOutcome.Declined DeclineOf(MemberEffect effect) =>
        Assert.IsType<MemberOutcome.Declined>(Assert.IsType<MemberEffect.Answer>(effect).Outcome);

    private MemberMachine Start(Address self) => new(self, Timetable);

    private MemberRequest.Chunk Chunk(uint index, string variant = "")
    {
        ChunkProposal proposal = _rollup.Propose(index, variant);
        return new MemberRequest.Chunk(proposal, proposal.Header.Block.ComputeHash(), ChunkVerdict.Valid);
    }

    private MemberEffect Apply(long id, MemberInput input) => _machine.Apply(id, input, _now);

    private MemberEffect Ask(long id, MemberRequest request) => Apply(id, new MemberInput.Asked(request));

    private MemberEffect GiveCommittee(long id) => Apply(id, new MemberInput.CommitteeFound(_rollup.Committee));

    private MemberEffect PassCommittee(long id, MemberRequest request)
    {
        Ask(id, request);
        return GiveCommittee(id);
    }
}
