using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>The three chunks of slot 1 are executed, and its proof window ends with slot 7.</summary>
public sealed class AgreedChainTests
{
    private const double SlotSeconds = 36;

    private readonly ChainDriver _d = new(new ChainOptions { Late = new LateInclusion(4, 1), SettleDepth = 2 });
    private readonly ImmutableArray<ChainChunk> _one;

    public AgreedChainTests()
    {
        _one = _d.Slot(1, 3);
        _d.Execute(_one.AsSpan());
    }

    private ChainStanding Standing => _d.Tips.FindStanding([], recent: 0);

    [Fact]
    public void No_deadline_and_no_closed_window_takes_a_chunk_back()
    {
        _d.L1(5 * SlotSeconds);
        Assert.Equal(_one[2].Block, _d.Tips.Tips.Proposed);
        Assert.Equal(_one.Select(static chunk => chunk.Header), Standing.Chunks.Select(static chunk => chunk.Header));
    }

    [Fact]
    public void The_committed_tip_follows_commits_and_a_slot_is_closed_only_by_its_last_one()
    {
        _d.Agree(Own(2));
        Assert.Equal(0UL, _d.Tips.Committed.Number);

        _d.Agree(Own(2), isCommit: true);
        _d.Agree(Own(3));
        Assert.Equal(_one[1].Block, _d.Tips.Committed);
        Assert.Empty(Standing.Closed);

        _d.Agree(Own(3), isCommit: true);
        Assert.Equal((_one[2].Block, 0UL), (_d.Tips.Committed, _d.Tips.Tips.Locked.Number));
        Assert.Equal((First(3), true), Standing.Closed.Select(static one => (one.Header, one.AwaitsLock)).Single());
        Assert.Equal(
            new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate),
            _d.Apply(tips => tips.Agreed(_d.Rollup.Certify(Own(3)))));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_redrawn_committees_adoption_takes_nothing_back_that_the_slots_own_has_committed(int adopted)
    {
        _d.Apply(tips => tips.Void(First(adopted), isAdopted: true));
        _d.Agree(Own(2), isCommit: true);

        Assert.Equal(_one[1].Block, _d.Tips.Committed);
        Assert.Equal(
            (false, adopted == 3),
            (_d.Tips.Checkpoints.IsRuledOut(First(2).Hash), _d.Tips.Checkpoints.IsRuledOut(First(3).Hash)));
    }

    [Theory]
    [InlineData(VotingRules.Patience, 1UL)]
    [InlineData(VotingRules.Patience + 1, 0UL)]
    public void A_lock_after_a_gap_in_which_a_rival_may_be_locked_is_posted_but_shown_only_once_it_has_settled(
        ulong slot, ulong shown)
    {
        ChainDriver d = new(new ChainOptions { Late = new LateInclusion(4, 100), SettleDepth = 2 });
        ChainChunk first = d.Slot(slot, 1)[0];
        d.Execute(first);
        CheckpointHeader header = d.Close([first]);
        d.Lock(header);
        Assert.Equal((shown, first.Block), (d.Tips.Tips.Locked.Number, d.Tips.Committed));
        Assert.Equal(header, Assert.Single(d.Tips.Backlog).Checkpoint);

        ChainChunk second = d.Slot(slot + 1, 1, first)[0];
        d.Execute(second);
        d.Lock(d.Close([second], header.Hash));
        d.L1((slot + 2) * SlotSeconds, ChainDriver.Landed(1, header));
        Assert.Equal(shown + 1, d.Tips.Tips.Locked.Number);
        for (int depth = 1; depth <= 3; depth++)
        {
            d.L1(((slot + 2) * SlotSeconds) + depth);
        }

        Assert.Equal(second.Block, d.Tips.Tips.Locked);
    }

