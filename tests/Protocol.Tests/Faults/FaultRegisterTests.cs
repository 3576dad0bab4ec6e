using Cloud.Protocol.Faults;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Tests.Support;

namespace Cloud.Protocol.Tests.Faults;

public sealed class FaultRegisterTests
{
    private readonly TestRollup _rollup = new();

    [Fact]
    public void Case_22_an_offence_is_recorded_once_by_offender_kind_and_position()
    {
        FaultRegister register = new(_rollup.Domains);
        FaultOutcome.Recorded recorded = Assert.IsType<FaultOutcome.Recorded>(register.Add(TwoChunks(1, "a", "b")));
        Assert.Equal((Offence.DuplicateChunkProposal, _rollup.ProposerOf(1)), (recorded.Fault.Offence, recorded.Fault.Offender));
        Assert.IsType<FaultOutcome.Duplicate>(register.Add(TwoChunks(1, "a", "c")));
        Assert.IsType<FaultOutcome.Recorded>(register.Add(TwoChunks(2, "a", "b")));
        Assert.Equal(2, register.All().Length);
        Assert.Single(register.Of(1));
    }

    [Fact]
    public void A_claim_counts_only_after_re_execution_and_the_lazy_attester_with_it()
    {
        FaultRegister register = new(_rollup.Domains);
        (Evidence proposal, Evidence attestation) = Invalid(1);
        Assert.Equal(new FaultOutcome.NeedsReexecution(Offence.InvalidChunkProposal, _rollup.ProposerOf(1)), register.Add(proposal));
        Assert.Empty(register.All());
        Assert.IsType<FaultOutcome.Recorded>(register.Add(proposal, isReexecuted: true));
        Assert.IsType<FaultOutcome.Recorded>(register.Add(attestation, isReexecuted: true));
        Assert.Equal([Offence.InvalidChunkProposal, Offence.AttestedToInvalid], register.Of(1).Select(fault => fault.Offence));
        Assert.Contains(register.Of(_rollup.Committee.Members[1]), fault => fault.Offence == Offence.AttestedToInvalid);
    }

    [Fact]
    public void Attesting_to_an_invalid_chunk_is_excused_where_the_proposer_signed_two()
    {
        FaultRegister register = new(_rollup.Domains);
        register.Add(Invalid(1).Attestation, isReexecuted: true);
        register.Add(TwoChunks(1, "a", "b"));
        Assert.Equal([Offence.DuplicateChunkProposal], register.Of(1).Select(fault => fault.Offence));
    }

    [Fact]
    public void Evidence_of_another_rollup_is_turned_away()
    {
        Evidence foreign = new Evidence.Equivocation(
            new SigningContext(1, default), Duty.ChunkProposal(1, 0), TestRollup.Digest("a"), default, TestRollup.Digest("b"), default);
        FaultRegister register = new(_rollup.Domains);
        Assert.IsType<FaultOutcome.NotProven>(register.Add(foreign));
    }

    [Fact]
    public void More_stored_evidence_than_has_room_is_all_kept_and_a_new_slot_displaces_only_the_oldest()
    {
        ulong[] own =
        [
            .. Enumerable.Range(1, 1000).Select(static slot => (ulong)slot)
                .Where(slot => _rollup.ProposerOf(slot) == _rollup.ProposerOf(1)).Take(21),
        ];
        FaultRegister register = new(_rollup.Domains);
        foreach (int piece in Enumerable.Range(0, 20 * 6))
        {
            register.Restore(TwoChunks(own[piece / 6], "a", "b", (uint)piece % 6));
        }

        Assert.Equal(20 * 6, register.All().Length);
        Assert.IsType<FaultOutcome.Recorded>(register.Add(TwoChunks(own[20], "a", "b")));
        Assert.Equal(own[1..], register.All().Select(static fault => fault.Position.Slot).Distinct());
    }

