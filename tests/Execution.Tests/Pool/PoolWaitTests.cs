using Cloud.Execution.Pool;

namespace Cloud.Execution.Tests.Pool;

public sealed class PoolWaitTests
{
    private static readonly Wallet Alice = new(1);
    private static readonly Wallet Bob = new(2);
    private static readonly Wallet Carol = new(3);

    [Fact]
    public void A_transaction_that_the_base_fee_overtakes_waits_with_its_successors_and_holds_up_nobody_else()
    {
        PoolFixture fixture = new(rich: [Alice, Bob]);
        Transaction cheap = Alice.Send(0, cap: 20), behind = Alice.Send(1), other = Bob.Send(0);
        Array.ForEach([cheap, behind, other], transaction => fixture.Accept(transaction));

        fixture.Reorg(fixture.Head with { BaseFeePerGas = 21 }, [], []);
        Assert.Equal([other], fixture.SelectAll());
        Assert.Equal(new PoolWait.BelowBaseFee(0, 20, 21), fixture.Pool.FindWait(cheap.Hash));
        Assert.Equal(new PoolWait.BelowBaseFee(0, 20, 21), fixture.Pool.FindWait(behind.Hash));
        Assert.Null(fixture.Pool.FindWait(other.Hash));

        fixture.Reorg(fixture.Head with { BaseFeePerGas = 19 }, [], []);
        Assert.Equal([cheap, behind, other], fixture.SelectAll());
        Assert.Null(fixture.Pool.FindWait(behind.Hash));
    }

    [Fact]
    public void A_queued_transaction_names_the_missing_nonce_or_the_missing_funds()
    {
        PoolFixture fixture = new(rich: [Alice, Bob]);
        Transaction gap = Alice.Send(2), dear = Bob.Send(1, value: 600_000);
        Array.ForEach([Alice.Send(0), gap, Bob.Send(0), dear], transaction => fixture.Accept(transaction));

        // Each transaction can cost 2,100,000 wei for gas.
        MemoryState poorer = fixture.State.Copy();
        poorer.With(Bob.Address, 0, 4_500_000);
        fixture.Seal(poorer);

        Assert.Equal(new PoolWait.NonceGap(1), fixture.Pool.FindWait(gap.Hash));
        Assert.Equal(new PoolWait.Unfunded(1, 4_500_000), fixture.Pool.FindWait(dear.Hash));
    }

    [Fact]
    public void A_pool_that_is_full_of_transactions_below_the_base_fee_takes_one_that_pays_it_without_a_tip()
    {
        PoolOptions one = new() { MaxTransactions = 1, MaxPerSender = 1, MaxQueued = 1, MaxQueuedPerSender = 1 };
        PoolFixture fixture = new(one, rich: [Alice, Bob, Carol]);
        fixture.Accept(Alice.Send(0, cap: 9));
        for (ulong i = 0; i < 100; i++)
        {
            fixture.Refuse<PoolRefusal.Underpriced>(Bob.Send(0, cap: 9, value: i));
        }

        Transaction paying = Carol.Send(0, tip: 0, cap: 10);
        fixture.Accept(paying);
        Assert.Equal([paying], fixture.SelectAll());
    }
}
