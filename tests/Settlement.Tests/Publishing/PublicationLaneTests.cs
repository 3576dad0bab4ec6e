using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Tests.Publishing;

public sealed class PublicationLaneTests
{
    private static readonly PublishingPolicy Policy = new();
    private static readonly PublicationJob Job = new(Hash(1), Slot: 5, Deadline: 10_000, GasLimit: 70_000, Blobs: 2);
    private static readonly PublicationJob Next = new(Hash(2), Slot: 6, Deadline: 10_036, GasLimit: 70_000, Blobs: 2);
    private static readonly PublicationJob Third = new(Hash(3), Slot: 7, Deadline: 10_072, GasLimit: 70_000, Blobs: 2);
    private static readonly MarketFees Cheap = new(Gwei(10), Gwei(1), Gwei(2));
    private static readonly Hash256 First = Hash(101);
    private static readonly Hash256 Second = Hash(102);

    [Fact]
    public void The_intent_is_in_the_state_before_anything_is_signed()
    {
        LaneDecision decision = Decide(Empty, View(waiting: [Job]));
        LaneItem item = Assert.Single(decision.State.Items);
        Assert.Equal((7UL, Job), (item.Nonce, item.Job));
        Assert.Equal(new FeeBid(Gwei(1), Gwei(21), Gwei(4)), item.Last.Fees);
        Assert.Null(item.Last.Hash);
        Assert.Equal([new LaneAction.Sign(7)], decision.Actions);
    }

    [Fact]
    public void After_a_crash_before_signing_the_same_intent_is_signed_again()
    {
        LaneState state = Decide(Empty, View(waiting: [Job])).State;
        LaneDecision decision = Decide(state, View(waiting: [Job], head: 101));
        Assert.Equal(state.Items.AsEnumerable(), decision.State.Items);
        Assert.Equal([new LaneAction.Sign(7)], decision.Actions);
    }

    [Fact]
    public void After_a_crash_between_signing_and_sending_it_is_sent()
    {
        LaneState state = PublicationLane.Signed(Decide(Empty, View(waiting: [Job])).State, 7, First);
        Assert.Equal([new LaneAction.Send(7)], Decide(state, View()).Actions);
    }

    [Fact]
    public void What_waits_in_the_pool_and_pays_enough_is_sent_again_with_each_block_and_not_replaced()
    {
        Assert.Empty(Decide(Pending(), View()).Actions);
        LaneDecision decision = Decide(Pending(), View(head: 101));
        Assert.Equal([new LaneAction.Send(7)], decision.Actions);
        Assert.Single(decision.State.Items[0].Attempts);
    }

    [Fact]
    public void What_waits_behind_one_that_the_newest_block_took_is_sent_again_only_with_the_next_block_or_where_the_pool_has_lost_it()
    {
        LaneState both = PublicationLane.Signed(Decide(Pending(), View(waiting: [Job, Next])).State, 8, Second);
        both = PublicationLane.Sent(both, 8, Second, 100, new SendOutcome.Accepted(Second)).State;
        (Hash256, Inclusion)[] mined = [(First, new Inclusion(101, Hash(51), true))];

        Assert.Empty(Decide(both, View(head: 101, nonce: 8, included: mined) with { PendingNonce = 9 }).Actions.OfType<LaneAction.Send>());
        Assert.Contains(new LaneAction.Send(8), Decide(both, View(head: 102, nonce: 8, included: mined) with { PendingNonce = 9 }).Actions);
        Assert.Contains(new LaneAction.Send(8), Decide(both, View(head: 101, nonce: 8, included: mined) with { PendingNonce = 8 }).Actions);
    }

    [Fact]
    public void A_spike_doubles_all_three_prices_or_follows_the_market_in_the_next_block()
    {
        MarketFees spike = new(Gwei(80), Gwei(1), Gwei(16));
        LaneDecision decision = Decide(Pending(), View(head: 101, market: spike));
        Assert.Equal([new LaneAction.Sign(7)], decision.Actions);
        Assert.Equal(new FeeBid(Gwei(2), Gwei(161), Gwei(32)), decision.State.Items[0].Last.Fees);
        MarketFees blobs = new(Gwei(10), Gwei(1), Gwei(5));
        Assert.Equal(new FeeBid(Gwei(2), Gwei(42), Gwei(10)), Decide(Pending(), View(head: 101, market: blobs)).State.Items[0].Last.Fees);
    }

