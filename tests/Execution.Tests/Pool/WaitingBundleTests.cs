using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;

namespace Cloud.Execution.Tests.Pool;

public sealed class WaitingBundleTests
{
    private static readonly Wallet Alice = new(1);
    private static readonly Wallet Bob = new(2);
    private static readonly InclusionTerms Never = new(null, new Conditions { MinBlock = ulong.MaxValue });

    private static readonly PoolOptions Small =
        new() { MaxTransactions = 2, MaxQueued = 2, MaxPerSender = 2, MaxQueuedPerSender = 2 };

    [Fact]
    public void A_paying_transaction_evicts_one_with_conditions_and_what_waits_behind_it_whatever_their_tips()
    {
        PoolFixture fixture = new(Small, 10, Alice, Bob);
        Assert.IsType<PoolAdmission.Added>(fixture.Pool.Add(Alice.Send(0, tip: 50), Never));
        fixture.Accept(Alice.Send(1, tip: 50));
        fixture.Accept(Bob.Send(0));
        fixture.Accept(Bob.Send(1));
        Assert.Equal(Bob.Address, Assert.Single(fixture.Pool.Senders()));
    }

    [Fact]
    public void Conditions_evict_no_paying_transaction_and_their_refusals_do_not_raise_the_price()
    {
        PoolFixture fixture = new(Small, 10, Alice, Bob);
        fixture.Accept(Bob.Send(0));
        fixture.Accept(Bob.Send(1));
        Transaction dear = Alice.Send(0, tip: 50);
        for (int i = 0; i < 100; i++)
        {
            Assert.IsType<PoolRefusal.Full>(Assert.IsType<PoolAdmission.Refused>(fixture.Pool.Add(dear, Never)).Reason);
        }

        fixture.Accept(Alice.Send(0, tip: 2));
    }

    [Fact]
    public void What_waits_for_conditions_is_no_congestion()
    {
        PoolFixture fixture = new(new PoolOptions { MaxBacklog = 40 }, 10, Alice, Bob);
        Assert.IsType<PoolAdmission.Added>(fixture.Pool.Add(Alice.Send(0, tip: 50), Never));
        for (ulong nonce = 1; nonce < 50; nonce++)
        {
            fixture.Accept(Alice.Send(nonce, tip: 50));
        }

        fixture.Seal(fixture.State);
        Assert.True(fixture.Pool.TryScreen(Bob.Send(0).Raw.Span, out _, out _));
    }
}
