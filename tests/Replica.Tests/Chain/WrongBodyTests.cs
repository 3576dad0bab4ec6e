using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Chain;

/// <summary>Slot 1 is locked, and its child waits for its sign-off.</summary>
public sealed class WrongBodyTests
{
    [Theory]
    [InlineData(50UL)]
    [InlineData(0UL)]
    public void The_child_waits_only_while_version_3_has_its_parent_as_the_tip_with_a_wrong_body(ulong backlog)
    {
        ChainDriver d = new(new() { Late = new LateInclusion(64, 1), BacklogSlots = backlog, AwaitsParent = true });
        ImmutableArray<ChainChunk> one = d.Slot(1, 1);
        CheckpointHeader parent = d.Checkpoint(one.AsSpan());
        ImmutableArray<ChainChunk> two = d.Slot(2, 1, one[0]);
        d.Execute([.. one, .. two]);
        d.Lock(parent);
        d.Close(two.AsSpan(), parent.Hash);
        Assert.False(Waits());

        d.L1(40, ChainDriver.Landed(1, parent, AttestationVerdict.Unreadable));
        Assert.Equal(backlog > 0, Waits());

        d.L1(52, new RollupChange.CheckpointInvalidated(1, parent.Hash), ChainDriver.Landed(1, parent));
        Assert.False(Waits());

        bool Waits()
        {
            ChainStanding chain = d.Tips.FindStanding([], recent: 2);
            return Assert.Single(chain.Closed).UnpostedParent == 1 && chain.HasWrongBody;
        }
    }

    [Fact]
    public void The_child_does_not_wait_where_L1_mends_data_at_any_depth()
    {
        ChainDriver d = new(new ChainOptions { Late = new LateInclusion(64, 1), BacklogSlots = 50 });
        ImmutableArray<ChainChunk> one = d.Slot(1, 1);
        CheckpointHeader parent = d.Checkpoint(one.AsSpan());
        ImmutableArray<ChainChunk> two = d.Slot(2, 1, one[0]);
        d.Execute([.. one, .. two]);
        d.Lock(parent);
        CheckpointHeader child = d.Close(two.AsSpan(), parent.Hash);
        d.L1(40, ChainDriver.Landed(1, parent, AttestationVerdict.Unreadable));
        Assert.Null(Assert.Single(d.Tips.FindStanding([], recent: 2).Closed).UnpostedParent);

        d.L1(52, ChainDriver.Landed(2, child));
        Assert.Equal(1UL, d.Tips.FirstSkipped);
        d.L1(64, ChainDriver.Landed(1, parent), ChainDriver.Landed(2, child));
        Assert.Equal((null, two[0].Block), (d.Tips.FirstSkipped, d.Tips.Tips.Checkpointed));

        // A second mend takes nothing back, not even for a moment.
        d.L1(76, ChainDriver.Landed(1, parent), ChainDriver.Landed(2, child));
        Assert.Empty(d.Effects.OfType<ChainEffect.FellBack>());
    }

    [Fact]
    public void The_checkpoint_with_the_wrong_body_does_not_wait_because_only_its_lock_replaces_that()
    {
        ChainDriver d = new(new() { Late = new LateInclusion(64, 1), BacklogSlots = 50, AwaitsParent = true });
        ImmutableArray<ChainChunk> one = d.Slot(1, 1);
        d.Execute(one.AsSpan());
        d.L1(40, ChainDriver.Landed(1, d.Close(one.AsSpan()), AttestationVerdict.Unreadable));

        ChainStanding chain = d.Tips.FindStanding([], recent: 1);
        Assert.True(chain.HasWrongBody);
        Assert.True(Assert.Single(chain.Closed) is { UnpostedParent: null, AwaitsLock: true });
    }
}