    [Fact]
    public void Two_spikes_in_a_row_are_recovered_from_in_the_block_after_each()
    {
        LaneState state = Pending();
        for (ulong head = 101; head <= 102; head++)
        {
            MarketFees market = new(Gwei(10 * (ulong)Math.Pow(8, head - 100)), Gwei(1), Gwei(2));
            state = Decide(state, View(head: head, market: market)).State;
            Assert.True(state.Items[0].Last.Fees.Covers(market, Policy.MinTip));
            state = PublicationLane.Signed(state, 7, Hash((byte)head));
            (state, _) = PublicationLane.Sent(state, 7, Hash((byte)head), head, new SendOutcome.Accepted(Hash((byte)head)));
        }

        Assert.Equal(3, state.Items[0].Attempts.Length);
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(3, 3)]
    [InlineData(500, 5)]
    public void The_tip_follows_the_market_between_its_bounds(ulong market, ulong tip) =>
        Assert.Equal(Gwei(tip), (Policy with { MinTip = Gwei(2), MaxTip = Gwei(5) }).Suggest(Cheap with { Tip = Gwei(market) }).Tip);

    [Fact]
    public void The_tip_doubles_while_other_blobs_get_in_first_and_stops_at_its_bound()
    {
        LaneState state = Pending();
        List<UInt256> tips = [];
        for (ulong head = 101; head <= 110; head++)
        {
            LaneView view = View(head: head);
            state = Decide(state, view with { Head = view.Head with { BlobGasUsed = 131_072 } }).State;
            state = PublicationLane.Signed(state, 7, Hash((byte)head));
            (state, _) = PublicationLane.Sent(state, 7, Hash((byte)head), head, new SendOutcome.AlreadyKnown());
            tips.Add(state.Items[0].Last.Fees.Tip);
        }

        Assert.Equal(((ulong[])[1, 2, 2, 4, 4, 4, 4, 4, 4, 4]).Select(Gwei), tips);
    }

    [Theory]
    [InlineData(107, 7, false)]
    [InlineData(108, 7, true)]
    [InlineData(108, 6, false)]
    public void What_a_pool_holds_and_no_block_takes_is_replaced_after_eight_blocks_if_it_is_next(
        ulong head, ulong nonce, bool isReplaced) => Assert.Equal(
        [isReplaced ? new LaneAction.Sign(7) : new LaneAction.Send(7)],
        Decide(Pending(), View(head: head, nonce: nonce)).Actions);

    [Fact]
    public void Stuck_blobs_without_a_deadline_take_the_room_of_their_cancel_and_then_raise_an_alarm()
    {
        MarketFees busy = Cheap with { Tip = Gwei(3) };
        LaneState state = Decide(Empty, View(waiting: [Job with { Deadline = ulong.MaxValue }], market: busy)).State;
        state = PublicationLane.Signed(state, 7, First);
        (state, _) = PublicationLane.Sent(state, 7, First, 100, new SendOutcome.Accepted(First));
        LaneDecision poor = Decide(state, View(head: 108, market: busy, balance: UInt256.One));
        LaneAction[] stuck = [new LaneAction.Alarm(new LaneAlarm.NotMined(state.Publisher, 7)), new LaneAction.Send(7)];
        Assert.Equal(stuck, poor.Actions);
        Assert.Single(poor.State.Items[0].Attempts);

        state = PublicationLane.Signed(Decide(state, View(head: 108, market: busy)).State, 7, Second);
        (state, _) = PublicationLane.Sent(state, 7, Second, 108, new SendOutcome.Accepted(Second));
        Assert.Equal(Gwei(6), state.Items[0].Last.Fees.Tip);
        Assert.Equal(stuck, Decide(state, View(head: 116, market: busy)).Actions);
    }

    [Fact]
    public void A_stuck_cancel_is_raised_up_to_the_caps_and_then_raises_an_alarm()
    {
        LaneItem item = Pending().Items[0];
        LaneAttempt cancel = item.Last with { IsCancel = true, Fees = item.Last.Fees with { Tip = Gwei(4) } };

        Assert.Equal([new LaneAction.Sign(7)], Decide(With(cancel), View(head: 108)).Actions);
        Assert.Equal(
            [new LaneAction.Alarm(new LaneAlarm.NotMined(Empty.Publisher, 7)), new LaneAction.Send(7)],
            Decide(With(cancel with { Fees = cancel.Fees.Doubled() }), View(head: 108)).Actions);

        LaneState With(LaneAttempt attempt) => Empty with { Items = [item with { Attempts = [attempt] }] };
    }

