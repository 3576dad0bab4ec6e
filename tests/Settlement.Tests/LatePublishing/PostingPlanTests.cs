using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Locks;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Item = Cloud.Settlement.LatePublishing.PostingPlan.Item;

namespace Cloud.Settlement.Tests.LatePublishing;

public sealed class PostingPlanTests
{
    private const ulong Gwei = 1_000_000_000;

    private static readonly MarketFees Market = new(Gwei, 0, Gwei);
    private static readonly Item Quiet = new(1, 2_000, Earned(21_000, Gwei / 15));
    private static readonly Item Large = new(10, null, default);

    [Fact]
    public void Small_checkpoints_share_a_posting_up_to_a_large_one()
    {
        Assert.Equal((2, true), PostingPlan.Next([Quiet, Quiet, Large, Quiet]));
        Assert.Equal((1, true), PostingPlan.Next([Large, Quiet]));
        Assert.Equal((1, true), PostingPlan.Next([Large]));
        Assert.Equal((2, false), PostingPlan.Next([Quiet, Quiet]));
    }

    [Fact]
    public void A_posting_ends_at_six_blobs_or_at_the_most_checkpoints()
    {
        Item three = new(3, 300_000, default);
        Assert.Equal((2, true), PostingPlan.Next([three, three, three]));
        Assert.Equal((LockedBatch.MaxCheckpoints, true), PostingPlan.Next([.. Enumerable.Repeat(Quiet, 300)]));
    }

    [Fact]
    public void Base_fees_must_cover_gas_and_blob_gas()
    {
        Assert.True(WaitRule.HasPaid(Earned(60_000 + 131_072, Gwei), 60_000, 1, Market));
        Assert.False(WaitRule.HasPaid(Earned(60_000 + 131_071, Gwei), 60_000, 1, Market));
    }

    [Fact]
    public void A_byte_must_not_cost_more_on_L1_than_its_sender_paid()
    {
        Earnings busy = Earned(1_000_000_000, Gwei / 10);
        Assert.True(WaitRule.HasPaid(busy, 60_000, 1, new MarketFees(3 * Gwei, 0, 28 * Gwei / 10)));
        Assert.False(WaitRule.HasPaid(busy, 60_000, 1, new MarketFees(3 * Gwei, 0, (28 * Gwei / 10) + 1)));
    }

    [Fact]
    public void Data_from_before_a_spike_waits_for_its_own_price_whatever_later_blocks_have_paid()
    {
        Item before = new(1, 100_000, Earned(70_000_000, Gwei / 50).Add(Earned(0, 1)));
        Item during = before with { Earned = Earned(70_000_000, 2 * Gwei) };
        Assert.False(PostingPlan.HasPaid([before, during], new MarketFees(20 * Gwei, 0, 20 * Gwei / 16)));
        Assert.True(PostingPlan.HasPaid([before, during], new MarketFees(Gwei, 0, Gwei / 16)));
    }

    [Fact]
    public void Quiet_checkpoints_go_with_a_later_one_that_pays_for_all()
    {
        Item[] quiet = [.. Enumerable.Repeat(Quiet, 37)];
        Assert.False(PostingPlan.HasPaid(quiet, Market));
        Assert.True(PostingPlan.HasPaid([.. quiet, Large with { Earned = Earned(300_000_000, Gwei / 15) }], Market));
        Assert.False(PostingPlan.HasPaid([.. quiet, Large], Market));
    }

    [Fact]
    public void A_checkpoint_that_has_paid_does_not_wait_for_later_ones_that_have_not()
    {
        Item paid = Large with { Earned = Earned(30_000_000, Gwei / 15) };
        Assert.True(PostingPlan.HasPaid([paid, Large, Large], Market));
    }

    [Fact]
    public void The_delay_counts_from_the_start_of_building_and_a_lock_is_awaited_into_the_slot()
    {
        WaitRule rule = new(new RollupClock(1_000, 72, 50, 2, 2, 48), MaxDelay: 2_700, LockTimeout: 36);
        ulong start = rule.Clock.StartOf(10);
        Assert.False(rule.IsOverdue(10, start - 72 + 2_699));
        Assert.True(rule.IsOverdue(10, start - 72 + 2_700));
        Assert.False(rule.IsLockOverdue(10, start + 35));
        Assert.True(rule.IsLockOverdue(10, start + 36));
        Assert.Equal(38UL, rule.MaxDelaySlots);
    }

    private static Earnings Earned(ulong gas, ulong baseFee) => Earnings.Of(gas, baseFee);
}