    [Fact]
    public void Where_L1_takes_nothing_late_only_L1_commits()
    {
        ChainDriver plain = new(new ChainOptions { Late = LateInclusion.None });
        plain.Execute(_one.AsSpan());
        CheckpointHeader header = plain.Close(_one.AsSpan());
        Assert.Equal(0UL, plain.Tips.Committed.Number);

        plain.L1(SlotSeconds, ChainDriver.Landed(1, header));
        Assert.Equal(_one[2].Block, plain.Tips.Committed);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void The_next_slot_adopts_chunks_and_only_those_that_it_leaves_out_are_lost(int adopted)
    {
        _d.Agree(Own(1));
        ImmutableArray<ChainChunk> two = _d.Slot(2, 1, _one[adopted - 1]);
        _d.Execute(two.AsSpan());
        CheckpointHeader second = _d.Checkpoint(two.AsSpan(), First(adopted).Hash);
        _d.Agree(Proposal.Of(new ViewId(2, 0), Own(1).View, [First(adopted), second], false), isCommit: true);

        Assert.Equal((two[0].Block, two[0].Block), (_d.Tips.Tips.Proposed, _d.Tips.Committed));
        Assert.Equal(_one.Skip(adopted), _d.Pruned.SelectMany(static pruned => pruned.Chunks));
        Assert.Equal([First(adopted)], _d.Tips.Checkpoints.Closed);
    }

    [Fact]
    public void An_empty_proposal_passes_the_chunks_above_the_certified_ones_and_ends_their_slot()
    {
        _d.Agree(Own(1));
        _d.Agree(Proposal.Empty(new ViewId(2, 0), Own(1).View, First(1).Hash));

        ChainEffect.Pruned pruned = Assert.Single(_d.Pruned);
        Assert.Equal(_one.Skip(1), pruned.Chunks);
        Assert.IsType<BreakReason.CheckpointMissing>(pruned.Reason);

        // Until that is final, a chunk is taken beside the chain, for a proposal that adopts it.
        Assert.IsType<ChainOutcome.Accepted>(_d.Apply(tips => tips.Executed(_one[1])));
        Assert.Equal(_one[0].Block, _d.Tips.Tips.Proposed);
        _d.Agree(Proposal.Empty(new ViewId(2, 0), Own(1).View, First(1).Hash), isCommit: true);
        Assert.Equal(new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver), _d.Apply(tips => tips.Executed(_one[2])));
    }

    [Fact]
    public void Chunks_that_were_passed_without_a_commit_come_back_with_a_later_certificate()
    {
        _d.Pass(2, isCommit: false);
        Assert.Equal(0UL, _d.Tips.Tips.Proposed.Number);

        _d.Agree(Proposal.Of(new ViewId(3, 0), null, [First(3)], isLast: true), isCommit: true);
        Assert.Equal(First(3), Assert.Single(_d.Effects.OfType<ChainEffect.FetchCheckpoint>()).Header);
        _d.Execute(_one.AsSpan());
        Assert.Equal(_one[2].Block, _d.Tips.Committed);
    }

    [Fact]
    public void An_older_certificate_that_arrives_late_changes_nothing()
    {
        _d.Agree(Proposal.Of(new ViewId(3, 0), null, [First(3)], isLast: true), isCommit: true);
        _d.Pass(2, isCommit: false);
        Assert.Equal(_one[2].Block, _d.Tips.Committed);
        Assert.Empty(_d.Pruned);
    }

    [Fact]
    public void A_certified_rival_is_fetched_and_replaces_what_came_first()
    {
        ImmutableArray<ChainChunk> rival = _d.Slot(1, 2, variant: "rival");
        CheckpointHeader header = _d.Close(rival.AsSpan());
        Assert.Equal(header, Assert.Single(_d.Effects.OfType<ChainEffect.FetchCheckpoint>()).Header);
        Assert.Equal(0UL, _d.Tips.Committed.Number);

        _d.Execute(rival.AsSpan());
        Assert.Equal((rival[1].Block, rival[1].Block), (_d.Tips.Tips.Proposed, _d.Tips.Committed));
        Assert.Equal(_one, Assert.Single(_d.Pruned).Chunks);
    }

    [Fact]
    public void A_reorganisation_to_before_an_expiry_keeps_the_locked_chunks_that_it_takes_off_L1()
    {
        CheckpointHeader first = _d.Close(_one.AsSpan());
        _d.Lock(first);
        _d.L1(6 * SlotSeconds);
        _d.L1(7 * SlotSeconds, ChainDriver.Landed(1, first), new RollupChange.EpochProven(1));
        _d.L1(8 * SlotSeconds);
        ImmutableArray<ChainChunk> later = _d.Slot(8, 1, _one[2]);
        _d.Execute(later.AsSpan());
        _d.Lock(_d.Close(later.AsSpan(), first.Hash));

        _d.Reorg(2);
        Assert.Empty(_d.Pruned);
        Assert.Equal(later[0].Block, _d.Tips.Tips.Locked);
    }