    [Fact]
    public void A_bid_is_raised_by_choice_only_if_its_cancel_fits_beside_the_others_in_flight()
    {
        LaneState both = PublicationLane.Signed(Decide(Pending(), View(waiting: [Job, Next])).State, 8, Second);
        UInt256 needed = PublicationLane.MaxCost(Job, Policy.Suggest(Cheap).Doubled().Doubled())
            + PublicationLane.MaxCost(Next, Policy.Suggest(Cheap));

        Assert.Contains(new LaneAction.Sign(7), Decide(both, View(head: 108, balance: needed)).Actions);
        Assert.Contains(new LaneAction.Send(7), Decide(both, View(head: 108, balance: needed - UInt256.One)).Actions);
    }

    [Fact]
    public void Outbidding_needs_a_transaction_in_the_mempool_and_leaves_room_and_funds_for_a_cancel()
    {
        LaneView view = View(head: 105);
        view = view with { Head = view.Head with { BlobGasUsed = 131_072 } };
        UInt256 cancel = PublicationLane.MaxCost(Job, Policy.Suggest(Cheap).Doubled().Doubled());

        Assert.Equal([new LaneAction.Sign(7)], Decide(Pending(), view with { Balance = cancel }).Actions);
        Assert.Equal([new LaneAction.Send(7)], Decide(Pending(), view with { Balance = cancel - UInt256.One }).Actions);
        Assert.Equal([new LaneAction.Send(7)], PublicationLane.Decide(Pending(), view, Policy with { MaxFeeCap = Gwei(83) }).Actions);
        Assert.Equal([new LaneAction.Send(7)], Decide(Signed(), view).Actions);
    }

    [Fact]
    public void A_transaction_without_blobs_is_replaced_up_to_the_ceiling_where_twice_its_bid_is_above_it()
    {
        LaneState state = Decide(Empty, View(waiting: [Job with { Blobs = 0 }])).State;
        state = PublicationLane.Sent(PublicationLane.Signed(state, 7, First), 7, First, 100, new SendOutcome.Accepted(First)).State;
        LaneView dear = View(head: 101, market: new MarketFees(Gwei(25), Gwei(1), default));
        FeeBid bid = PublicationLane.Decide(state, dear, Policy with { MaxFeeCap = Gwei(30) }).State.Items[0].Last.Fees;
        Assert.Equal((Gwei(2), Gwei(30)), (bid.Tip, bid.FeeCap));
    }

    [Fact]
    public void Above_the_ceiling_the_transaction_stays_as_it_is_with_an_alarm()
    {
        MarketFees far = new(Gwei(10_000), Gwei(1), Gwei(2));
        LaneDecision decision = Decide(Pending(), View(head: 101, market: far, waiting: [Job, Next]));
        Assert.Equal(
            [
                new LaneAction.Alarm(new LaneAlarm.FeeCeiling(5, far)),
                new LaneAction.Send(7),
                new LaneAction.Alarm(new LaneAlarm.FeeCeiling(6, far)),
            ],
            decision.Actions);
        Assert.Single(decision.State.Items);
    }

    [Fact]
    public void A_pool_that_wants_more_gets_twice_the_highest_bid()
    {
        (LaneState state, LaneAlarm? alarm) = PublicationLane.Sent(Signed(), 7, First, 100, new SendOutcome.ReplacementUnderpriced());
        Assert.Null(alarm);
        LaneDecision decision = Decide(state, View(head: 101));
        Assert.Equal([new LaneAction.Sign(7)], decision.Actions);
        Assert.Equal(state.Items[0].Last.Fees.Doubled(), decision.State.Items[0].Last.Fees);
    }

