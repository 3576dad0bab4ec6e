using Cloud.Execution.Ordering;
using Cloud.Execution.Tests.Building;
using Cloud.Execution.Tests.Pool;
using Cloud.Protocol.Batches;

namespace Cloud.Execution.Tests.Ordering;

public sealed class OrderReplayTests
{
    [Fact]
    public void A_grown_chunk_is_checked_from_its_prefix_on_and_a_later_omission_is_found()
    {
        (Wallet user, Wallet broken) = (new(1), new(2));
        ChunkFixture fixture = new(new MemoryLayer().With(user.Address, ChunkFixture.Rich));
        fixture.Parent.PoisonedAccount = broken.Address;
        Transaction[] all = [broken.Send(0), user.Send(0), user.Send(1), user.Send(2), user.Send(2, tip: 2)];
        FixedOrder order = new(Wallet.ChainId, fixture.Senders);
        order.Append(new Batch(new(Wallet.ChainId, default), default, default, 0, [.. all.Select(it => it.Raw)], []));

        // The first transaction throws each time that it is executed.
        int runs = 0;
        using OrderReplay replay = new(order, 0, fixture.Parent, fixture.Context, (_, _) => runs++);
        Assert.Null(replay.FindOmitted([all[1].Hash]));
        Assert.False(replay.LeadsTo(order, fixture.Parent, fixture.Context, [all[2].Hash]));
        Assert.False(replay.LeadsTo(order, fixture.Parent, fixture.Context with { Timestamp = 1 }, [all[1].Hash]));
        Assert.True(replay.LeadsTo(order, fixture.Parent, fixture.Context with { }, [all[1].Hash, all[2].Hash]));
        Assert.Null(replay.FindOmitted([all[1].Hash, all[2].Hash]));
        Assert.Equal(all[3].Hash, replay.FindOmitted([all[1].Hash, all[2].Hash, all[4].Hash]));
        Assert.Equal(1, runs);
    }
}
