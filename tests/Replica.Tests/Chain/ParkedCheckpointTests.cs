using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Support;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>The backlog of locked checkpoints, whose older part is parked.</summary>
public sealed class ParkedCheckpointTests
{
    private const int SlotSeconds = 36;

    private readonly ChainDriver _d = new(new ChainOptions
    {
        Late = new LateInclusion(SlotsPerEpoch: 64, ProofWindow: 1),
        BacklogSlots = 60,
        SettleDepth = 2,
        MaxChunks = 12,
    });

    private readonly List<CheckpointHeader> _locked = [];
    private readonly List<ChainChunk> _chunks = [];

    private ulong Window => (ulong)_d.Rollup.Timetable.Consensus.Timing.InclusionWindow;

    [Fact]
    public void A_backlog_passes_the_bounds_for_proposals_locks_and_chunks()
    {
        Grow(60);

        Assert.Equal(_locked, _d.Tips.Backlog.Select(static held => held.Checkpoint));
        Assert.Equal(_chunks[^1].Block, _d.Tips.Tips.Locked);
        Assert.All(_locked, header => Assert.True(_d.Tips.Checkpoints.IsHeld(header.Hash)));
    }

    [Fact]
    public void The_slots_of_the_inclusion_window_below_the_newest_lock_are_not_parked()
    {
        Grow(10);

        Assert.Equal(
            _chunks.Where(chunk => chunk.Slot < 10 - Window),
            _d.Effects.OfType<ChainEffect.Parked>().SelectMany(static parked => parked.Chunks));
    }

    [Fact]
    public void Without_a_backlog_in_the_options_nothing_is_parked()
    {
        ChainDriver plain = new(new ChainOptions { Late = new LateInclusion(64, 1) });
        Grow(plain, 10);

        Assert.Equal(10, plain.Tips.Backlog.Length);
        Assert.Empty(plain.Effects.OfType<ChainEffect.Parked>());
    }

    [Fact]
    public void A_backlog_that_lands_in_one_L1_block_settles_and_the_next_is_parked_on_it()
    {
        Grow(20);
        _d.L1(SlotSeconds * 21, [.. _locked.Select((header, i) => ChainDriver.Landed((ulong)i + 1, header))]);
        Assert.Equal(_chunks[^1].Block, _d.Tips.Tips.Checkpointed);
        Assert.Empty(_d.Tips.Backlog);

        _d.L1((SlotSeconds * 21) + 1);
        _d.L1((SlotSeconds * 21) + 2);
        Assert.Equal((_chunks[^1].Block, _chunks[^1].Block), (_d.Tips.Floor, _d.Tips.Tree.Ground.Block));

        Grow(_d, 10, firstSlot: 23);
        Assert.Equal(10, _d.Tips.Backlog.Length);
        Assert.True(_d.Tips.Tree.Ground.Block.Number > _d.Tips.Floor.Number);
        Assert.DoesNotContain(_d.Effects, static effect => effect is ChainEffect.RebuildNeeded or ChainEffect.Pruned);
    }

    [Fact]
    public void Parked_checkpoints_that_a_reorganisation_takes_off_L1_are_in_the_backlog_again()
    {
        Grow(10);
        _d.L1(SlotSeconds * 10);
        _d.L1((SlotSeconds * 10) + 12, ChainDriver.Landed(1, _locked[0]), ChainDriver.Landed(2, _locked[1]));

        _d.Reorg(1);

        Assert.Equal(_locked, _d.Tips.Backlog.Select(static held => held.Checkpoint));
        Assert.DoesNotContain(_d.Effects, static effect => effect is ChainEffect.RebuildNeeded or ChainEffect.Pruned);
    }

    [Fact]
    public void Another_checkpoint_on_L1_in_the_place_of_a_parked_one_needs_a_rebuild()
    {
        Grow(10);
        CheckpointHeader other = _d.Checkpoint(_d.Slot(11, 1).AsSpan());

        ChainStep step = _d.Tips.Observe(Block(SlotSeconds * 11, ChainDriver.Landed(1, other)));

        Assert.Contains(step.Effects, static effect => effect is ChainEffect.RebuildNeeded { OverridesLock: true });
        Assert.DoesNotContain(step.Effects, static effect => effect is ChainEffect.Pruned);
    }

    [Fact]
    public void A_parked_checkpoint_that_expires_needs_a_rebuild()
    {
        Grow(10);

        ChainStep step = _d.Tips.Observe(Block(SlotSeconds * 128));

        Assert.Contains(step.Effects, static effect => effect is ChainEffect.RebuildNeeded { OverridesLock: true });
    }

    [Fact]
    public void Nothing_branches_off_below_the_parked_checkpoints()
    {
        Grow(10);
        ChainChunk rival = _d.Slot(11, 1, _chunks[1])[0];

        Assert.Equal(
            new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver), _d.Apply(tips => tips.Executed(rival)));
    }

    [Fact]
    public void A_later_lock_shows_that_earlier_ones_are_missing()
    {
        Grow(5);
        ChainDriver late = new(new ChainOptions { Late = new LateInclusion(64, 1), BacklogSlots = 60 });
        Assert.False(late.Tips.IsBehindLocks);

        late.Lock(_locked[4]);
        late.Lock(_locked[0]);
        Assert.Equal(new LockCoverage(2, HasGap: true), late.Tips.Checkpoints.FindLockCoverage());

        _locked[1..4].ForEach(late.Lock);
        Assert.Equal(new LockCoverage(6, HasGap: false), late.Tips.Checkpoints.FindLockCoverage());
        Assert.True(late.Tips.IsBehindLocks);

        late.Execute([.. _chunks]);
        Assert.False(late.Tips.IsBehindLocks);
        Assert.Equal(_locked, late.Tips.Backlog.Select(static held => held.Checkpoint));
    }

    private static L1Update.Block Block(double seconds, params ImmutableArray<RollupChange> changes) =>
        new(new L1BlockRef(100, TestRollup.Digest("l1")), default, TestRollup.Genesis.AddSeconds(seconds), changes);

    private void Grow(int slots) => Grow(_d, slots);

    private void Grow(ChainDriver driver, int slots, ulong firstSlot = 1)
    {
        for (ulong slot = firstSlot; slot < firstSlot + (ulong)slots; slot++)
        {
            ImmutableArray<ChainChunk> chunks = driver.Slot(slot, 2, _chunks.LastOrDefault());
            driver.Execute(chunks.AsSpan());
            _chunks.AddRange(chunks);
            _locked.Add(driver.Close(chunks.AsSpan(), _locked.LastOrDefault()?.Hash ?? default));
            driver.Lock(_locked[^1]);
            if (driver.Tips.FindParkable(null) is { } through)
            {
                Assert.IsType<ChainOutcome.Accepted>(driver.Apply(tips => tips.Park(through)));
            }
        }
    }
}