    [Theory]
    [InlineData(0, 9_000)]
    [InlineData(2, 9_000)]
    [InlineData(2, 9_988)]
    public void A_pool_that_refuses_every_bid_gets_none_above_the_caps_and_the_operator_is_told(int blobs, ulong time)
    {
        LaneDecision decision = Decide(Empty, View(waiting: [Job with { Blobs = blobs }]));
        for (byte head = 101; head < 130; head++)
        {
            LaneState state = PublicationLane.Signed(decision.State, 7, Hash(head));
            (state, _) = PublicationLane.Sent(state, 7, Hash(head), head, new SendOutcome.ReplacementUnderpriced());
            decision = Decide(state, View(head: head, time: time));
        }

        LaneItem item = decision.State.Items[0];
        Assert.Equal(blobs == 0 ? Policy.MaxTip : Gwei(8), item.HighestFees.Tip);
        Assert.True(item.HighestFees.FeeCap <= Policy.MaxFeeCap && item.HighestFees.BlobFeeCap <= Policy.MaxBlobFeeCap);
        Assert.InRange(item.Attempts.Length, 4, 5);
        LaneAlarm alarm = Assert.Single(decision.Actions.OfType<LaneAction.Alarm>()).Reason;
        Assert.Contains("Silo:MaxTipGwei", alarm.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_cancel_that_cannot_outbid_is_offered_all_the_same_since_the_pool_may_have_lost_the_publication()
    {
        PublishingPolicy tight = Policy with { MaxFeeCap = Gwei(30) };
        LaneDecision decision = PublicationLane.Decide(Pending(), View(head: 101, time: 9_988), tight);
        Assert.Equal([new LaneAction.Sign(7)], decision.Actions);
        Assert.True(decision.State.Items[0].Last is { IsCancel: true, Fees: var fees } && fees.FeeCap <= Gwei(30));
    }

    [Theory]
    [InlineData(0, 9_000)]
    [InlineData(2, 9_000)]
    [InlineData(2, 9_988)]
    public void A_first_bid_in_a_crowded_market_can_be_replaced_by_one_that_reaches_the_ceiling(int blobs, ulong time)
    {
        MarketFees crowded = Cheap with { Tip = Gwei(50) };
        LaneState state = Decide(Empty, View(waiting: [Job with { Blobs = blobs }], market: crowded)).State;
        state = PublicationLane.Signed(state, 7, First);
        (state, _) = PublicationLane.Sent(state, 7, First, 100, new SendOutcome.Accepted(First));
        FeeBid first = state.Items[0].Last.Fees;
        Assert.Equal([new LaneAction.Send(7)], Decide(state, View(head: 101, market: crowded)).Actions);

        LaneView spike = View(head: 101, time: time, market: crowded with { BaseFee = Gwei(700) });
        FeeBid last = Decide(state, spike).State.Items[0].Last.Fees;

        Assert.True(blobs > 0 ? last.Tip >= first.Tip * 2UL : last.Tip * 10UL > first.Tip * 11UL);
        Assert.Equal((Policy.MaxTip, Policy.MaxFeeCap), (last.Tip, last.FeeCap));
    }

    [Fact]
    public void A_bid_whose_tip_can_never_be_raised_has_room_for_a_spike()
    {
        PublishingPolicy fixedTip = Policy with { MinTip = Policy.MaxTip };
        FeeBid bid = PublicationLane.Decide(Empty, View(waiting: [Job]), fixedTip).State.Items[0].Last.Fees;
        Assert.Equal((Policy.MaxTip, Policy.MaxFeeCap), (bid.Tip, bid.FeeCap));
        Assert.True(bid.BlobFeeCap >= Cheap.BlobBaseFee * 16UL);

        // It is not refused for lack of funds that the usual bid does not need, and leaves some for the next.
        UInt256 usual = PublicationLane.MaxCost(Job, fixedTip.Suggest(Cheap));
        Assert.Single(PublicationLane.Decide(Empty, View(waiting: [Job], balance: usual), fixedTip).State.Items);
        LaneView both = View(waiting: [Job, Next], balance: usual * 8UL);
        Assert.Equal(2, PublicationLane.Decide(Empty, both, fixedTip).State.Items.Length);
    }

    [Fact]
    public void A_bid_that_cannot_double_within_one_ether_has_room_for_a_spike()
    {
        LaneView dear = View(waiting: [Job with { Blobs = 6 }], market: Cheap with { BlobBaseFee = Gwei(250) });
        Assert.Equal(Policy.MaxFeeCap, Decide(Empty, dear).State.Items[0].Last.Fees.FeeCap);
    }

    [Theory]
    [InlineData(70_000, 100, 1, 800)]
    [InlineData(500_000, 1, 10, 500)]
    public void Gas_and_blob_gas_together_stay_within_the_one_ether_that_reth_allows(
        ulong gas, ulong baseFee, ulong tip, ulong blobBaseFee)
    {
        PublicationJob full = Job with { Blobs = 6, GasLimit = gas };
        MarketFees dear = new(Gwei(baseFee), Gwei(tip), Gwei(blobBaseFee));
        FeeBid bid = Decide(Empty, View(waiting: [full], market: dear)).State.Items[0].Last.Fees;
        Assert.True(bid.Covers(dear, Policy.MinTip));
        Assert.True(PublicationLane.MaxCost(full, bid) <= Gwei(1_000_000_000));
    }

    [Fact]
    public void Nonce_too_low_means_to_look_for_any_of_the_attempts_in_the_chain()
    {
        LaneState replaced = Decide(Pending(), View(head: 101, market: new MarketFees(Gwei(80), Gwei(1), Gwei(2)))).State;
        replaced = PublicationLane.Signed(replaced, 7, Second);
        (replaced, _) = PublicationLane.Sent(replaced, 7, Second, 101, new SendOutcome.NonceTooLow());
        Inclusion where = new(101, Hash(50), true);
        LaneDecision decision = Decide(replaced, View(head: 102, nonce: 8, included: [(First, where)]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Mined(Job, where))], decision.Actions);
    }

    [Fact]
    public void A_nonce_used_by_somebody_else_is_given_up_only_after_a_few_blocks()
    {
        LaneState state = Pending();
        for (ulong head = 101; head < 104; head++)
        {
            LaneDecision waits = Decide(state, View(head: head, nonce: 8));
            Assert.Empty(waits.Actions);
            state = waits.State;
        }

        LaneDecision lost = Decide(state, View(head: 104, nonce: 8, waiting: [Job]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.NonceTaken(Job, 7))], lost.Actions);
        Assert.Equal([new LaneAction.Sign(8)], Decide(lost.State, View(head: 105, nonce: 8, waiting: [Job])).Actions);
    }

