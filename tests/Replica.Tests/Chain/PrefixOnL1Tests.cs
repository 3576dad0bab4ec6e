using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Chain;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>L1 has a prefix of slot 1, whose three chunks are executed here.</summary>
public sealed class PrefixOnL1Tests
{
    private readonly ChainDriver _d = new(new ChainOptions { Late = new LateInclusion(64, 1), SettleDepth = 2 });
    private readonly ImmutableArray<ChainChunk> _chunks;
    private double _seconds = 36;

    public PrefixOnL1Tests()
    {
        _chunks = _d.Slot(1, 3);
        _d.Execute(_chunks.AsSpan());
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 2)]
    public void A_prefix_beside_a_lock_is_skipped_however_deep_it_is(int published, int locked)
    {
        _d.Lock(First(locked));
        Mine(Prefix(published));
        Sink();

        Assert.Equal((1UL, 0UL), (_d.Tips.FirstSkipped, _d.Tips.Tips.Checkpointed.Number));
        Assert.Equal(First(locked), Assert.Single(_d.Tips.Unpublished).Checkpoint);

        Mine(new RollupChange.CheckpointInvalidated(1, First(published).Hash), ChainDriver.Landed(1, First(locked)));
        Assert.Equal(_chunks[locked - 1].Block, _d.Tips.Tips.Checkpointed);
        Assert.Equal(_chunks.Skip(locked), _d.Pruned.SelectMany(static pruned => pruned.Chunks));
    }

    [Fact]
    public void A_prefix_at_the_tip_does_not_settle_and_a_late_lock_takes_it_back()
    {
        Mine(Prefix(1));
        Sink();
        Assert.Equal((_chunks[0].Block, 0UL), (_d.Tips.Tips.Checkpointed, _d.Tips.Floor.Number));

        _d.Lock(First(3));
        _d.Execute(_chunks.AsSpan()[1..]);
        Assert.Equal((0UL, _chunks[2].Block), (_d.Tips.Tips.Checkpointed.Number, _d.Tips.Tips.Locked));
    }

    [Fact]
    public void A_prefix_settles_when_a_checkpoint_stands_on_it()
    {
        Mine(Prefix(1));
        Sink();
        ImmutableArray<ChainChunk> next = _d.Slot(2, 1, _chunks[0]);
        _d.Execute(next.AsSpan());
        Mine(ChainDriver.Landed(2, _d.Checkpoint(next.AsSpan(), First(1).Hash)));

        Assert.Equal(_chunks[0].Block, _d.Tips.Floor);
    }

    [Theory]
    [InlineData(AttestationVerdict.Unreadable, true, true)]
    [InlineData(AttestationVerdict.Unreadable, false, true)]
    [InlineData(AttestationVerdict.Insufficient, true, false)]
    [InlineData(AttestationVerdict.Incorrect, true, false)]
    public void A_prefix_settles_under_a_skipped_checkpoint_only_if_that_has_a_quorum(
        AttestationVerdict verdict, bool hasHeader, bool settles)
    {
        CheckpointHeader child = _d.Checkpoint(_d.Slot(2, 1, _chunks[0]).AsSpan(), First(1).Hash);
        Mine(Prefix(1));
        Mine(hasHeader
            ? ChainDriver.Landed(2, child, verdict)
            : new RollupChange.UnreadableLanded(2, child.Hash, AttestationVerdict.Valid));
        Sink();

        Assert.Equal((settles, 2UL), (_d.Tips.IsHeld(First(1).Hash), _d.Tips.FirstSkipped));
        Assert.Equal(settles ? null : First(1), _d.Tips.ReplaceablePrefix);
    }

    [Fact]
    public void A_prefix_that_is_the_locked_checkpoint_settles_like_any_other()
    {
        _d.Lock(First(3));
        Mine(Prefix(3));
        Sink();

        Assert.Equal(_chunks[2].Block, _d.Tips.Floor);
    }

    [Fact]
    public void A_proof_of_the_prefix_wins_over_the_lock()
    {
        _d.Lock(First(3));
        Mine(Prefix(1));
        Mine(new RollupChange.EpochProven(1));

        Assert.Equal(_chunks[0].Block, _d.Tips.Tips.Proven);
        Assert.IsType<BreakReason.L1Mismatch>(Assert.Single(_d.Pruned).Reason);
    }

    private CheckpointHeader First(int chunks) => _d.Checkpoint(_chunks.AsSpan()[..chunks]);

    private RollupChange.CheckpointLanded Prefix(int chunks) =>
        new(1, First(chunks), AttestationVerdict.Valid) { IsPrefix = true };

    private void Mine(params ImmutableArray<RollupChange> changes) => _d.L1(_seconds++, changes);

    private void Sink()
    {
        for (int i = 0; i < 4; i++)
        {
            Mine();
        }
    }
}
