using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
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
        SkipRange standIn = new(areRestored ? default : new ViewId(1, 0), 8, IsStandIn: true);
        Situation now = _closed with
        {
            Chain = _closed.Chain with { LapsedBefore = 5 },
            Skips = _rollup.Committee.Members.TakeLast(2)
                .Aggregate(SkipBook.Empty, (book, member) => book.With(member, standIn)),
        };

        Assert.Equal(areRestored, _rollup.Decide(VotingState.New, now).SignOffs.IsEmpty);
    }

    [Fact]
    public void A_forgotten_slot_is_given_up_once_L1_has_settled_its_window()
    {
        Situation now = _closed with
        {
            Chain = _closed.Chain with { LapsedBefore = 1 },
            Skips = _rollup.Committee.Members.TakeLast(2).Aggregate(
                SkipBook.Empty, static (book, member) => book.With(member, new SkipRange(default, 8, IsStandIn: true))),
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

        Assert.Equal(31UL, Decide(jumped with { Committees = jumped.Committees.Add(3, null) }).Skip?.To);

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
            Skips = SkipBook.Empty.With(_rollup.Committee.Members[^1], new SkipRange(default, 3, IsStandIn: false)),
        };

        Assert.Equal(new SkipRange(new ViewId(2, 0), 3, IsStandIn: false), _rollup.Decide(VotingState.New, now).Skip);
    }

    [Fact]
    public void An_old_copy_of_a_database_skips_nothing_that_the_chain_has_locked_since()
    {
        VotingState old = VotingState.New.AsUsed();
        Situation behind = _rollup.Start with { Building = 9, OverdueBefore = 9, Skips = _rollup.SkipsOf(1) };
        Assert.Null(_rollup.Decide(old, behind with { IsSyncing = true, ListensSince = 9 }).Skip);
        Assert.Equal(
            new ViewId(5, 0), _rollup.Decide(old, behind with { IsSyncing = true, ListensSince = 3 }).Skip?.From);

        Situation synced = behind with { Chain = new ChainStanding { Anchor = _rollup.LandmarkOf("1a") } };
        Assert.Equal(new ViewId(2, 0), _rollup.Decide(old, synced).Skip?.From);
    }

    [Fact]
    public void A_key_that_has_waited_for_its_first_seat_is_not_taken_for_restored_after_a_restart()
    {
        Situation first = _rollup.Start with { Chain = new ChainStanding { Anchor = _rollup.LandmarkOf("1a") } };
        VotingState stored = _rollup.Decide(VotingState.New, first).Store;

        Assert.Equal(0UL, _rollup.Decide(stored, first with { ListensSince = 20 }).Store.UnknownBefore);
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
}
