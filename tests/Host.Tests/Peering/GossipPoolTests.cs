using Cloud.Duties.Memory;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Host.Tests.Peering;

public sealed class GossipPoolTests
{
    private readonly GossipPool _pool = new(static () => 0, TimeProvider.System);

    [Fact]
    public void A_wider_skip_with_the_same_end_is_new_and_only_the_widest_is_offered()
    {
        GossipPool peer = new(static () => 0, TimeProvider.System);
        Assert.True(Add(peer, from: 50));
        Assert.Equal([true, false, true, false], ((ulong[])[50, 60, 40, 45]).Select(from => Add(_pool, from)).ToList());

        Assert.Equal([SkipFrom(40)], _pool.FindMissing(peer.Inventory(), DateTimeOffset.MaxValue));
        Assert.True(Add(peer, from: 40));
        Assert.Empty(peer.FindMissing(_pool.Inventory(), DateTimeOffset.MaxValue));
    }

    [Fact]
    public void A_member_cannot_fill_the_pool_with_ever_wider_skips() =>
        Assert.Equal(8, Enumerable.Range(0, 100).Count(step => Add(_pool, (ulong)(100 - step))));

    [Fact]
    public void A_full_position_still_takes_and_asks_for_the_first_skip_that_a_proposal_can_use()
    {
        GossipPool full = new(static () => 0, TimeProvider.System) { PassedFrom = static _ => [new ViewId(50, 0)] };
        Assert.Equal(8, Enumerable.Range(0, 40).Count(step => Add(full, (ulong)(100 - step))));
        Assert.True(Add(_pool, from: 50));
        Assert.Equal([SkipFrom(50)], _pool.FindMissing(full.Inventory(), DateTimeOffset.MaxValue));
        Assert.Equal((true, false), (Add(full, from: 50), Add(full, from: 49)));
    }

    [Fact]
    public void Of_a_skip_for_each_slot_of_a_long_rest_only_the_newest_are_offered()
    {
        foreach (GossipItem skip in Enumerable.Range(1, 1000).Select(static to => SkipFrom(0, (ulong)to)))
        {
            Assert.True(_pool.TryAdd(skip, skip.Subject, 0, DateTimeOffset.MaxValue));
        }

        Assert.Equal((int)SkipBook.SlotsKept, _pool.Inventory().Count);
        Assert.False(_pool.Wants(SkipFrom(0, to: 0)));
    }

    [Fact]
    public void A_later_stand_in_does_not_keep_out_that_of_a_restored_key()
    {
        GossipItem later = SkipFrom(12, to: 31, SkipKind.StandIn);
        Assert.True(_pool.TryAdd(later, later.Subject, 0, DateTimeOffset.MaxValue));
        Assert.True(_pool.Wants(SkipFrom(0, to: 9, SkipKind.StandIn)));
        Assert.False(_pool.Wants(SkipFrom(1, to: 9, SkipKind.StandIn)));
    }

    [Fact]
    public void A_message_counts_against_the_budget_until_it_expires()
    {
        MemoryShare memory = new(1 << 20);
        GossipPool pool = new(static () => 0, TimeProvider.System) { Memory = memory };
        Assert.True(pool.TryAdd(SkipFrom(1), SkipFrom(1).Subject, 5000, DateTimeOffset.MinValue));
        Assert.InRange(memory.Used, 5000, 6000);
        Assert.Empty(pool.Inventory());
        Assert.Equal(0, memory.Used);
    }

    private static GossipItem SkipFrom(ulong slot, ulong to = 100, SkipKind kind = SkipKind.Bonded) => GossipItem.Of(
        new Skip(new SigningContext(1, default), new SkipRange(new ViewId(slot, 0), to, kind), default));

    private static bool Add(GossipPool pool, ulong from) =>
        pool.TryAdd(SkipFrom(from), SkipFrom(from).Subject, 0, DateTimeOffset.MaxValue);
}
