using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Support;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>An earlier release has posted a prefix of slot 1, whose three chunks are executed here.</summary>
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

    [Fact]
    public void A_prefix_ends_its_slot_and_the_chain_goes_on_from_it()
    {
        Mine(Prefix(1));
        Sink();
        Assert.Equal(_chunks[0].Block, _d.Tips.Floor);
        Assert.Equal(_chunks.Skip(1), Assert.Single(_d.Pruned).Chunks);

        ImmutableArray<ChainChunk> next = _d.Slot(2, 1, _chunks[0]);
        _d.Execute(next.AsSpan());
        _d.Lock(_d.Close(next.AsSpan(), First(1).Hash));
        Assert.Equal(next[0].Block, _d.Tips.Tips.Locked);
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
        Assert.Equal(First(locked), Assert.Single(_d.Tips.Backlog).Checkpoint);

        Mine(new RollupChange.CheckpointInvalidated(1, First(published).Hash), ChainDriver.Landed(1, First(locked)));
        Assert.Equal(_chunks[locked - 1].Block, _d.Tips.Tips.Checkpointed);
        Assert.Equal(_chunks.Skip(locked), _d.Pruned.SelectMany(static pruned => pruned.Chunks));
    }

    [Fact]
    public void An_old_journal_in_which_a_late_lock_replaces_a_deep_prefix_is_replayed()
    {
        Mine(Prefix(1));
        for (int i = 0; i < 4; i++)
        {
            L1BlockRef head = _d.Tips.L1.Head!.Value;
            L1BlockRef next = new(head.Number + 1, TestRollup.Digest($"old block {i}"));
            L1Update.Block block = new(next, head.Hash, TestRollup.Genesis.AddSeconds(_seconds++), []);
            Assert.IsType<ChainOutcome.Accepted>(_d.Tips.Observe(block, keepsUnpublished: false).Outcome);
        }

        _d.Tips.Locked(_d.Rollup.Lock(First(3)));
        Assert.Equal((0UL, 1UL), (_d.Tips.Floor.Number, _d.Tips.FirstSkipped));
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