    [Fact]
    public void An_expired_chain_is_ruled_out_and_a_restart_builds_on_L1()
    {
        CheckpointHeader expired = _d.Close(_one.AsSpan());
        Assert.Equal(1UL, Standing.Unposted);

        L1BlockRef block = _d.L1(8 * SlotSeconds);
        Assert.Equal(new BreakReason.SlotUnpublished(1, block), Assert.Single(_d.Pruned).Reason);
        Assert.Equal([expired.Hash], Standing.RuledOut);
        Assert.Empty(Standing.Closed);
        Assert.Equal(0UL, _d.Tips.Committed.Number);

        ImmutableArray<ChainChunk> again = _d.Slot(9, 1);
        _d.Execute(again.AsSpan());
        CheckpointHeader header = _d.Close(again.AsSpan());
        Assert.Equal(again[0].Block, _d.Tips.Committed);
        Assert.Equal([header], _d.Tips.Checkpoints.Closed);
    }

    [Fact]
    public void A_displaced_deposit_allows_no_restart_until_the_final_slots_below_it_are_locked()
    {
        ImmutableArray<ChainChunk> two = _d.Slot(2, 1, _one[^1]);
        _d.Execute(two.AsSpan());
        CheckpointHeader sound = _d.Close(_one.AsSpan());
        CheckpointHeader displaced = _d.Close(two.AsSpan(), sound.Hash);
        L1BlockRef block = _d.L1(3 * SlotSeconds);

        _d.Apply(tips => tips.Displace(new BreakReason.DepositsReorged(2, block)));
        Assert.Equal((1UL, 0), (Standing.Unposted, Standing.RuledOut.Length));

        _d.Lock(sound);
        Assert.Null(Standing.Unposted);
        Assert.Equal([displaced.Hash], Standing.RuledOut);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_chain_is_ruled_out_if_its_parent_has_expired_and_is_forgotten(bool wasOnL1)
    {
        // The node knows the parent from its certificate, or only from an L1 block that is taken back.
        const ulong slot = 40;
        _d.L1(SlotSeconds - 12);
        if (wasOnL1)
        {
            _d.L1(SlotSeconds, ChainDriver.Landed(1, First(3)));
        }
        else
        {
            _d.L1(SlotSeconds);
            _d.Close(_one.AsSpan());
        }

        CheckpointHeader child = _d.Checkpoint(_d.Slot(slot, 1, _one[^1]).AsSpan(), First(3).Hash);
        _d.Agree(Proposal.Of(new ViewId(slot, 0), wasOnL1 ? null : new ViewId(1, 2), [child], isLast: true));
        Assert.DoesNotContain(child.Hash, Standing.RuledOut);

        _d.Reorg(1);
        _d.L1(slot * SlotSeconds);
        Assert.Equal([child.Hash], Standing.RuledOut);
    }

    [Fact]
    public void A_lock_holds_when_the_window_of_its_proven_parent_ends_before_that_has_settled()
    {
        ImmutableArray<ChainChunk> later = _d.Slot(6, 1, _one[^1]);
        _d.Execute(later.AsSpan());
        _d.Lock(First(3));
        _d.Lock(_d.Checkpoint(later.AsSpan(), First(3).Hash));
        _d.L1(7 * SlotSeconds, ChainDriver.Landed(1, First(3)), new RollupChange.EpochProven(1));

        _d.L1(8 * SlotSeconds);
        Assert.Equal(later[0].Block, _d.Tips.Tips.Locked);
    }

    [Fact]
    public void Checkpoints_that_land_in_the_last_block_of_their_proof_window_lose_no_chunk()
    {
        ImmutableArray<ChainChunk> two = _d.Slot(2, 1, _one[^1]);
        _d.Execute(two.AsSpan());
        CheckpointHeader second = _d.Close(two.AsSpan(), _d.Close(_one.AsSpan()).Hash);

        _d.L1((8 * SlotSeconds) - 1, ChainDriver.Landed(1, First(3)), ChainDriver.Landed(2, second));
        Assert.Empty(_d.Pruned);
    }

    [Fact]
    public void What_a_certified_restart_gives_up_is_no_longer_signed_off()
    {
        CheckpointHeader header = _d.Close(_one.AsSpan());
        Assert.Equal([header], _d.Tips.Checkpoints.Closed);

        _d.Pass(2, head: default, isCommit: false);
        Assert.Empty(_d.Tips.Checkpoints.Closed);
    }

    [Fact]
    public void Another_checkpoint_on_L1_rules_out_the_certified_one_until_L1_takes_it_back()
    {
        CheckpointHeader header = _d.Close(_one.AsSpan());
        _d.L1(SlotSeconds - 12);
        _d.L1(SlotSeconds, ChainDriver.Landed(1, First(2)));
        Assert.Equal([header.Hash], Standing.RuledOut);
        Assert.Equal(_one[1].Block, _d.Tips.Committed);

        _d.Reorg(1);
        Assert.Empty(Standing.RuledOut);
        _d.Execute(_one[2]);
        Assert.Equal(_one[2].Block, _d.Tips.Committed);
    }

    [Fact]
    public void Only_a_final_proposal_gives_up_a_lock_and_then_the_lock_is_not_taken_again()
    {
        _d.Lock(_d.Close(_one.AsSpan()));
        _d.Pass(5, isCommit: false);
        Assert.Equal(_one[2].Block, _d.Tips.Tips.Locked);

        _d.Pass(5);
        Assert.Equal(0UL, _d.Tips.Tips.Proposed.Number);
        Assert.Empty(_d.Tips.Backlog);
        Assert.Equal(
            new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver),
            _d.Apply(tips => tips.Locked(_d.Rollup.Lock(First(3)))));
    }

