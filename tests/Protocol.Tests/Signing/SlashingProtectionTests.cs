using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Signing;

namespace Cloud.Protocol.Tests.Signing;

public sealed class SlashingProtectionTests
{
    private static readonly Address Key = Address.Parse("0x" + new string('1', 40));
    private static readonly SigningDomains Domains = new(new SigningContext(7, Key));
    private static readonly Hash256 One = Keccak256.Hash("one"u8);
    private static readonly Hash256 Two = Keccak256.Hash("two"u8);
    private static readonly Hash256 Three = Keccak256.Hash("three"u8);

    private readonly SlashingProtection _key = Open();

    [Fact]
    public void A_position_takes_one_digest_also_after_a_restart()
    {
        Duty duty = Duty.CheckpointProposal(3);
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(duty, One));
        SlashingProtection restarted = Open();
        restarted.Load(_key.Watermarks, _key.Records.Select(pair => new SignedDuty(pair.Key, pair.Value)), 0);
        Assert.All([_key, restarted], key =>
        {
            Assert.IsType<ProtectionOutcome.Repeated>(key.Decide(duty, One));
            Assert.False(Assert.IsType<ProtectionOutcome.Refused>(key.Decide(duty, Two)).IsOvertaken);
        });
    }

    [Fact]
    public void A_key_that_sits_out_repeats_the_vote_for_its_lock_and_nothing_else()
    {
        Duty vote = Duty.CheckpointAttestation(3, AttestationKind.Locked);
        _key.Load(default, [new(vote, One), new(Duty.CheckpointProposal(3), One)], signFrom: 6);

        Assert.IsType<ProtectionOutcome.Repeated>(_key.Decide(vote, One));
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(vote, Two));
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(Duty.CheckpointProposal(3), One));
        Assert.IsType<ProtectionOutcome.Refused>(
            _key.Decide(Duty.CheckpointAttestation(4, AttestationKind.Locked), One));
    }

    [Fact]
    public void Loading_drops_a_record_that_was_not_stored()
    {
        _key.Decide(Duty.CheckpointProposal(3), One);
        _key.Load(default, [], 0);
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Duty.CheckpointProposal(3), Two));
    }

    [Fact]
    public void A_later_flashblock_rules_out_earlier_ones_with_a_single_record()
    {
        _key.Decide(Duty.FlashblockAttestation(3, Key, 0, 0), One);
        _key.Decide(Duty.FlashblockAttestation(3, Key, 0, 2), One);
        ProtectionOutcome earlier = _key.Decide(Duty.FlashblockAttestation(3, Key, 0, 1), One);
        Assert.True(Assert.IsType<ProtectionOutcome.Refused>(earlier).IsOvertaken);
        Assert.Single(_key.Records);
        Assert.Equal([null, null, One], _key.Export(Key).Signed.Select(signed => signed.SigningRoot));
    }

    [Fact]
    public void An_earlier_flashblock_is_signed_again_only_with_its_kept_digest()
    {
        SlashingProtection key = Open(kept: One);
        key.Decide(Duty.Flashblock(3, 0, 1), Two);
        Assert.IsType<ProtectionOutcome.Repeated>(key.Decide(Duty.Flashblock(3, 0, 0), One));
        Assert.False(Assert.IsType<ProtectionOutcome.Refused>(key.Decide(Duty.Flashblock(3, 0, 0), Two)).IsOvertaken);
    }

    [Fact]
    public void Watermarks_follow_four_slots_behind_and_the_lock_stays()
    {
        _key.Decide(Vote(2), One);
        _key.Decide(Duty.CheckpointProposal(20), One);
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(Duty.CheckpointProposal(15), One));
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Duty.CheckpointProposal(16), One));
        Assert.Contains(Vote(2), _key.Records.Keys);
    }

    [Fact]
    public void A_slot_is_left_by_a_later_entry_unless_it_holds_the_lock()
    {
        _key.Decide(Vote(4), One);
        _key.Decide(Duty.SlotEntry(6), One);
        Assert.Equal((false, true, false), (_key.HasLeft(4, One), _key.HasLeft(5, One), _key.HasLeft(6, One)));
    }

    [Fact]
    public void A_key_that_has_attested_only_descendants_still_votes_also_after_a_restart()
    {
        AttestCheckpoint(6, Two, parentSlot: 5, One);
        AttestCheckpoint(7, Three, parentSlot: 6, Two);
        SlashingProtection restarted = Open();
        restarted.Load(
            _key.Watermarks, Stored(), 0, parents: _key.Parents.Select(static one => (one.Key, one.Value)));
        Assert.All([_key, restarted], key =>
        {
            Assert.False(key.HasLeft(5, One));
            Assert.IsType<ProtectionOutcome.Recorded>(VoteFor(key, 5, One));
            Assert.IsType<ProtectionOutcome.Recorded>(VoteFor(key, 6, Two));
            Assert.Equal([7UL], key.Parents.Keys);
        });
    }

    [Theory]
    [InlineData(4UL)] // It skips the slot.
    [InlineData(5UL)] // It builds on a prefix of the slot.
    [InlineData(6UL)] // The key does not know what its parent builds on.
    public void A_key_that_has_attested_what_may_not_descend_does_not_vote(ulong parentSlot)
    {
        AttestCheckpoint(7, Three, parentSlot, Two);
        Assert.True(_key.HasLeft(5, One));
        Assert.IsType<ProtectionOutcome.Refused>(VoteFor(_key, 5, One));
    }

    [Fact]
    public void A_descendant_does_not_make_up_for_a_view_change_a_prefix_or_a_later_vote()
    {
        Duty[] later = [Duty.SlotEntry(7), Duty.CheckpointAttestation(7, PrefixKinds.EndingWith(0)), Vote(6)];
        Assert.All(later, duty =>
        {
            _key.Load(default, [], 0);
            AttestCheckpoint(6, Two, parentSlot: 5, One);
            Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(duty, Three));
            Assert.IsType<ProtectionOutcome.Refused>(VoteFor(_key, 5, One));
        });
    }

    [Fact]
    public void A_stored_attestation_without_its_parent_leaves_all_earlier_slots()
    {
        AttestCheckpoint(6, Two, parentSlot: 5, One);
        _key.Load(_key.Watermarks, Stored(), 0);
        Assert.IsType<ProtectionOutcome.Refused>(VoteFor(_key, 5, One));
    }

    [Fact]
    public void A_key_does_not_vote_in_a_slot_that_it_has_left()
    {
        _key.Decide(Duty.SlotEntry(6), One);
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(Vote(5), One));
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Vote(6), One));
    }

    [Fact]
    public void An_attestation_that_skips_the_lock_is_refused_and_not_recorded()
    {
        _key.Decide(Vote(5), One);
        LockGround ground = new(6, [new LockStep(new LockPoint(new LockRank(4, 1), Two), true)]);
        Duty duty = Duty.ChunkAttestation(6, Key, 0, AttestationKind.Executed);
        Assert.Equal(LockRefusal.BelowLock, _key.Refuse(ground));
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(duty, One, ground));
        Assert.DoesNotContain(duty, _key.Records.Keys);
    }

    [Theory]
    [InlineData(18UL, 19UL, false)]
    [InlineData(18UL, 20UL, true)]
    [InlineData(20UL, 0UL, true)]
    public void A_restored_key_skips_forgotten_slots_only_once_they_have_lapsed(
        ulong from, ulong lapsedBefore, bool isSigned)
    {
        _key.Load(default, [], signFrom: 20);
        LockStep parent = new(new LockPoint(new LockRank(from - 1, 1), Two), true);
        LockGround ground = new(30, [parent]) { LandsFrom = 30, Skipped = new(from, 30, new(from, lapsedBefore)) };
        Assert.Null(_key.Refuse(ground));
        Assert.Equal(isSigned, _key.Refuse(ground with { IsCheckpoint = true }) is null);
        Assert.Equal(isSigned, _key.Refuse(ground with { IsLockVote = true }) is null);
    }

    [Theory]
    [InlineData(5UL, 5UL, false)]
    [InlineData(6UL, 9UL, false)]
    [InlineData(5UL, 6UL, true)]
    public void A_lock_vote_skips_an_own_vote_only_once_its_slot_has_lapsed(ulong from, ulong before, bool isSigned)
    {
        _key.Decide(Vote(5), One);
        LockGround ground = new(9, []) { IsLockVote = true, Skipped = new(5, 9, new LapsedSlots(from, before)) };
        Assert.Equal(isSigned, _key.Decide(Vote(9), Two, ground) is ProtectionOutcome.Recorded);
    }

    [Theory]
    [InlineData(0UL)]
    [InlineData(40UL)]
    public void A_recorded_lock_vote_is_repeated_although_the_skipped_slots_have_not_lapsed(ulong signFrom)
    {
        // L1 is away, so no slot lapses while the watermark rises.
        LockGround ground = new(30, []) { IsLockVote = true, Skipped = new(1, 30, default) };
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Vote(30), One, ground));
        _key.Decide(Duty.SlotEntry(32), One);
        _key.Load(_key.Watermarks, [.. _key.Records.Select(pair => new SignedDuty(pair.Key, pair.Value))], signFrom);

        Assert.Null(_key.Refuse(ground));
        Assert.IsType<ProtectionOutcome.Repeated>(_key.Decide(Vote(30), One, ground));
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(Vote(30), Two, ground));
        LockGround later = new(41, []) { IsLockVote = true, Skipped = new(1, 41, default) };
        Assert.Equal(LockRefusal.PassesOpenSlot, _key.Refuse(later));
    }

    [Fact]
    public void A_later_lock_does_not_free_a_key_to_attest_past_an_earlier_one()
    {
        _key.Decide(Vote(3), One);
        _key.Decide(Vote(6), One);
        LockStep parent = new(new LockPoint(new LockRank(2, 1), Two), true);
        LockGround ground = new(5, [parent]) { IsCheckpoint = true, LandsFrom = 5, Skipped = new(3, 5, default) };
        Assert.Equal(LockRefusal.PassesOpenSlot, _key.Refuse(ground));
    }

    [Fact]
    public void A_key_that_has_never_voted_does_not_wait_for_its_own_watermark()
    {
        _key.Decide(Duty.CheckpointProposal(20), One);
        _key.Load(_key.Watermarks, [], 0);
        Assert.Null(_key.Refuse(new LockGround(20, []) { IsLockVote = true, Skipped = new(0, 20, default) }));
    }

    [Fact]
    public void A_view_change_message_stays_the_same_when_more_slots_lapse()
    {
        _key.Decide(Duty.CheckpointAttestation(5, AttestationKind.Executed), One);
        LapsedSlots lapsed = new(5, 6);
        Assert.Equal((6UL, 0UL), (_key.UnlockedFromOf(7, default), _key.UnlockedFromOf(7, lapsed)));
        _key.Decide(Duty.SlotEntry(7), Domains.Digest(SignedEntry.StatementOf(7, 6)));
        Assert.Equal(6UL, _key.UnlockedFromOf(7, lapsed));
    }

    [Fact]
    public void A_view_change_message_is_signed_only_if_it_covers_a_vote_since_the_start()
    {
        Assert.False(_key.MaySignEntry(6));
        _key.Decide(Vote(5), One);
        Assert.Equal((false, true), (_key.MaySignEntry(5), _key.MaySignEntry(6)));
    }

    [Fact]
    public void Only_an_import_that_adds_something_makes_the_key_sit_out()
    {
        _key.Decide(Vote(5), One);
        SigningWatermarks before = _key.Watermarks;
        _key.Import(_key.Export(Key), 8);
        Assert.Equal(before, _key.Watermarks);
        _key.Import(new ValidatorHistory(Key, default, [new SignedDuty(Duty.CheckpointProposal(6), One)]), 8);
        Assert.Equal((8UL, 9UL), (_key.Watermarks.CheckpointAttestations, _key.Watermarks.Checkpoints));
        Assert.False(_key.MaySignEntry(9));
    }

    [Fact]
    public void A_history_from_the_far_future_is_refused()
    {
        ValidatorHistory history = new(Key, default, [new SignedDuty(Duty.CheckpointProposal(100), One)]);
        Assert.NotNull(_key.RefuseImport(history, 8));
        Assert.Null(_key.RefuseImport(history, 101));
    }

    private static Duty Vote(ulong slot) => Duty.CheckpointAttestation(slot, AttestationKind.Locked);

    private static SlashingProtection Open(Hash256? kept = null) =>
        new(Domains, new CommitteeRules(32, 4, 2, 2), inclusionWindow: 2, _ => kept);

    private static ProtectionOutcome VoteFor(SlashingProtection key, ulong slot, Hash256 checkpoint) =>
        key.Decide(Vote(slot), Domains.Digest(new Statement(Vote(slot), checkpoint)));

    private SignedDuty[] Stored() => [.. _key.Records.Select(static pair => new SignedDuty(pair.Key, pair.Value))];

    private void AttestCheckpoint(ulong slot, Hash256 checkpoint, ulong parentSlot, Hash256 parent)
    {
        Statement statement = new(Duty.CheckpointAttestation(slot, AttestationKind.Executed), checkpoint);
        LockStep below = new(new LockPoint(new LockRank(parentSlot, 1), parent), true);
        LockGround ground = new(slot, [below]) { IsCheckpoint = true, LandsFrom = slot };
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(statement.Duty, Domains.Digest(statement), ground));
    }
}
