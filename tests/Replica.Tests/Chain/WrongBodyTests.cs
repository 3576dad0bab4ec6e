using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Chain;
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
        ChainDriver d = new(new ChainOptions { Late = new LateInclusion(64, 1), BacklogSlots = backlog });
        ImmutableArray<ChainChunk> one = d.Slot(1, 1);
        CheckpointHeader parent = d.Checkpoint(one.AsSpan());
        CheckpointHeader child = d.Checkpoint(d.Slot(2, 1, one[0]).AsSpan(), parent.Hash);
        d.Execute(one.AsSpan());
        d.Lock(parent);
        Assert.False(d.Tips.WouldBuryWrongBody(child));

        d.L1(40, ChainDriver.Landed(1, parent, AttestationVerdict.Unreadable));
        Assert.Equal(backlog > 0, d.Tips.WouldBuryWrongBody(child));
        Assert.False(d.Tips.WouldBuryWrongBody(parent));

        d.L1(52, new RollupChange.CheckpointInvalidated(1, parent.Hash), ChainDriver.Landed(1, parent));
        Assert.False(d.Tips.WouldBuryWrongBody(child));
    }
}
