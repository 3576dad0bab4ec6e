using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tests.Voting;

/// <summary>The rules that the search leaves out: those about L1, epochs, repairs and waits.</summary>
public sealed class VotingRulesTests
{
    private readonly SmallRollup _rollup = new();
    private readonly Proposal _first;

    // Slot 1 is final, and slot 9 is running.
    private readonly Situation _closed;

    public VotingRulesTests()
    {
        _first = _rollup.Propose(new ViewId(1, 0), null, "", "1a", isLast: true);
        CertifiedViews views = CertifiedViews.None.With(SmallRollup.Certify(_first, isCommit: true));
        _closed = _rollup.Start with
        {
            Building = 9,
            OverdueBefore = 9,
            Chain = new ChainStanding { Views = views, Closed = _rollup.FindClosed(views), Unposted = 1 },
        };
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_final_slot_is_given_up_at_once_only_for_keys_that_have_forgotten_it(bool areRestored)
    {
        SkipRange standIn = new(areRestored ? default : new ViewId(1, 0), 8, SkipKind.StandIn);
        Situation now = _closed with
        {
            Chain = _closed.Chain with { LapsedBefore = 5 },
            Skips = _rollup.Committee.Members.TakeLast(2)
                .Aggregate(SkipBook.Empty, (book, member) => book.With(member, standIn)),
        };

        Assert.Equal(areRestored, _rollup.Decide(VotingState.New, now).SignOffs.IsEmpty);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_chain_rests_on_a_proposal_without_a_chunk_only_once_that_is_final(bool isFinal)
    {
        Proposal empty = Proposal.Empty(new ViewId(8, 0), null, _rollup.Start.Head);
        Situation now = _rollup.Start with
        {
            Chain = new() { Views = CertifiedViews.None.With(SmallRollup.Certify(empty, isFinal)) },
            Building = 9,
            OverdueBefore = 9,
            Built = 9,
        };
        VotingRules proposer = new(_rollup.Committee.ProposerAt(9), VotingState.New, now);
        Assert.Equal(isFinal, proposer.Decide(new HashSet<Hash256>(), lockedBefore: 0).Vote is null);
    }

    [Theory]
    [InlineData(6UL, true)]
    [InlineData(7UL, false)]
    public void An_overdue_slot_is_committed_only_if_no_earlier_process_can_have_skipped_it(ulong start, bool commits)
    {
        Proposal empty = Proposal.Empty(new ViewId(8, 0), null, _rollup.Start.Head);
        Situation now = _rollup.Start with
        {
            Chain = new() { Views = CertifiedViews.None.With(SmallRollup.Certify(empty)) },
            Building = 9,
            OverdueBefore = 9,
            ListensSince = start,
            FirstAfterStart = start + 2,
        };
        Assert.Equal(commits, _rollup.Decide(VotingState.New.AsUsed(), now).Commit is not null);
    }

    [Theory]
    [InlineData(2UL, 0UL, 0UL)]
    [InlineData(2UL, 0UL, 1UL, 2UL)]
    [InlineData(4UL, 0UL, 2UL)]
    [InlineData(22UL, 20UL, 5UL, 9UL)]
    public void A_jump_over_a_slot_counts_as_a_start_and_none_takes_a_start_back(ulong first, params ulong[] seen)
    {
        Situation? now = null;
        foreach (ulong slot in seen)
        {
            now = _rollup.Start with { Building = slot, FirstAfterStart = Situation.FindFirstAfterStart(now, slot) };
        }

        Assert.Equal(first, now?.FirstAfterStart);
    }

    [Fact]
    public void A_forgotten_slot_is_given_up_once_L1_has_settled_its_window()
    {
        Situation now = _closed with
        {
            Chain = _closed.Chain with { LapsedBefore = 1 },
            Skips = _rollup.Committee.Members.TakeLast(2).Aggregate(
                SkipBook.Empty,
                static (book, member) => book.With(member, new SkipRange(default, 8, SkipKind.StandIn))),
        };

        Assert.NotEmpty(_rollup.Decide(VotingState.New, now).SignOffs);
        Situation lapsed = now with { Chain = now.Chain with { LapsedBefore = 2 } };
        Assert.Empty(_rollup.Decide(VotingState.New, lapsed).SignOffs);
    }

    [Theory]
    [InlineData(0UL, false, false, false)]
    [InlineData(0UL, true, false, true)]
    [InlineData(1UL, false, false, true)]
    [InlineData(1UL, false, true, false)]
    [InlineData(0UL, true, true, false)]
    public void A_sign_off_waits_while_its_parent_has_a_wrong_body_or_a_stranger_can_post_one(
        ulong windowsOpenFrom, bool isOwn, bool hasWrongBody, bool signs)
    {
        Situation now = _closed with
        {
            WindowsOpenFrom = windowsOpenFrom,
            IsOwnKey = _ => isOwn,
            Chain = _closed.Chain with
            {
                Closed = [_closed.Chain.Closed[0] with { UnpostedParent = 0 }],
                HasWrongBody = hasWrongBody,
            },
        };

        Assert.Equal(signs, !_rollup.Decide(VotingState.New, now).SignOffs.IsEmpty);
    }

    [Fact]
    public void A_clock_that_jumps_beyond_the_known_committees_makes_no_member_skip_its_future()
    {
        Address member = _rollup.Committee.Members[0];
        Situation jumped = _rollup.Start with { Building = 100, OverdueBefore = 100 };
        Assert.Null(Decide(jumped).Skip);

        Assert.Equal(31UL, Decide(jumped with { Gaps = [new(3, 4)] }).Skip?.To);

        VotingDecision Decide(Situation now) =>
            new VotingRules(member, VotingState.New, now).Decide(new HashSet<Hash256>(), 0);
    }

    [Fact]
    public void An_empty_database_signs_nothing_until_L1_shows_whether_the_chain_is_older()
    {
        Situation unread = _rollup.Start with
        {
            Building = 20,
            OverdueBefore = 20,
            ListensSince = 20,
            FirstAfterStart = 22,
            Skips = _rollup.SkipsOf(1),
        };
        VotingDecision early = _rollup.Decide(VotingState.New, unread);
        Assert.Equal((null, VotingState.New), (early.Skip, early.Store));

        ChainStanding read = new() { LandsFrom = 18 };
        Assert.NotNull(_rollup.Decide(VotingState.New, unread with { Chain = read }).Skip);

        Situation older = unread with { Chain = read with { Anchor = _rollup.LandmarkOf("1a") } };
        VotingDecision restored = _rollup.Decide(VotingState.New, older);
        Assert.Equal((null, 22UL), (restored.Skip, restored.Store.UnknownBefore));
    }

    [Fact]
    public void A_lost_database_that_is_taken_for_a_new_one_skips_nothing_that_is_locked()
    {
        // The node has gone from nothing to a lock of the slot in which it started.
        ChainStanding jumped = new() { Anchor = _rollup.LandmarkOf("1a") };
        Situation now = _rollup.Start with
        {
            Chain = jumped,
            Building = 4,
            OverdueBefore = 4,
            ListensSince = 1,
            FirstAfterStart = 3,
            Skips = SkipBook.Empty.With(_rollup.Committee.Members[^1], new SkipRange(default, 3, SkipKind.Bonded)),
        };

        Assert.Equal(
            new SkipRange(new ViewId(2, 0), 3, SkipKind.Unbonded),
            _rollup.Decide(VotingState.New, now).Skip);
    }

    [Fact]
    public void A_restored_key_stands_in_only_once_its_node_has_the_locks_of_L1_and_of_its_archive()
    {
        VotingState restored = VotingState.New with { UnknownBefore = 2 };
        Situation now = _closed with { Chain = _closed.Chain with { LapsedBefore = 2 } };
        Assert.NotNull(_rollup.Decide(restored, now).StandIn);
        Assert.Null(_rollup.Decide(restored, now with { IsSyncing = true }).StandIn);
    }

    [Fact]
    public void A_restored_key_skips_the_slot_that_another_key_has_forgotten_beyond_its_own()
    {
        // Their clocks were on both sides of a slot's start. The other's proposals need this key's skip of slot 8.
        Situation now = _rollup.Start with
        {
            Chain = new ChainStanding { Anchor = _rollup.LandmarkOf("1a") },
            Building = 12,
            OverdueBefore = 12,
            Skips = SkipBook.Empty.With(_rollup.Committee.Members[^1], new SkipRange(default, 8, SkipKind.StandIn)),
        };
        Assert.Equal(8UL, _rollup.Decide(VotingState.New.AsUsed() with { UnknownBefore = 8 }, now).Skip?.To);
    }

    [Theory]
    [InlineData(0UL, true)]
    [InlineData(1UL, false)]
    public void A_skip_can_cost_stake_only_if_no_earlier_process_can_have_signed_in_its_range(ulong start, bool costs)
    {
        Situation now = _rollup.Start with
        {
            Chain = new ChainStanding { Anchor = _rollup.LandmarkOf("1a") },
            Building = 9,
            OverdueBefore = 9,
            Skips = _rollup.SkipsOf(1),
            ListensSince = start,
            FirstAfterStart = start + 2,
        };
        Assert.Equal(costs, _rollup.Decide(VotingState.New.AsUsed(), now).Skip?.IsSlashable);
    }

    [Theory]
    [InlineData(false, 9UL, false)]
    [InlineData(true, 1UL, true)]
    [InlineData(true, 9UL, false)]
    public void A_database_that_may_be_an_old_copy_commits_nothing_that_it_may_have_skipped(
        bool isSyncing, ulong running, bool commits)
    {
        Situation now = _rollup.Start with
        {
            Chain = new() { Views = CertifiedViews.None.With(SmallRollup.Certify(_first, isCommit: false)) },
            Building = running,
            OverdueBefore = running,
            ListensSince = 1,
            FirstAfterStart = 3,
            IsSyncing = isSyncing,
        };
        Assert.Equal(commits, _rollup.Decide(VotingState.New.AsUsed(), now).Commit is not null);
    }

    [Theory]
    [InlineData(true, 2, true)]
    [InlineData(true, 1, false)]
    [InlineData(false, 3, false)]
    public void Only_an_installation_with_the_proposer_and_a_quorum_waits_for_a_restart_through_the_next_frame(
        bool hasProposer, int others, bool waits)
    {
        ConsensusTiming local = Timetable.Local(DateTimeOffset.UnixEpoch).Consensus.Timing;
        ConsensusTimetable times =
            ConsensusTimetable.Create(local with { InclusionWindow = 2, Grace = TimeSpan.FromSeconds(14) }).OrThrow();
        Address proposer = _rollup.Committee.ProposerAt(3);
        Address[] own = [.. _rollup.Committee.Members.Except([proposer]).Take(others)];
        Situation now = _rollup.Start with
        {
            Timetable = times,
            IsOwnKey = key => key == proposer ? hasProposer : own.Contains(key),
        };
        Assert.Equal(times.FrameStart(4).AddSeconds(waits ? 14 : 6), now.DeadlineOf(3));
    }

    [Fact]
    public void A_key_that_has_waited_for_its_first_seat_is_not_taken_for_restored_after_a_restart()
    {
        Situation first = _rollup.Start with { Chain = new ChainStanding { Anchor = _rollup.LandmarkOf("1a") } };
        VotingState stored = _rollup.Decide(VotingState.New, first).Store;

        Situation restarted = first with { ListensSince = 20, FirstAfterStart = 22 };
        Assert.Equal(0UL, _rollup.Decide(stored, restarted).Store.UnknownBefore);
    }

    [Theory]
    [InlineData(0UL, 9UL, false)]
    [InlineData(4UL, 3UL, false)]
    [InlineData(4UL, 4UL, true)]
    public void A_member_stands_in_for_its_own_commit_only_after_a_repair_and_the_windows(
        ulong repairedBefore, ulong lapsedBefore, bool standsIn)
    {
        Statement commit = _first.StatementOf(AttestationKind.Commit, _rollup.Committee.ProposerAt(1));
        Situation now = _closed with
        {
            RepairedBefore = repairedBefore,
            Chain = new ChainStanding { LapsedBefore = lapsedBefore },
        };

        Assert.Equal(standsIn, _rollup.Decide(VotingState.New with { Committed = commit }, now).StandIn?.To == 1);
    }

    [Theory]
    [InlineData(49, true)]
    [InlineData(50, false)]
    public void A_slot_without_a_lock_is_given_up_after_50_final_proposals_without_a_chunk(int count, bool signsOff)
    {
        CertifiedViews views = Enumerable.Range(2, count).Aggregate(_closed.Chain.Views, (known, slot) => known.With(
            SmallRollup.Certify(Proposal.Empty(new((ulong)slot, 0), known.Newest!.View, _first.Head), isCommit: true)));
        Situation now = _closed with { Chain = _closed.Chain with { Views = views, LapsedBefore = 5 } };
        Assert.Equal(signsOff, !_rollup.Decide(VotingState.New, now).SignOffs.IsEmpty);
    }

    [Theory]
    [InlineData("nothing", 3UL)]
    [InlineData("another silo", 50UL)]
    [InlineData("another operator", 50UL)]
    [InlineData("its start", 50UL)]
    [InlineData("an import", 50UL)]
    [InlineData("a lock", 50UL)]
    [InlineData("its blocks", 50UL)]
    public void The_wait_for_a_slot_is_short_only_if_nobody_can_have_its_blocks(string hope, ulong slots)
    {
        ChainStanding.Landmark slot = _rollup.LandmarkOf("1a");
        Situation now = _closed with
        {
            IsOnlyProcess = hope != "another silo",
            IsOwnKey = key => hope != "another operator" || key != _rollup.Committee.Members[0],
            IsSyncing = hope == "its start",
            Chain = _closed.Chain with
            {
                IsImporting = hope == "an import",
                Anchor = hope == "a lock" ? slot : default,
                Top = hope == "its blocks" ? slot : default,
            },
        };
        Assert.Equal(slots, VotingRules.PatienceIn(now));
    }

    [Theory]
    [InlineData(1UL, true)]
    [InlineData(2UL, false)]
    [InlineData(null, false)]
    public void A_restored_key_stands_in_for_a_decided_slot_only_while_that_lacks_its_lock(
        ulong? unposted, bool standsIn)
    {
        Situation now = _closed with { Chain = _closed.Chain with { Unposted = unposted, LapsedBefore = 2 } };
        Assert.Equal(
            standsIn ? new SkipRange(default, 1, SkipKind.StandIn) : null,
            _rollup.Decide(VotingState.New with { UnknownBefore = 2 }, now).StandIn);
    }

    [Fact]
    public void A_restored_key_does_not_say_that_it_has_forgotten_the_decided_slots_after_its_restore()
    {
        Proposal later = Proposal.Empty(new ViewId(40, 0), _first.View, _first.Head);
        Situation now = _closed with
        {
            Building = 82,
            OverdueBefore = 82,
            Committees = _closed.Committees.Add(2, _rollup.Committee),
            Chain = _closed.Chain with
            {
                Views = _closed.Chain.Views.With(SmallRollup.Certify(later, isCommit: true)),
                LapsedBefore = 70,
            },
        };
        Assert.Equal(2UL, _rollup.Decide(VotingState.New with { UnknownBefore = 3 }, now).StandIn?.To);
    }

    [Fact]
    public void A_restored_key_that_stands_in_for_an_old_epoch_does_not_say_that_it_has_forgotten_all_of_it()
    {
        Situation now = _rollup.Start with
        {
            Building = 82,
            OverdueBefore = 82,
            Committees = _rollup.Start.Committees.Add(2, _rollup.Committee),
            Chain = new ChainStanding { Begun = [20], LapsedBefore = 70 },
        };
        Assert.Equal(
            new SkipRange(SkipBook.FirstRemembered, 31, SkipKind.StandIn),
            _rollup.Decide(VotingState.New with { UnknownBefore = 10 }, now).StandIn);
    }

    [Fact]
    public void A_later_stand_in_does_not_hide_that_a_key_has_forgotten_a_slot()
    {
        SkipRange forgotten = new(default, 9, SkipKind.StandIn);
        SkipRange later = new(new ViewId(12, 0), 31, SkipKind.StandIn);
        SkipBook book = SkipBook.Empty
            .With(_rollup.Committee.Members[0], forgotten).With(_rollup.Committee.Members[0], later)
            .With(_rollup.Committee.Members[1], later).With(_rollup.Committee.Members[1], forgotten);
        Assert.True(book.IsForgotten(_rollup.Committee, 5));
        Assert.False(book.IsForgotten(_rollup.Committee, 12));
    }

    [Fact]
    public void A_later_committee_stands_in_50_slots_after_the_first_epoch_and_is_not_taken_for_restored()
    {
        Situation now = _rollup.Start with
        {
            Chain = new ChainStanding { Begun = [1] },
            Committees = _rollup.Start.Committees.Add(2, _rollup.Committee),
        };
        Assert.Null(StandInAt(81));
        SkipBook book = _rollup.Committee.Members
            .Aggregate(SkipBook.Empty, (known, member) => known.With(member, StandInAt(82)!.Value));
        Assert.True(book.AreStoodIn(_rollup.Committee, default, 31));
        Assert.False(book.IsForgotten(_rollup.Committee, 1));

        SkipRange? StandInAt(ulong slot) =>
            _rollup.Decide(VotingState.New, now with { Building = slot, OverdueBefore = slot }).StandIn;
    }

    [Fact]
    public void A_key_that_is_restored_after_its_last_epoch_stands_in_for_that_epoch()
    {
        Situation now = _rollup.Start with { Building = 70, OverdueBefore = 70, Chain = new() { LapsedBefore = 66 } };
        Assert.Equal(
            new SkipRange(default, 31, SkipKind.StandIn),
            _rollup.Decide(VotingState.New with { UnknownBefore = 66 }, now).StandIn);
    }

    [Fact]
    public void A_chain_does_not_rest_on_a_head_that_L1_rules_out()
    {
        Situation now = _closed with
        {
            Built = 9,
            Skips = _rollup.SkipsOf(3),
            Chain = _closed.Chain with { RuledOut = [_first.Head], Unposted = null },
        };
        Assert.Equal(now.Chain.Ground.Hash, _rollup.Decide(VotingState.New, now, isProposer: true).Vote?.Head);
    }

    [Theory]
    [InlineData(9UL, true)]
    [InlineData(8UL, false)]
    public void A_proposer_that_has_built_nothing_closes_its_slot_if_it_has_waited_in_it(ulong waited, bool proposes)
    {
        Situation now = _rollup.Start with
        {
            Building = 9,
            OverdueBefore = 9,
            Built = 9,
            Waiting = waited,
            Skips = _rollup.SkipsOf(3),
        };
        Assert.Equal(proposes, _rollup.Decide(VotingState.New, now, isProposer: true).Vote is { Checkpoints: [] });
    }

    [Fact]
    public void A_member_cannot_take_its_skip_back_by_a_later_one()
    {
        SkipRange later = new(new ViewId(11, 0), 11, SkipKind.Bonded);
        SkipBook book = _rollup.SkipsOf(3).With(_rollup.Committee.Members[^1], later);
        Assert.True(book.AreSkipped(_rollup.Committee, default, 9));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_running_proposer_makes_members_skip_an_unseen_slot_before_its_deadline(bool isProposer)
    {
        Address asking = _rollup.Committee.Members.First(key => key == _rollup.Committee.ProposerAt(9) == isProposer);
        SkipBook skips = SkipBook.Empty.With(asking, new SkipRange(default, 8, SkipKind.Bonded));
        Situation now = _closed with { OverdueBefore = 8, Skips = skips };
        Assert.Equal(isProposer ? 8UL : 7UL, _rollup.Decide(VotingState.New, now).Skip?.To);
    }

    [Theory]
    [InlineData(true, 8UL, 0, true)]
    [InlineData(false, 9UL, 0, true)]
    [InlineData(false, 8UL, 2, false)]
    [InlineData(false, 8UL, 3, true)]
    public void A_proposer_needs_skips_only_for_the_slot_of_another_operator_that_can_still_get_votes(
        bool isOwn, ulong votedFrom, int skips, bool isSure)
    {
        Situation now = _closed with { IsOwnKey = _ => isOwn, Skips = _rollup.SkipsOf(skips) };
        Assert.Equal(isSure, _rollup.RulesOf(VotingState.New, now, isProposer: true).IsParentSure(9, votedFrom));
    }

    [Fact]
    public void A_member_skips_an_overdue_slot_in_which_it_has_voted_although_its_node_has_forgotten_the_proposal()
    {
        Statement vote = Proposal.Empty(new ViewId(8, 0), _first.View, _first.Head)
            .StatementOf(AttestationKind.Vote, _rollup.Committee.ProposerAt(8));
        Assert.Null(_rollup.Decide(VotingState.New, _closed).Skip);
        Assert.Equal(8UL, _rollup.Decide(VotingState.New with { Voted = vote }, _closed).Skip?.To);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Between_operators_a_proposer_without_a_seat_in_the_slot_before_gets_its_skips_unasked(bool isAlone)
    {
        Address joined = new([.. Enumerable.Repeat((byte)9, Address.Length)]);
        Address member = _rollup.Committee.Members[0];
        Committee next = ((CommitteeResult.Formed)Committee.Of(1, [joined], Hash256.Zero)).Committee;
        Situation now = _closed with
        {
            Building = 32,
            OverdueBefore = 31,
            Committees = _closed.Committees.Add(1, next),
            IsOwnKey = key => isAlone || key == joined || key == member,
        };
        VotingDecision decided = new VotingRules(member, VotingState.New, now).Decide(new HashSet<Hash256>(), 0);
        Assert.Equal(isAlone ? null : 31UL, decided.Skip?.To);
    }
}
