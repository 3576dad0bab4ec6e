using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tests.Signing;

public sealed class SlashingProtectionTests
{
    private static readonly Address Key = Address.Parse("0x" + new string('1', 40));
    private static readonly SigningDomains Domains = new(new SigningContext(7, Key));
    private static readonly Hash256 One = Keccak256.Hash("one"u8);
    private static readonly Hash256 Two = Keccak256.Hash("two"u8);
    private static readonly Hash256 Three = Keccak256.Hash("three"u8);

    private static readonly VotingState Voted = new(
        new Statement(Duty.ChunkAttestation(5, Key, 2, AttestationKind.Vote), Two),
        new Statement(Duty.ChunkAttestation(5, Key, 1, AttestationKind.Commit), One),
        SkippedBefore: 4,
        UnknownBefore: 0);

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
    public void An_earlier_flashblock_is_refused_as_a_conflict()
    {
        _key.Decide(Duty.Flashblock(3, 0, 1), Two);
        Assert.False(Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(Duty.Flashblock(3, 0, 0), Two)).IsOvertaken);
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
    public void Attestations_of_a_locked_slot_give_way_to_a_watermark_when_a_later_slot_is_attested()
    {
        Duty[] Attestations(ulong slot, uint chunk) =>
        [
            Duty.FlashblockAttestation(slot, Key, chunk, 0),
            Duty.ChunkAttestation(slot, Key, chunk, AttestationKind.Executed),
        ];
        void Expect<T>(ulong slot, uint chunk) =>
            Assert.All(Attestations(slot, chunk), duty => Assert.IsType<T>(_key.Decide(duty, One)));

        Expect<ProtectionOutcome.Recorded>(1, 0);
        _key.Decide(Vote(1), One);
        Expect<ProtectionOutcome.Recorded>(1, 1);
        Expect<ProtectionOutcome.Recorded>(2, 0);
        Expect<ProtectionOutcome.Recorded>(3, 0);

        _key.Load(_key.Watermarks, Stored(), 0);
        Assert.Equal(Vote(1), Assert.Single(_key.Records.Keys, static duty => duty.Slot == 1));
        Assert.All(
            Attestations(1, 0),
            duty => Assert.True(Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(duty, Two)).IsOvertaken));

