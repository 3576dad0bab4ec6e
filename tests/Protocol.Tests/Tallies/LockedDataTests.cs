using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Tests.Proofs;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Validation;

namespace Cloud.Protocol.Tests.Tallies;

public sealed class LockedDataTests
{
    private const ulong Slot = 3;

    private static readonly LockedBlobs Blobs = new([TestRollup.Digest("blob 1"), TestRollup.Digest("blob 2")]);
    private static readonly LockedBlobs Others = new([TestRollup.Digest("compressed otherwise")]);

    private readonly TestRollup _rollup = new(members: 4);
    private readonly CheckpointHeader _header =
        new(Slot, default, 1, 2, default, default, default, default, default, 0, default, 0);

    [Fact]
    public void A_lock_needs_a_quorum_that_names_the_same_blobs_and_a_member_may_name_others_later()
    {
        SlotTally tally = NewTally();
        Assert.Null(Add(tally, Vote(0, Blobs), Vote(1, Blobs), Vote(2, Others), Vote(3, Blobs) with { Data = null }));

        Assert.IsType<AttestationOutcome.Duplicate>(
            tally.Add(Vote(2, Blobs), _rollup.Committee.Members[2], TestRollup.Genesis));
        CheckpointCertificate locked = tally.LockVotes!;
        Assert.Equal(Blobs, locked.Data!.Blobs);
        Assert.Equal(new CertificateCheck.Valid(3), locked.Check(_rollup.Domains, _rollup.Committee));
    }

    [Fact]
    public void An_older_vote_that_arrives_late_does_not_displace_the_newer_one()
    {
        SlotTally tally = NewTally();
        Assert.Null(Add(tally, Vote(0, Blobs), Vote(0, Others), Vote(1, Blobs)));
        Assert.Equal(Blobs, Add(tally, Vote(2, Blobs))!.Data!.Blobs);
    }

    [Fact]
    public void The_blobs_of_the_proposer_are_named_first_and_those_of_each_other_member_in_a_later_round()
    {
        int proposer = _rollup.Committee.IndexOf(_rollup.ProposerOf(Slot));
        CheckpointAttestation[] votes = [.. Enumerable.Range(0, 4).Select(
            place => Vote((proposer + place) % 4, new LockedBlobs([TestRollup.Digest($"blob of {place}")])))];
        SlotTally tally = NewTally();
        Add(tally, votes[1..]);
        Assert.Null(tally.FindNamed(0));
        Assert.Equal(votes[1], tally.FindNamed(4));

        Add(tally, votes[0]);
        Assert.Equal(votes, Enumerable.Range(0, 4).Select(round => tally.FindNamed((ulong)round)));
    }

    [Fact]
    public void Adjacent_faulty_members_of_a_large_committee_name_blobs_for_at_most_five_slots()
    {
        TestRollup large = new(members: 48);
        SlotTally tally = new(large.Domains.Context, Slot, large.Committee, TestRollup.Genesis, locksNameBlobs: true);
        int proposer = large.Committee.IndexOf(large.ProposerOf(Slot));
        for (int place = 0; place < 24; place++)
        {
            // The tally takes signatures as checked.
            CheckpointAttestation vote = Vote(0, place < 15 ? Others : Blobs);
            tally.Add(vote, large.Committee.Members[(proposer + place) % 48], TestRollup.Genesis);
        }

        Assert.Equal((Others, Blobs), (tally.FindNamed(1)?.Data?.Blobs, tally.FindNamed(5)?.Data?.Blobs));
    }

    [Fact]
    public void A_member_counts_for_the_blobs_of_each_member_of_the_largest_committee()
    {
        SlotTally tally = NewTally();
        LockedBlobs[] named = [.. Enumerable.Range(0, 128).Select(i => new LockedBlobs([TestRollup.Digest($"{i}")]))];
        Add(tally, [.. named.Select(blobs => Vote(0, blobs))]);
        Assert.Equal(named[^2], Add(tally, Vote(1, named[^2]), Vote(2, named[^2]))?.Data?.Blobs);
    }

    [Fact]
    public void A_member_that_names_ever_new_blobs_displaces_nobody_and_counts_for_its_newest()
    {
        SlotTally tally = NewTally();
        Add(tally, Vote(0, Blobs), Vote(1, Blobs));
        Add(tally, [.. Enumerable.Range(0, 200).Select(i => Vote(2, new LockedBlobs([TestRollup.Digest($"{i}")])))]);
        Assert.Equal(Blobs, Add(tally, Vote(2, Blobs))!.Data!.Blobs);
    }

