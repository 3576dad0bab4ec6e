using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>A locked checkpoint stays in the chain as long as L1 takes it.</summary>
public sealed class HeldCheckpointTests
{
    private readonly ChainDriver _d = new(new ChainOptions { Late = new LateInclusion(SlotsPerEpoch: 4, ProofWindow: 1) });

    private const int SlotsPerEpoch = 4;

    [Fact]
    public void A_locked_slot_outlives_its_window_and_a_proposal_that_passes_the_next_slot()
    {
        ImmutableArray<ChainChunk> one = _d.Slot(1, 2);
        ImmutableArray<ChainChunk> two = _d.Slot(2, 2, one[1]);
        _d.Execute(one.AsSpan());
        _d.Execute(two.AsSpan());
        CheckpointHeader first = _d.Close(one.AsSpan());
        _d.Lock(first);
        _d.L1((36 * 3) - 12);
        _d.Pass(3, first.Hash);
        Assert.Equal(one[1].Block, _d.Tips.Tips.Proposed);
        Assert.Equal(one[1].Block, _d.Tips.Tips.Locked);
        Assert.Equal(2UL, Assert.IsType<BreakReason.CheckpointMissing>(Assert.Single(_d.Pruned).Reason).Slot);
        Assert.Equal(first, Assert.Single(_d.Tips.Backlog).Checkpoint);

        // Late, and on top of it.
        ImmutableArray<ChainChunk> four = _d.Slot(4, 1, one[1]);
        _d.Execute(four.AsSpan());
        _d.L1(36 * 4, ChainDriver.Landed(1, first));
        Assert.Equal((one[1].Block, four[0].Block), (_d.Tips.Tips.Checkpointed, _d.Tips.Tips.Proposed));
    }

    [Fact]
    public void Once_its_epoch_cannot_be_proven_any_more_a_locked_checkpoint_is_given_up_with_its_reason()
    {
        ImmutableArray<ChainChunk> one = _d.Slot(1, 1);
        _d.Execute(one.AsSpan());
        _d.Lock(_d.Close(one.AsSpan()));
        _d.L1((36 * 2 * SlotsPerEpoch) - 24);
        Assert.Empty(_d.Pruned);
        L1BlockRef block = _d.L1((36 * 2 * SlotsPerEpoch) - 12);
        Assert.Equal(new BreakReason.SlotUnpublished(1, block), Assert.Single(_d.Pruned).Reason);
        Assert.Empty(_d.Tips.Backlog);
    }

    [Fact]
    public void A_locked_checkpoint_whose_chunks_were_given_up_is_fetched_and_takes_the_place_of_what_came_after_it()
    {
        ImmutableArray<ChainChunk> one = _d.Slot(1, 2);
        CheckpointHeader first = _d.Checkpoint(one.AsSpan());
        ImmutableArray<ChainChunk> three = _d.Slot(3, 1);
        _d.L1(36 * 2);
        _d.Execute(three.AsSpan());
        _d.Lock(first);
        ChainEffect.FetchCheckpoint fetch = Assert.Single(_d.Effects.OfType<ChainEffect.FetchCheckpoint>());
        Assert.Equal((null, first), (fetch.Number, fetch.Header));
        Assert.Equal(three[0].Block, _d.Tips.Tips.Proposed);

        _d.Execute(one.AsSpan());
        Assert.Equal((one[1].Block, one[1].Block), (_d.Tips.Tips.Proposed, _d.Tips.Tips.Locked));
        ChainEffect.Pruned pruned = Assert.Single(_d.Pruned);
        Assert.Equal((3UL, first), (pruned.Slot, Assert.IsType<BreakReason.LockedOtherwise>(pruned.Reason).Certificate.Checkpoint));
    }

    [Fact]
    public void What_L1_takes_back_stays_where_it_is_locked()
    {
        ImmutableArray<ChainChunk> one = _d.Slot(1, 1);
        _d.Execute(one.AsSpan());
        CheckpointHeader first = _d.Close(one.AsSpan());
        _d.Lock(first);
        _d.L1(36);
        _d.L1(48, ChainDriver.Landed(1, first));
        _d.Reorg(1);
        _d.L1(36 * 4);
        Assert.Empty(_d.Pruned);
        Assert.Equal((0UL, one[0].Block), (_d.Tips.Tips.Checkpointed.Number, _d.Tips.Tips.Locked));
    }
}
