using System.Text;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Validation;

namespace Cloud.Protocol.Tests.Locks;

/// <summary>Attestations of a slot's first chunks: how they are counted, and what they oblige a key to.</summary>
public sealed class PrefixTests
{
    private const ulong Slot = 5;
    private const uint Index = 2;
    private static readonly Hash256 One = TestRollup.Digest("one");
    private static readonly Hash256 Two = TestRollup.Digest("two");

    private readonly TestRollup _rollup = new();
    private readonly SlashingProtection _key;
    private readonly ChunkHeader _chunk;
    private readonly ChunkTally _tally;

    public PrefixTests()
    {
        _key = Open();
        _chunk = _rollup.Header(Slot, Index);
        _tally = new ChunkTally(_rollup.Context, Slot, _rollup.ProposerOf(Slot), Index, _rollup.Committee);
        _tally.Add(_rollup.Validate(_rollup.Propose(_chunk)));
    }

    [Fact]
    public void A_member_that_leaves_the_prefix_out_does_not_prevent_its_certificate()
    {
        Count(_rollup.Attest(Member(0), _chunk), Attest(1, One), Attest(2, One));
        Assert.NotNull(_tally.Certificate(AttestationKind.Executed));
        Assert.Null(_tally.Prefix);

        Count(Attest(3, One));
        CheckpointCertificate certificate = _tally.Prefix!;
        Assert.Equal(new Statement(Prefix(Index), One), certificate.Statement);
        Assert.IsType<CertificateCheck.Valid>(certificate.Check(_rollup.Domains, _rollup.Committee));
        Assert.Equal(certificate, Decoded(certificate));
    }

    [Fact]
    public void Two_prefixes_of_one_length_are_evidence()
    {
        Evidence evidence = Assert.Single(Count(Attest(1, One), Attest(1, Two)).Evidence);
        Assert.Equal(Member(1), Assert.IsType<EvidenceVerdict.Proven>(evidence.Verify(_rollup.Domains)).Offender);
        Assert.Equal(Prefix(Index), Decoded(evidence).Position);
    }

    [Fact]
    public void An_attestation_travels_with_its_prefix_and_is_rejected_with_that_of_another_member()
    {
        Assert.Equal(Attest(1, One), Decoded(Attest(1, One)));
        Assert.IsType<Validity.Rejected>(
            _rollup.Validate(Attest(1, One) with { Prefix = Attest(2, One).Prefix }).Validity);
    }

    [Fact]
    public void A_key_signs_each_length_once_and_in_order_with_one_record_also_after_an_export()
    {
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Prefix(0), One));
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Prefix(2), Two));
        Assert.Single(_key.Records);

        byte[] json = SigningInterchange.Write(SigningHistory.Of(_rollup.Context, [_key.Export(Member(0))]));
        SlashingProtection moved = Open();
        moved.Import(Assert.IsType<InterchangeReading.Ok>(SigningInterchange.Read(json)).History.Validators[0], 0);
        Assert.All([_key, moved], static key =>
        {
            Assert.IsType<ProtectionOutcome.Refused>(key.Decide(Prefix(0), Two));
            Assert.IsType<ProtectionOutcome.Refused>(key.Decide(Prefix(2), One));
            Assert.IsType<ProtectionOutcome.Repeated>(key.Decide(Prefix(2), Two));
            Assert.IsType<ProtectionOutcome.Recorded>(
                key.Decide(Duty.CheckpointAttestation(Slot, AttestationKind.Executed), One));
        });

        string tooLong = Encoding.UTF8.GetString(json).Replace("\"2\"", "\"128\"", StringComparison.Ordinal);
        Assert.IsType<InterchangeReading.Refused>(SigningInterchange.Read(Encoding.UTF8.GetBytes(tooLong)));
    }

    [Fact]
    public void A_prefix_leaves_earlier_slots_and_counts_in_a_view_change_until_its_slot_has_lapsed()
    {
        _key.Decide(Prefix(0), One);
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(Vote(Slot - 1), One));
        Assert.Equal(Slot + 1, _key.UnlockedFromOf(Slot + 2, default));
        Assert.Equal(0UL, _key.UnlockedFromOf(Slot + 2, new LapsedSlots(Slot, Slot + 1)));
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Vote(Slot), One));
    }

    [Fact]
    public void A_voter_attests_no_prefix_that_skips_its_lock_or_is_of_the_slot_of_its_lock()
    {
        VoteFor(One);
        LockStep below = new(new LockPoint(new LockRank(Slot - 1, 1), Two), true);
        Assert.Equal(LockRefusal.BelowLock, _key.Refuse(new LockGround(Slot + 1, [below]) { IsPrefix = true }));
        Assert.Equal(LockRefusal.SlotLeft, _key.Refuse(new LockGround(Slot, [below]) { IsPrefix = true }));
    }

    [Fact]
    public void Another_prefix_of_its_slot_on_L1_frees_a_voter_only_when_no_lock_can_replace_it()
    {
        LockStep prefix = new(new LockPoint(new LockRank(Slot, 1), Two), true) { IsReplaceable = true };
        Assert.Null(Refuse(prefix));

        VoteFor(One);
        Assert.Equal(LockRefusal.BelowLock, Refuse(prefix));
        Assert.Null(Refuse(prefix with { IsReplaceable = false }));
        Assert.Null(Refuse(prefix with { Point = prefix.Point with { Hash = One } }));
        Assert.Null(Refuse(new LockStep(new LockPoint(new LockRank(Slot + 1, 1), default), true), prefix));

        LockRefusal? Refuse(params LockStep[] below) =>
            _key.Refuse(new LockGround(Slot + 20, [.. below]) { IsCheckpoint = true, LandsFrom = Slot + 20 });
    }

    private static Duty Prefix(uint chunk) => Duty.CheckpointAttestation(Slot, PrefixKinds.EndingWith(chunk));

    private static Duty Vote(ulong slot) => Duty.CheckpointAttestation(slot, AttestationKind.Locked);

    private static T Decoded<T>(T message)
        where T : IMessage<T> => Assert.IsType<Decoded<T>.Ok>(T.Decode(message.Encode())).Value;

    private SlashingProtection Open() => new(_rollup.Domains, new CommitteeRules(32, 4, 2, 2), 2, static _ => null);

    private Address Member(int place) => _rollup.Committee.Members[place];

    private void VoteFor(Hash256 checkpoint) =>
        _key.Decide(Vote(Slot), _rollup.Domains.Digest(new Statement(Vote(Slot), checkpoint)));

    private ChunkAttestation Attest(int place, Hash256 prefix) => _rollup.Attest(Member(place), _chunk) with
    {
        Prefix = new PrefixAttestation(prefix, _rollup.Sign(Member(place), new Statement(Prefix(Index), prefix))),
    };

    private AttestationResult<ChunkCertificate> Count(params ChunkAttestation[] attestations) =>
        _tally.Add([.. attestations.Select(_rollup.Validate)], TestRollup.Genesis);
}