    [Fact]
    public void A_final_proposal_on_a_checkpoint_that_is_not_known_gives_up_no_lock()
    {
        _d.Lock(First(3));
        _d.Pass(5, _d.Checkpoint(_d.Slot(2, 1, _one[2]).AsSpan(), First(3).Hash).Hash);
        Assert.Equal(_one[2].Block, _d.Tips.Tips.Locked);
    }

    [Fact]
    public void Certificates_below_a_lock_are_forgotten_and_not_taken_again()
    {
        _d.Lock(_d.Close(_one.AsSpan()));
        ImmutableArray<ChainChunk> two = _d.Slot(2, 1, _one[2]);
        _d.Execute(two.AsSpan());
        _d.Lock(_d.Close(two.AsSpan(), First(3).Hash));

        Assert.Equal(new ViewId(2, 0), Assert.Single(_d.Tips.Checkpoints.Views.All).View);
        Assert.Equal(
            new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver),
            _d.Apply(tips => tips.Agreed(_d.Rollup.Certify(Own(1)))));
    }

    [Fact]
    public void A_stalled_chain_keeps_its_final_chunks_and_its_certificates_while_a_lock_can_come()
    {
        CheckpointHeader header = _d.Close(_one.AsSpan());
        for (ulong slot = 2; slot < 5 * VotingRules.Patience; slot++)
        {
            _d.Pass(slot, header.Hash);
        }

        Assert.Equal((5 * (int)VotingRules.Patience) - 1, _d.Tips.Checkpoints.Views.All.Count());
        Assert.Equal([header], _d.Tips.Checkpoints.Closed);

        // What has expired is forgotten.
        _d.L1(5 * VotingRules.Patience * SlotSeconds);
        Assert.InRange(_d.Tips.Checkpoints.Views.All.Count(), 1, (int)VotingRules.Patience);
    }

    private CheckpointHeader First(int chunks) => _d.Checkpoint(_one.AsSpan()[..chunks]);

    private Proposal Own(int chunks) => Proposal.Of(
        new ViewId(1, (uint)chunks - 1),
        chunks == 1 ? null : new ViewId(1, (uint)chunks - 2),
        [First(chunks)],
        isLast: chunks == _one.Length);
}