    [Fact]
    public void A_member_that_signs_everything_takes_bounded_room_and_displaces_no_other_offence()
    {
        Address faulty = _rollup.ProposerOf(1);
        ulong[] slots = [.. Enumerable.Range(1, 1000).Select(static slot => (ulong)slot)];
        ulong[] own = [.. slots.Where(slot => _rollup.ProposerOf(slot) == faulty).Take(20)];
        Evidence[] others = [Invalid(1).Proposal, TwoChunks(slots.Except(own).First(), "a", "b")];
        FaultRegister register = new(_rollup.Domains);
        Array.ForEach(others, other => register.Add(other, isReexecuted: true));

        foreach (ulong slot in own)
        {
            for (uint chunk = 0; chunk < 4; chunk++)
            {
                Assert.IsType<FaultOutcome.Recorded>(register.Add(TwoChunks(slot, "a", "b", chunk)));
            }

            Assert.IsType<FaultOutcome.NoRoom>(register.Add(TwoChunks(slot, "a", "b", chunk: 4)));
        }

        Assert.IsType<FaultOutcome.NoRoom>(register.Add(TwoChunks(own[3], "a", "b")));
        Assert.Equal((16 * 4) + 2, register.All().Length);
        Assert.All(others, other => Assert.Contains(register.All(), fault => fault.Evidence == other));
    }

    [Fact]
    public void Long_evidence_displaces_older_slots_by_its_bytes()
    {
        ulong[] own =
        [
            .. Enumerable.Range(1, 1000).Select(static slot => (ulong)slot)
                .Where(slot => _rollup.ProposerOf(slot) == _rollup.ProposerOf(1)).Take(4),
        ];
        FaultRegister register = new(_rollup.Domains);
        Assert.All(own, slot => Assert.IsType<FaultOutcome.Recorded>(AddLong(slot, 0)));
        Assert.Equal(own[2..], register.All().Select(static fault => fault.Position.Slot));

        Assert.IsType<FaultOutcome.Recorded>(AddLong(own[3], 1));
        Assert.IsType<FaultOutcome.NoRoom>(AddLong(own[3], 2));
        Assert.Equal(2, register.All().Length);

        // 20,000 hashes are above half of the room.
        FaultOutcome AddLong(ulong slot, uint chunk) => register.Add(
            new Evidence.InvalidChunk(
                _rollup.Propose(_rollup.Header(slot, chunk, transactions: 20_000)),
                new ReexecutionClaim(ReexecutionFault.BlockMismatch, Hash256.Zero)),
            isReexecuted: true);
    }

    [Fact]
    public void Records_count_duties_and_absence_only_where_there_was_something_to_sign()
    {
        PerformanceRecords records = new(maxSlots: 3);
        Address me = _rollup.Committee.Members[0];
        Address other = _rollup.Committee.Members[1];
        records.Record(1, other, SlotResult.CheckpointValid, [new MemberAttendance(me, Attendance.Missed, null), new MemberAttendance(other, Attendance.Sent, null)]);
        records.Record(1, other, SlotResult.CheckpointMissed, []);
        Assert.Equal(SlotResult.CheckpointValid, records.Of(1));
        records.Record(2, me, SlotResult.ChunksMissed, [new MemberAttendance(other, Attendance.Missed, null)]);
        records.Record(3, other, SlotResult.CheckpointMined, [new MemberAttendance(me, Attendance.Late, null), new MemberAttendance(other, Attendance.Conflicting, null)]);
        Assert.Equal(new ValidatorRecord(Sent: 0, Late: 1, Missed: 1, Invalid: 0, Proposed: 0, NotProposed: 1), records.Of(me));
        Assert.Equal(new ValidatorRecord(Sent: 1, Late: 0, Missed: 0, Invalid: 1, Proposed: 2, NotProposed: 0), records.Of(other));
        Assert.Equal(2.0 / 3, records.Of(me).FailureRatio, 3);
        records.Record(4, me, SlotResult.CheckpointMined, []);
        Assert.Null(records.Of(1));
    }

    private Evidence.Equivocation TwoChunks(ulong slot, string first, string second, uint chunk = 0)
    {
        ChunkHeader one = _rollup.Header(slot, chunk, variant: first);
        ChunkHeader two = _rollup.Header(slot, chunk, variant: second);
        return new Evidence.Equivocation(
            _rollup.Context, one.Statement.Duty, one.Hash, _rollup.Propose(one).Signature, two.Hash, _rollup.Propose(two).Signature);
    }

    private (Evidence Proposal, Evidence Attestation) Invalid(ulong slot)
    {
        ChunkHeader header = _rollup.Header(slot, 0, variant: "invalid");
        ReexecutionClaim claim = new(ReexecutionFault.BlockMismatch, TestRollup.Digest("what it should be"));
        return (
            new Evidence.InvalidChunk(_rollup.Propose(header), claim),
            new Evidence.AttestedToInvalid(_rollup.Attest(_rollup.Committee.Members[1], header), _rollup.Propose(header), claim));
    }
}
