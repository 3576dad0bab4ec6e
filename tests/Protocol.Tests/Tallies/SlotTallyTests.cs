using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tests.Tallies;

public sealed class SlotTallyTests
{
    private const ulong Slot = 3;

    private static readonly DateTimeOffset Deadline = TestRollup.Genesis;

    private readonly TestRollup _rollup = new(members: 4);
    private readonly SlotTally _tally;

    public SlotTallyTests() =>
        _tally = new SlotTally(_rollup.Context, Slot, _rollup.Committee, Deadline, locksNameBlobs: false);

    private ImmutableArray<Address> Members => _rollup.Committee.Members;

    [Fact]
    public void A_quorum_of_votes_certifies_a_view_and_a_quorum_of_commits_replaces_that_certificate()
    {
        foreach (bool isCommit in (bool[])[false, true])
        {
            Cast(Members[0], Offer(), isCommit);
            Cast(Members[1], Offer(), isCommit);
            Assert.IsType<AttestationOutcome.Duplicate>(Cast(Members[1], Offer(), isCommit));
            Assert.DoesNotContain(_tally.Views, known => known.IsCommit == isCommit);

            Cast(Members[2], Offer(), isCommit);
            ViewCertificate certificate = Assert.Single(_tally.Views);
            Assert.Equal((isCommit, Offer().Hash), (certificate.IsCommit, certificate.Proposal.Hash));
            Assert.Equal(new CertificateCheck.Valid(3), certificate.Check(_rollup.Domains, _rollup.Committee));
        }

        _tally.Add(_rollup.Certify(Offer()));
        Assert.True(Assert.Single(_tally.Views).IsCommit);
    }

    [Fact]
    public void Votes_and_commits_and_rival_proposals_do_not_add_up()
    {
        Cast(Members[0], Offer());
        Cast(Members[1], Offer());
        Cast(Members[2], Offer(), isCommit: true);
        Cast(Members[3], Offer("rival"));
        Assert.Empty(_tally.Views);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_second_ballot_in_a_view_is_evidence_and_does_not_count(bool isCommit)
    {
        Cast(Members[0], Offer("rival"), isCommit);
        Cast(Members[1], Offer(), isCommit);
        Cast(Members[2], Offer(), isCommit);
        Evidence evidence = Assert.IsType<AttestationOutcome.Conflict>(Cast(Members[0], Offer(), isCommit)).Evidence;

        Evidence sent = Assert.IsType<Decoded<Evidence>.Ok>(Evidence.Decode(evidence.Encode())).Value;
        Assert.Equal(Members[0], Assert.IsType<EvidenceVerdict.Proven>(sent.Verify(_rollup.Domains)).Offender);
        Assert.Empty(_tally.Views);
    }

    [Fact]
    public void At_most_two_votes_of_the_proposer_are_offered_until_the_view_is_certified()
    {
        Address[] others = [.. Members.Where(member => member != _tally.Proposer)];
        Cast(others[0], Offer());
        Assert.Empty(_tally.Offers);

        Array.ForEach(["", "", "second", "third"], variant => Cast(_tally.Proposer, Offer(variant)));
        Assert.Equal([Offer().Hash, Offer("second").Hash], _tally.Offers.Select(static offer => offer.Proposal.Hash));

        Cast(others[1], Offer());
        Assert.Empty(_tally.Offers);
    }

    [Fact]
    public void Outsiders_other_slots_and_other_kinds_are_not_counted()
    {
        Assert.IsType<AttestationOutcome.NotInCommittee>(Cast(_rollup.Outsider, Offer()));
        Assert.IsType<AttestationOutcome.WrongPosition>(
            Cast(Members[0], Proposal.Empty(new ViewId(Slot + 1, 0), null, default)));
        Assert.IsType<AttestationOutcome.WrongPosition>(Attest(0, Header(), AttestationKind.Stored));
    }

    [Fact]
    public void The_first_quorum_of_sign_offs_stays_and_a_second_checkpoint_is_evidence()
    {
        Array.ForEach([1, 2, 3], member => Attest(member, Header()));
        CheckpointCertificate certificate = _tally.SignOff!;
        Assert.Equal(new CertificateCheck.Valid(3), certificate.Check(_rollup.Domains, _rollup.Committee));
        Assert.IsType<AttestationOutcome.Late>(Attest(0, Header()));
        _tally.Add(_rollup.Certify(Header()));
        Assert.Same(certificate, _tally.SignOff);

        Assert.Equal(
            new EvidenceVerdict.Proven(Offence.DuplicateCheckpointAttestation, Members[1]),
            Assert.IsType<AttestationOutcome.Conflict>(Attest(1, Header("other"))).Evidence.Verify(_rollup.Domains));
    }

    [Fact]
    public void A_sign_off_after_the_deadline_counts_and_is_late_in_the_record()
    {
        Attest(0, Header());
        Attest(1, Header());
        _tally.Add(_rollup.Attest(Members[2], Header()), Members[2], Deadline.AddYears(1));
        Assert.NotNull(_tally.SignOff);
        Assert.Equal(
            [Attendance.Sent, Attendance.Sent, Attendance.Late, Attendance.Missed],
            _tally.Attendance.Select(static member => member.Attendance));
    }

    [Fact]
    public void A_stored_sign_off_wins_over_the_quorum_in_memory()
    {
        Array.ForEach([1, 2, 3], member => Attest(member, Header()));
        _tally.Restore(_rollup.Certify(Header()), Deadline);
        Assert.Equal(_rollup.Certify(Header()), _tally.SignOff);
    }

    [Fact]
    public void Lock_votes_give_a_lock_only_with_the_header_that_they_name()
    {
        Array.ForEach([0, 1, 2], member => Attest(member, Header(), AttestationKind.Locked));
        _tally.Checkpoint = Header("other");
        Assert.Null(_tally.Lock);

        _tally.Checkpoint = Header();
        Assert.Equal(_rollup.Lock(Header()), _tally.Lock);
    }

    private CheckpointHeader Header(string variant = "") =>
        _rollup.Checkpoint(_rollup.Chunks(Slot, 1, variant: variant));

    private Proposal Offer(string variant = "") => Proposal.Of(new ViewId(Slot, 0), null, [Header(variant)], true);

    private AttestationOutcome Cast(Address member, Proposal proposal, bool isCommit = false) =>
        _tally.Add(_rollup.Vote(member, proposal, isCommit), member, Deadline);

    private AttestationOutcome Attest(
        int member, CheckpointHeader header, AttestationKind kind = AttestationKind.Executed) =>
        _tally.Add(_rollup.Attest(Members[member], header, kind), Members[member], Deadline);
}