    [Fact]
    public void A_publication_above_a_nonce_that_L1_has_given_back_is_sent_anew_with_that_nonce()
    {
        PublicationJob next = Job with { Checkpoint = Hash(99) };

        // On the longer chain that L1 has left, another transaction had the nonce.
        LaneState state = Decide(Pending(), View(head: 900, nonce: 8)).State;
        for (ulong head = 101; head < 104; head++)
        {
            LaneDecision waits = Decide(state, View(head: head, nonce: 5, waiting: [next]) with { OwnsKey = true });
            Assert.Empty(waits.Actions);
            state = waits.State;
        }

        LaneDecision lost = Decide(state, View(head: 104, nonce: 5) with { OwnsKey = true });
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.NonceTaken(Job, 7))], lost.Actions);
        Assert.Equal(
            [new LaneAction.Sign(5), new LaneAction.Sign(6)],
            Decide(lost.State, View(head: 105, nonce: 5, waiting: [Job, next]) with { OwnsKey = true }).Actions);
    }

    [Fact]
    public void Mined_removed_by_a_reorg_mined_again_and_landed()
    {
        Inclusion one = new(101, Hash(51), true);
        Inclusion two = new(102, Hash(52), true);
        LaneDecision mined = Decide(Pending(), View(head: 101, nonce: 8, included: [(First, one)]));
        LaneDecision removed = Decide(mined.State, View(head: 102, nonce: 7));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Removed(Job)), new LaneAction.Send(7)], removed.Actions);
        LaneDecision again = Decide(removed.State, View(head: 103, nonce: 8, included: [(First, two)]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Mined(Job, two))], again.Actions);
        LaneDecision moved = Decide(mined.State, View(head: 103, nonce: 8, included: [(First, two)]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Mined(Job, two))], moved.Actions);
        LaneDecision landed = Decide(again.State, View(head: 170, finalized: 102, nonce: 8, included: [(First, two)], waiting: [Job], posted: [Job]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Landed(Job, two))], landed.Actions);
        Assert.Empty(landed.State.Items);
    }

    [Fact]
    public void When_the_slot_is_over_the_nonce_is_used_up_by_a_transaction_of_the_same_kind_that_does_nothing()
    {
        LaneDecision decision = Decide(Pending(), View(head: 101, time: 9_988));
        LaneItem item = Assert.Single(decision.State.Items);
        Assert.True(item.Last.IsCancel);
        Assert.Equal(item.Attempts[0].Fees.Doubled(), item.Last.Fees);
        Assert.Equal([new LaneAction.Sign(7)], decision.Actions);
        LaneState cancelled = PublicationLane.Signed(decision.State, 7, Second);
        Inclusion where = new(102, Hash(53), true);
        LaneDecision mined = Decide(cancelled, View(head: 102, nonce: 8, included: [(Second, where)]));
        Assert.Empty(mined.Actions);
        LaneDecision final = Decide(mined.State, View(head: 200, finalized: 102, nonce: 8, included: [(Second, where)]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Expired(Job))], final.Actions);
    }

    [Fact]
    public void One_second_before_it_is_still_published()
    {
        Assert.Equal([new LaneAction.Send(7)], Decide(Pending(), View(head: 101, time: 9_987)).Actions);
        Assert.Equal([new LaneAction.Sign(7)], Decide(Empty, View(time: 9_987, waiting: [Job])).Actions);
    }

    [Fact]
    public void What_was_never_sent_and_is_too_late_ends_without_a_transaction()
    {
        LaneDecision decision = Decide(Empty, View(time: 9_988, waiting: [Job]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Expired(Job))], decision.Actions);
        LaneState intent = Decide(Empty, View(waiting: [Job])).State;
        LaneDecision dropped = Decide(intent, View(time: 9_988));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Expired(Job))], dropped.Actions);
        Assert.Empty(dropped.State.Items);
    }

    [Fact]
    public void What_the_contract_has_already_is_not_paid_again()
    {
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.PostedElsewhere(Job))], Decide(Empty, View(waiting: [Job], posted: [Job])).Actions);
        LaneDecision withdrawn = Decide(Pending(), View(head: 101, posted: [Job]));
        Assert.True(withdrawn.State.Items[0].Last.IsCancel);
    }

    [Fact]
    public void A_transaction_that_reverts_is_reported_as_expired_with_its_cost_when_it_is_final()
    {
        Inclusion where = new(101, Hash(54), false);
        LaneDecision decision = Decide(Pending(), View(head: 200, finalized: 101, nonce: 8, time: 10_000, included: [(First, where)]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Expired(Job, where))], decision.Actions);
    }

    [Fact]
    public void A_transaction_that_reverts_while_there_is_time_is_followed_by_another_one()
    {
        Inclusion refused = new(101, Hash(54), false);
        LaneDecision again = Decide(Pending(), View(head: 101, nonce: 8, included: [(First, refused)], waiting: [Job]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Refused(Job, refused)), new LaneAction.Sign(8)], again.Actions);
        Assert.Equal([7UL, 8UL], again.State.Items.Select(item => item.Nonce));

        // The first item stays as long as its block could go, and then ends without a word: the second one has that.
        LaneState state = PublicationLane.Signed(again.State, 8, Second);
        (state, _) = PublicationLane.Sent(state, 8, Second, 101, new SendOutcome.Accepted(Second));
        Inclusion landed = new(102, Hash(55), true);
        LaneDecision mined = Decide(state, View(head: 102, nonce: 9, included: [(First, refused), (Second, landed)], waiting: [Job], posted: [Job]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Mined(Job, landed))], mined.Actions);
        LaneDecision first = Decide(mined.State, View(head: 200, finalized: 101, nonce: 9, included: [(First, refused), (Second, landed)], waiting: [Job], posted: [Job]));
        Assert.Empty(first.Actions);
        Assert.Equal([8UL], first.State.Items.Select(item => item.Nonce));
        LaneDecision last = Decide(first.State, View(head: 201, finalized: 102, nonce: 9, included: [(Second, landed)], waiting: [Job], posted: [Job]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Landed(Job, landed))], last.Actions);
    }

    [Fact]
    public void A_transaction_that_reverts_waits_until_another_one_may_be_sent_and_then_expires()
    {
        Inclusion refused = new(101, Hash(54), false);
        LaneDecision waits = Decide(Pending(), View(head: 101, nonce: 8, included: [(First, refused)]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Refused(Job, refused))], waits.Actions);
        LaneDecision final = Decide(waits.State, View(head: 200, finalized: 101, nonce: 8, included: [(First, refused)]));
        Assert.Empty(final.Actions);
        Assert.Single(final.State.Items);
        LaneDecision late = Decide(final.State, View(head: 201, finalized: 102, nonce: 8, time: 10_000, included: [(First, refused)], waiting: [Job]));
        Assert.Equal([new LaneAction.Report(new PublicationOutcome.Expired(Job, refused))], late.Actions);
    }

    [Fact]
    public void A_lane_has_so_many_in_flight_with_nonces_that_follow_each_other()
    {
        LaneDecision decision = Decide(Empty, View(waiting: [Job, Next, Third]));
        Assert.Equal([7UL, 8UL], decision.State.Items.Select(item => item.Nonce));
        LaneState one = PublicationLane.Signed(decision.State, 7, First);
        Inclusion where = new(101, Hash(55), true);
        LaneDecision more = Decide(one, View(head: 101, nonce: 8, included: [(First, where)], waiting: [Job, Next, Third]));
        Assert.Equal([7UL, 8UL, 9UL], more.State.Items.Select(item => item.Nonce));
    }

    [Fact]
    public void A_key_begins_nothing_that_it_could_not_pay_together_with_what_it_has_in_flight()
    {
        UInt256 cost = PublicationLane.MaxCost(Job, Policy.Suggest(Cheap));
        LaneDecision decision = Decide(Empty, View(waiting: [Job, Next], balance: (cost * 2UL) - UInt256.One));
        Assert.Single(decision.State.Items);
        Assert.Contains(new LaneAction.Alarm(new LaneAlarm.Unfunded(default, (cost * 2UL) - UInt256.One, cost * 2UL)), decision.Actions);
        Assert.Equal(2, Decide(Empty, View(waiting: [Job, Next], balance: cost * 2UL)).State.Items.Length);
    }

    [Fact]
    public void What_only_a_person_can_solve_is_an_alarm()
    {
        Assert.IsType<LaneAlarm.WrongKind>(PublicationLane.Sent(Signed(), 7, First, 100, new SendOutcome.WrongKind()).Alarm);
        Assert.IsType<LaneAlarm.Unfunded>(PublicationLane.Sent(Signed(), 7, First, 100, new SendOutcome.InsufficientFunds()).Alarm);
        Assert.Equal(new LaneAlarm.Refused(5, "odd"), PublicationLane.Sent(Signed(), 7, First, 100, new SendOutcome.Refused("odd")).Alarm);
        Assert.Null(PublicationLane.Sent(Signed(), 7, Second, 100, new SendOutcome.Refused("of an older attempt")).Alarm);
        Assert.Null(PublicationLane.Sent(Signed(), 9, First, 100, new SendOutcome.Refused("of no item")).Alarm);
    }

    [Fact]
    public void A_pool_that_has_no_room_for_long_is_an_alarm()
    {
        foreach (SendOutcome outcome in (SendOutcome[])[new SendOutcome.PoolFull(), new SendOutcome.NonceGap()])
        {
            Assert.Null(PublicationLane.Sent(Signed(), 7, First, 107, outcome).Alarm);
            Assert.IsType<LaneAlarm.Refused>(PublicationLane.Sent(Signed(), 7, First, 108, outcome).Alarm);
        }
    }

    private static LaneState Empty => LaneState.Empty(default);

    private static LaneDecision Decide(LaneState state, LaneView view) => PublicationLane.Decide(state, view, Policy);

    private static LaneState Signed() => PublicationLane.Signed(Decide(Empty, View(waiting: [Job])).State, 7, First);

    private static LaneState Pending() => PublicationLane.Sent(Signed(), 7, First, 100, new SendOutcome.Accepted(First)).State;

    private static LaneView View(
        ulong head = 100,
        ulong finalized = 40,
        ulong nonce = 7,
        ulong time = 9_000,
        UInt256? balance = null,
        MarketFees? market = null,
        (Hash256 Hash, Inclusion Where)[]? included = null,
        PublicationJob[]? waiting = null,
        PublicationJob[]? posted = null) => new(
            new L1Block(head, Hash((byte)head), default, time, default, 30_000_000, 0, 0),
            finalized,
            nonce,
            balance ?? UInt256.MaxValue,
            market ?? Cheap,
            (included ?? []).ToImmutableDictionary(pair => pair.Hash, pair => pair.Where),
            [.. (posted ?? []).Select(job => job.Checkpoint)],
            [.. waiting ?? []]);

    private static UInt256 Gwei(ulong amount) => amount * 1_000_000_000;

    private static Hash256 Hash(byte value) => Keccak256.Hash([value]);
}
