using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>Slots 1, 5 and 6 build on each other. The proof windows end with slots 7, 11 and 11.</summary>
public sealed class LostAncestorTests
{
    private const double Slot = 36;

    private readonly ChainDriver _d = new(new ChainOptions { Late = new LateInclusion(4, 1), SettleDepth = 3 });
    private readonly ImmutableArray<ChainChunk> _one;
    private readonly ImmutableArray<ChainChunk> _five;
    private readonly CheckpointHeader _first;
    private readonly CheckpointHeader _second;
    private readonly CheckpointHeader _third;

    public LostAncestorTests()
    {
        _one = _d.Slot(1, 1);
        _five = _d.Slot(5, 1, _one[0]);
        _first = _d.Checkpoint(_one.AsSpan());
        _second = _d.Checkpoint(_five.AsSpan(), _first.Hash);
        _third = _d.Checkpoint(_d.Slot(6, 1, _five[0]).AsSpan(), _second.Hash);
    }

    [Fact]
    public void A_prune_rules_out_what_it_removes_and_the_locks_on_top_of_that()
    {
        _d.L1(Slot, ChainDriver.Landed(1, _first));
        _d.L1(5 * Slot, ChainDriver.Landed(2, _second));
        _d.L1(8 * Slot, new RollupChange.ChainPruned(0));
        Assert.True(_d.Tips.Checkpoints.IsRuledOut(_second.Hash));

        _d.Lock(_third);
        Assert.True(_d.Tips.Checkpoints.IsRuledOut(_third.Hash));

        _d.Reorg(1);
        Assert.DoesNotContain([_second.Hash, _third.Hash], _d.Tips.Checkpoints.IsRuledOut);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lock_that_expires_rules_out_those_on_top_of_it_unless_L1_has_its_checkpoint(bool isPosted)
    {
        Array.ForEach([_first, _second, _third], _d.Lock);
        _d.L1(Slot, isPosted ? [ChainDriver.Landed(1, _first)] : []);
        _d.L1(8 * Slot);
        Assert.Equal(!isPosted, _d.Tips.Checkpoints.IsRuledOut(_third.Hash));
    }

    [Fact]
    public void Later_expiries_do_not_hold_a_checkpoint_up_if_an_epoch_is_shorter_than_the_settling()
    {
        ChainDriver d = new(new ChainOptions { Late = new LateInclusion(1, 10), SettleDepth = 3 });
        d.Lock(_first);
        Array.ForEach([9, 10, 11, 12], slot => d.L1(slot * Slot));
        ImmutableArray<ChainChunk> restart = d.Slot(13, 1);
        d.Execute(restart.AsSpan());
        d.Close(restart.AsSpan());

        Array.ForEach([13, 14, 15, 16, 17], slot => d.L1(slot * Slot));
        Assert.True(Assert.Single(d.Tips.FindStanding([], recent: 13).Closed).Passed.HaveLapsedBelow(2));
    }

    [Fact]
    public void A_checkpoint_may_pass_an_expired_lock_only_once_the_expiry_has_settled()
    {
        _d.Lock(_first);
        Array.ForEach([4, 5, 6, 7, 8], slot => _d.L1(slot * Slot));
        ImmutableArray<ChainChunk> nine = _d.Slot(9, 1);
        _d.Execute(nine.AsSpan());
        _d.Close(nine.AsSpan());
        Array.ForEach([9, 10], slot => _d.L1(slot * Slot));
        Assert.False(MayPass());

        _d.L1(11 * Slot);
        Assert.True(MayPass());

        bool MayPass() => Assert.Single(_d.Tips.FindStanding([], recent: 9).Closed).Passed.HaveLapsedBelow(2);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_lock_expires_again_when_the_block_of_its_expiry_is_replaced(bool wasPosted, bool isPosted)
    {
        Array.ForEach([_first, _second, _third], _d.Lock);
        _d.L1(Slot);
        _d.L1((8 * Slot) - 1, wasPosted ? [ChainDriver.Landed(1, _first)] : []);
        Assert.Null(_d.Tips.Checkpoints.FindLock(_first.Slot));

        _d.Reorg(1);
        _d.L1((8 * Slot) - 1, isPosted ? [ChainDriver.Landed(1, _first)] : []);
        Assert.Equal(!isPosted, _d.Tips.Checkpoints.IsRuledOut(_third.Hash));
    }

    [Fact]
    public void A_lock_counts_as_soon_as_its_parent_settles_although_the_lock_of_the_parent_is_not_here()
    {
        _d.Execute(_one.AsSpan());
        _d.L1(Slot, ChainDriver.Landed(1, _first));
        _d.Execute(_five.AsSpan());
        _d.Lock(_second);
        Assert.Empty(_d.Tips.Backlog);

        Array.ForEach([1, 2, 3], block => _d.L1((5 * Slot) + block));
        Assert.Equal(_second, Assert.Single(_d.Tips.Backlog).Checkpoint);
    }
}
