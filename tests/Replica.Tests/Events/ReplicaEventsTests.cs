using Cloud.Duties.Memory;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Tests.Node;

namespace Cloud.Replica.Tests.Events;

public sealed class ReplicaEventsTests
{
    [Theory]
    [InlineData(16, 5, 0)]
    [InlineData(16, 100, 84)]
    [InlineData(1_000, 255, 0)]
    [InlineData(1_000, 256, 0)]
    [InlineData(1_000, 257, 0)]
    [InlineData(1_000, 1_000, 0)]
    [InlineData(1_000, 2_345, 1_345)]
    public void Who_comes_back_gets_all_that_is_kept_also_while_the_ring_grows_and_after_it_went_around(int capacity, int published, int oldest)
    {
        ReplicaEvents events = new(capacity, maxSubscriptions: 4, isInline: true, new MemoryShare(128 << 20));
        for (int i = 1; i <= published; i++)
        {
            events.Publish([new ReplicaEvent.Pruned((ulong)i, [], new BreakReason.CheckpointMissing(1, DateTimeOffset.UnixEpoch)) { Sequence = i }]);
        }

        for (int after = oldest; after < published; after += Math.Max(1, published / 7))
        {
            using EventSubscription subscription = Assert.IsType<Subscribing.Subscribed>(events.Subscribe(after, capacity: 1)).Subscription;
            for (int expected = after + 1; expected <= published; expected++)
            {
                Assert.True(subscription.Reader.TryRead(out ReplicaEvent? happened));
                Assert.Equal(expected, happened.Sequence);
            }

            Assert.False(subscription.Reader.TryRead(out _));
        }

        if (oldest > 0)
        {
            Assert.Equal(new Subscribing.TooOld(oldest), events.Subscribe(oldest - 1));
        }
    }

    [Fact]
    public void Large_transactions_push_out_old_events_before_the_ring_is_full()
    {
        NodeRollup rollup = new();
        ReplicaEvent.TransactionAccepted large =
            new(rollup.Send(rollup.Accounts[0], 0, data: new byte[128 << 10]), rollup.Accounts[0], IsOwn: true);
        ReplicaEvents events = new(capacity: 65_536, maxSubscriptions: 4, isInline: true, new MemoryShare(128 << 20));
        events.Publish([.. Enumerable.Range(1, 5_000).Select(i => large with { Sequence = i })]);

        Assert.Equal(new Subscribing.TooOld(5_000 - 1_022), events.Subscribe(0));
        using EventSubscription rest = Assert.IsType<Subscribing.Subscribed>(events.Subscribe(3_978)).Subscription;
        Assert.True(rest.Reader.TryRead(out ReplicaEvent? oldest));
        Assert.Equal(3_979, oldest.Sequence);
    }

    [Fact]
    public void Events_that_are_not_wanted_are_not_told_and_make_nobody_too_slow()
    {
        ReplicaEvents events = new(capacity: 100, maxSubscriptions: 4, isInline: true, new MemoryShare(128 << 20));
        events.Publish([.. Enumerable.Range(1, 10).Select(static i => new ReplicaEvent.RebuildNeeded { Sequence = i })]);
        using EventSubscription subscription = Assert.IsType<Subscribing.Subscribed>(events.Subscribe(0, capacity: 1, static happened => happened.Sequence % 10 == 0)).Subscription;
        events.Publish([.. Enumerable.Range(11, 20).Select(static i => new ReplicaEvent.RebuildNeeded { Sequence = i })]);
        foreach (long expected in (long[])[10, 20, 30])
        {
            Assert.True(subscription.Reader.TryRead(out ReplicaEvent? happened));
            Assert.Equal(expected, happened.Sequence);
        }

        Assert.Equal((EventEnd.None, false), (subscription.End, subscription.Reader.TryRead(out _)));
    }
}