    [Fact]
    public void A_repeated_vote_is_known_without_a_check_until_its_member_displaces_it()
    {
        SlotTally tally = NewTally();
        CheckpointAttestation[] votes =
        [
            .. Enumerable.Range(0, SlotTally.BlobsPerMember + 1)
                .Select(i => Vote(2, new LockedBlobs([TestRollup.Digest($"{i}")]))),
        ];
        Assert.False(tally.Has(votes[0]));
        Add(tally, votes);
        Assert.Equal([votes[^2]], votes.Where(vote => !tally.Has(vote with { })));
    }

    [Fact]
    public void A_vote_counts_for_nothing_if_its_blobs_are_not_signed_by_its_voter()
    {
        CheckpointAttestation borrowed = Vote(0, Blobs) with { Data = Vote(1, Blobs).Data };
        CheckpointAttestation swapped = Vote(0, Blobs) with { Data = Vote(0, Others).Data! with { Blobs = Blobs } };
        Assert.All([borrowed, swapped], vote => Assert.IsType<Validity.Rejected>(_rollup.Validate(vote).Validity));
    }

    [Fact]
    public void A_lock_is_invalid_with_other_blobs_than_its_quorum_signed()
    {
        LockCertificate locked = Lock();
        Assert.IsType<CertificateCheck.Valid>(locked.Check(_rollup.Domains, _rollup.Committee));
        LockCertificate forged = locked with { Data = locked.Data! with { Blobs = Others } };
        Assert.IsType<CertificateCheck.WrongSigner>(forged.Check(_rollup.Domains, _rollup.Committee));
    }

    [Fact]
    public void The_blobs_survive_encoding_and_a_restart_of_the_tally()
    {
        Assert.Equal(Vote(0, Blobs), RoundTrip(Vote(0, Blobs)));
        Assert.Equal(Blobs.VersionedHashes, RoundTrip(Lock()).Data!.Blobs.VersionedHashes.AsEnumerable());
        Assert.Equal(Lock(), RoundTrip(Lock()));

        SlotTally restarted = NewTally();
        restarted.Restore(RoundTrip(Certify()), TestRollup.Genesis);
        Assert.Equal(Lock(), restarted.Lock);

        // Only lock votes have that part.
        byte[] executed = (Vote(0, Blobs) with { Attestation = AttestationKind.Executed }).Encode();
        Assert.IsType<Decoded<CheckpointAttestation>.Refused>(CheckpointAttestation.Decode(executed));
    }

    [Fact]
    public void A_vote_with_the_most_blobs_fits_the_limit_of_its_encoding()
    {
        LockedBlobs most = new([.. Enumerable.Repeat(TestRollup.Digest("blob"), LockedBlobs.MaxBlobs)]);
        Assert.Equal(Vote(0, most), RoundTrip(Vote(0, most)));
    }

    [Fact]
    public void A_proof_of_locked_is_written_as_released_verifiers_read_it()
    {
        SampleProof sample = new();
        ProofRung.Locked plain = Assert.IsType<ProofRung.Locked>(sample.Locked.Rungs[^1]);
        ProofRung.Locked named = plain with { Certificate = plain.Certificate with { Data = Lock().Data } };
        Assert.Equal(
            TransactionProofJson.Write(sample.Locked),
            TransactionProofJson.Write(sample.Locked with { Rungs = [.. sample.Locked.Rungs[..^1], named] }));
    }

    private static T RoundTrip<T>(T message)
        where T : IMessage<T> => Assert.IsType<Decoded<T>.Ok>(T.Decode(message.Encode())).Value;

    private SlotTally NewTally() =>
        new(_rollup.Context, Slot, _rollup.Committee, TestRollup.Genesis, locksNameBlobs: true)
        {
            Checkpoint = _header,
        };

    private CheckpointCertificate? Add(SlotTally tally, params CheckpointAttestation[] votes)
    {
        foreach (CheckpointAttestation vote in votes)
        {
            Address signer = Assert.IsType<Validity.Accepted>(_rollup.Validate(vote).Validity).Signer;
            tally.Add(vote, signer, TestRollup.Genesis);
        }

        return tally.LockVotes;
    }

    private CheckpointAttestation Vote(int member, LockedBlobs blobs)
    {
        Address voter = _rollup.Committee.Members[member];
        DataVote data = new(blobs, _rollup.Sign(voter, blobs.MessageOf(_rollup.Context, Slot, _header.Hash)));
        return _rollup.Attest(voter, _header, AttestationKind.Locked) with { Data = data };
    }

    private CheckpointCertificate Certify() =>
        Add(NewTally(), Vote(0, Blobs), Vote(1, Blobs), Vote(2, Blobs))!;

    private LockCertificate Lock() => new(_rollup.Context, _header, Certify().Signers) { Data = Certify().Data };
}
