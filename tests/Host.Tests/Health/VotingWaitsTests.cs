using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using Cloud.Silo.Health;
using Cloud.Testing;

namespace Cloud.Host.Tests.Health;

/// <summary>The cause of <c>chain-stalled</c>, where slot 4 is locked and slot 9 is running.</summary>
public sealed class VotingWaitsTests
{
    private static readonly ChainStanding.Landmark Tip = new(Hash256.Parse($"0x{new string('4', 64)}"), 5);

    private static readonly ChainStanding Chain = new() { Anchor = Tip, Ground = Tip, Top = Tip };

    private static readonly Situation Quiet = new(null!, SlotsPerEpoch: 8)
    {
        Chain = Chain,
        Committees =
            ImmutableDictionary<ulong, Committee>.Empty.Add(0, CommitteeOf(0)).Add(1, CommitteeOf(0)),
        Building = 9,
        OverdueBefore = 9,
    };

    private static readonly Situation Begun = Quiet with { Chain = Chain with { Begun = [5] } };

    [Fact]
    public void A_chain_that_nobody_builds_on_waits_for_no_vote() => Assert.Null(VotingWaits.Describe(Quiet, 0));

    [Fact]
    public void A_slot_that_has_begun_waits_for_a_quorum_until_one_has_skipped_it()
    {
        Assert.Equal(
            "Slot 5 has begun, and waits for a quorum: 3 of the 4 members must vote for it or skip it.",
            VotingWaits.Describe(Begun with { Skips = SkipsOf(2) }, 0));
        Assert.Null(VotingWaits.Describe(Begun with { Skips = SkipsOf(3) }, 0));
    }

    [Fact]
    public void The_first_slot_that_lacks_its_skip_is_named() => Assert.Equal(
        "Slot 6 has no blocks, and waits for 3 of the 4 members to skip it.",
        VotingWaits.Describe(Quiet with { Chain = Chain with { Begun = [7] }, Skips = SkipsOf(3) }, 0));

    [Fact]
    public void Restored_keys_wait_for_L1_and_then_for_each_other()
    {
        Assert.Contains("closed the window of slot 6", VotingWaits.Describe(Quiet, 7), StringComparison.Ordinal);
        Situation lapsed = Quiet with { Chain = Chain with { LapsedBefore = 7 } };
        Assert.EndsWith("to skip it.", VotingWaits.Describe(lapsed, 7), StringComparison.Ordinal);
    }

    [Fact]
    public void A_committee_that_is_gone_is_waited_for_until_its_successors_stand_in() => Assert.EndsWith(
        "its successors stand in after 50 slots.",
        VotingWaits.Describe(Begun with { Committees = Begun.Committees.SetItem(1, CommitteeOf(4)) }, 0),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(true, "Slot 4 is neither locked nor on L1")]
    [InlineData(false, "This node lacks blocks that the committee has decided, from slot 4 on. If that lasts for 50")]
    public void A_decided_slot_without_its_lock_or_its_blocks_is_named(bool hasBlocks, string cause)
    {
        ChainStanding chain = Chain with { Ground = default, Top = hasBlocks ? Tip : default, Unposted = 4 };
        Assert.StartsWith(cause, VotingWaits.Describe(Quiet with { Chain = chain }, 0), StringComparison.Ordinal);
    }

    [Fact]
    public void A_draw_that_is_not_settled_is_named() => Assert.Equal(
        "No settled L1 block has the committee of epoch 1.",
        VotingWaits.Describe(Quiet with { Committees = Quiet.Committees.Remove(1) }, 0));

    [Fact]
    public void A_skipped_epoch_is_named_only_if_nothing_else_is_in_the_way()
    {
        Situation skipped = Quiet with { Committees = Quiet.Committees.Remove(1), Gaps = [new(1, 2)] };
        Assert.Equal("L1 has drawn no committee for epoch 1, so it is skipped.", VotingWaits.Describe(skipped, 0));
        Assert.StartsWith(
            "Slot 5 has", VotingWaits.Describe(skipped with { Chain = Begun.Chain }, 0), StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_deposit_is_named_in_place_of_the_missing_lock() => Assert.StartsWith(
        "Slot 4 consumes a deposit",
        VotingWaits.Describe(Quiet with { Chain = Chain with { Unposted = 4, AwaitsDeposit = 4 } }, 0),
        StringComparison.Ordinal);

    [Fact]
    public void A_sign_off_that_waits_for_a_wrong_body_is_named()
    {
        CheckpointHeader header = new(5, Tip.Hash, 1, 1, default, default, default, default, default, 0, default, 0);
        ChainStanding chain = Chain with { Closed = [new(header, default) { UnpostedParent = 4 }], Unposted = 5 };
        Assert.DoesNotContain("body", VotingWaits.Describe(Quiet with { Chain = chain }, 0), StringComparison.Ordinal);
        Assert.StartsWith(
            "Slot 5 is not signed off until a lock has replaced the wrong body",
            VotingWaits.Describe(Quiet with { Chain = chain with { HasWrongBody = true } }, 0),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_cannot_tell_whether_the_chain_is_new_says_that_it_waits_for_L1()
    {
        ConsensusTiming timing = ConsensusTiming.WithDefaults(
            TimingProfile.Continuous, DateTimeOffset.UnixEpoch, TimeSpan.FromSeconds(12), TimeSpan.FromSeconds(2),
            TimeSpan.FromSeconds(2));
        Situation late = Quiet with
        {
            Timetable = ConsensusTimetable.Create(timing).OrThrow(),
            Chain = new ChainStanding(),
            ListensSince = 9,
        };
        Assert.StartsWith("The node has not read L1", VotingWaits.Describe(late, 0), StringComparison.Ordinal);
        Assert.Null(VotingWaits.Describe(late with { Chain = new ChainStanding { LandsFrom = 8 } }, 0));
    }

    /// <summary>Four development accounts from one on.</summary>
    internal static Committee CommitteeOf(int first) => ((CommitteeResult.Formed)Committee.Of(
        0, [.. Enumerable.Range(first, 4).Select(static index => TestAccount.Of(index).Address)], default)).Committee;

    /// <summary>So many members have skipped slot 5.</summary>
    private static SkipBook SkipsOf(int members) => CommitteeOf(0).Members.Take(members).Aggregate(
        SkipBook.Empty, static (book, member) => book.With(member, new SkipRange(default, 5, SkipKind.Bonded)));
}