        // That slot has no lock.
        Expect<ProtectionOutcome.Repeated>(2, 0);
    }

    [Fact]
    public void A_key_that_signs_batches_still_signs_those_of_a_locked_slot()
    {
        SlashingProtection key = Open(signsBatches: true);
        key.Decide(Vote(1), One);
        key.Decide(Duty.ChunkAttestation(2, Key, 0, AttestationKind.Executed), One);
        Assert.IsType<ProtectionOutcome.Recorded>(
            key.Decide(Duty.ChunkAttestation(1, Key, 1, AttestationKind.Stored), Two));
    }

    [Fact]
    public void A_new_key_has_no_unknown_past_and_a_restart_keeps_its_votes()
    {
        _key.Load(default, [], 0);
        Assert.Equal(VotingState.New, _key.Voting);

        _key.Decide(Duty.ChunkProposal(20, 0), One);
        _key.Load(_key.Watermarks, Stored(), 0, voting: Voted);
        Assert.Equal(Voted, _key.Voting);
    }

    [Theory]
    [InlineData(0UL, 7UL)]
    [InlineData(9UL, 9UL)]
    public void A_ledger_of_the_lock_protocol_starts_as_restored_above_all_its_records(ulong watermark, ulong unknown)
    {
        SignedDuty[] records = [new(Vote(4), One), new(Duty.SlotEntry(6), Two)];
        _key.Load(default(SigningWatermarks).RaisedTo(watermark), records, 0);
        Assert.Equal(VotingState.New.AsUsed() with { UnknownBefore = unknown }, _key.Voting);
        Assert.Equal(5UL, _key.LockedBefore);
    }

    [Fact]
    public void A_restore_makes_the_past_unknown_and_a_later_start_does_not_undo_that()
    {
        _key.Load(default, [], signFrom: 20, voting: Voted);
        Assert.Equal(Voted with { UnknownBefore = 20 }, _key.Voting);

        _key.Load(_key.Watermarks, [], signFrom: 10, voting: _key.Voting);
        Assert.Equal((new ViewId(20, 0), new ViewId(20, 0)), (_key.Voting.Unvoted, _key.Voting.Uncommitted));
    }

    [Theory]
    [InlineData(true, false, 0UL)]
    [InlineData(false, true, 0UL)]
    [InlineData(false, false, 7UL)]
    [InlineData(true, true, 7UL)]
    public void A_vote_a_commit_or_a_skip_in_an_export_makes_another_database_sit_out_but_not_its_own(
        bool hasVoted, bool hasCommitted, ulong skippedBefore)
    {
        VotingState state = new(hasVoted ? Voted.Voted : null, hasCommitted ? Voted.Committed : null, skippedBefore, 0);
        _key.Keep(state);
        byte[] file = SigningInterchange.Write(SigningHistory.Of(Domains.Context, [_key.Export(Key)]));
        ValidatorHistory history =
            Assert.IsType<InterchangeReading.Ok>(SigningInterchange.Read(file)).History.Validators.Single();
        Assert.Equal(
            new[] { state.Voted, state.Committed }.OfType<Statement>()
                .Select(static one => new SignedDuty(one.Duty, Domains.Digest(one))).OrderBy(static one => one.Duty),
            history.Signed);

        SlashingProtection moved = Open();
        Assert.Null(moved.RefuseImport(history, 9));
        moved.Import(history, 9);
        moved.Import(history, 30);
        _key.Import(history, 9);
        Assert.Equal(VotingState.New with { UnknownBefore = 9 }, moved.Voting);
        Assert.Equal(state, _key.Voting);
    }

    [Fact]
    public void An_export_keeps_a_vote_and_a_commit_below_the_watermarks()
    {
        _key.Keep(Voted);
        _key.Decide(Duty.ChunkProposal(40, 0), One);
        ValidatorHistory history = SigningHistory.Of(Domains.Context, [_key.Export(Key)]).Validators.Single();
        Assert.Equal(2, history.Signed.Count(static one => one.Duty.Slot == 5));
    }

    [Fact]
    public void An_old_slot_is_signed_off_once_however_late_it_closes_unless_the_key_has_locked_beyond_it()
    {
        _key.Decide(Vote(2), One);
        _key.Decide(Duty.ChunkProposal(40, 0), One);
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(SignOff(1), One));
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(SignOff(3), One));

        _key.Decide(Duty.ChunkProposal(50, 0), One);
        Assert.IsType<ProtectionOutcome.Repeated>(_key.Decide(SignOff(3), One));
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(SignOff(3), Two));
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Vote(3), One));
    }

    [Fact]
    public void A_key_that_locks_nothing_keeps_no_more_sign_offs_than_the_longest_backlog_has()
    {
        for (ulong slot = 3; slot <= BacklogRules.MostSlots + 4; slot++)
        {
            Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(SignOff(slot), One));
        }

        _key.Decide(Duty.ChunkProposal(BacklogRules.MostSlots + 9, 0), One);
        Assert.Contains(SignOff(4), _key.Records.Keys);
        Assert.DoesNotContain(SignOff(3), _key.Records.Keys);
        Assert.IsType<ProtectionOutcome.Refused>(_key.Decide(SignOff(3), Two));
    }

    [Fact]
    public void A_sign_off_of_a_later_slot_counts_against_a_chain_that_lacks_it()
    {
        CheckpointHeader child = new(6, One, 1, 1, Three, Three, Three, default, default, 0, Key, 0);
        _key.Decide(SignOff(6), Domains.Digest(new Statement(SignOff(6), child.Hash)));
        Assert.True(_key.HasSignedOffOnly(5, [child]));
        Assert.False(_key.HasSignedOffOnly(5, []));
        Assert.True(_key.HasSignedOffOnly(6, []));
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
        Assert.Equal(8UL, _key.Voting.UnknownBefore);
    }

    [Fact]
    public void A_history_from_the_far_future_is_refused()
    {
        ValidatorHistory history = new(Key, default, [new SignedDuty(Duty.CheckpointProposal(100), One)]);
        Assert.NotNull(_key.RefuseImport(history, 8));
        Assert.Null(_key.RefuseImport(history, 101));
    }

    private static Duty SignOff(ulong slot) => Duty.CheckpointAttestation(slot, AttestationKind.Executed);

    private static Duty Vote(ulong slot) => Duty.CheckpointAttestation(slot, AttestationKind.Locked);

    private static SlashingProtection Open(bool signsBatches = false) =>
        new(Domains, inclusionWindow: 2)
        {
            SignsBatches = signsBatches,
        };

    private SignedDuty[] Stored() => [.. _key.Records.Select(static pair => new SignedDuty(pair.Key, pair.Value))];
}
