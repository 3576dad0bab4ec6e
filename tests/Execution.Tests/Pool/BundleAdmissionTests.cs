using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;

namespace Cloud.Execution.Tests.Pool;

public sealed class BundleAdmissionTests
{
    private static readonly Wallet Alice = new(1);
    private static readonly Wallet Empty = new(2);

    private readonly PoolFixture _fixture = new(null, 10, Alice);

    private TransactionPool Pool => _fixture.Pool;

    [Fact]
    public void A_sender_without_funds_needs_an_earlier_sender_with_funds_in_the_mempool()
    {
        // A fee cap of zero needs no funds.
        Transaction[] unfunded = [new Wallet(3).Send(0, tip: 0, cap: 0), Empty.Send(0)];
        Assert.IsType<PoolRefusal.InsufficientFunds>(RefusalOf(Pool.AddAll(unfunded, For(1, unfunded))[0]));
        Assert.Empty(Pool.Senders());

        Transaction[] sent = [Alice.Send(0), Empty.Send(0)];
        InclusionTerms terms = new(null, For(1, sent));
        Assert.IsType<PoolRefusal.InsufficientFunds>(RefusalOf(Pool.Add(sent[1], terms)));
        Assert.Null(RefusalOf(Pool.Add(sent[0], terms)));
        Assert.IsType<PoolRefusal.InsufficientFunds>(RefusalOf(Pool.Add(new Wallet(4).Send(0), terms)));
        Assert.True(Assert.IsType<PoolAdmission.Added>(Pool.Add(sent[1], terms)).IsPending);
        _fixture.Refuse<PoolRefusal.InsufficientFunds>(Empty.Send(1));
        Assert.True(Pool.Remove(sent[0].Hash));
        Assert.Empty(Pool.Senders());
    }

    [Fact]
    public void A_plain_copy_with_funds_outlasts_a_bundle_that_was_to_fund_its_later_nonce()
    {
        Transaction[] sent = [Alice.Send(0), Alice.Send(1, value: ulong.MaxValue)];
        InclusionTerms terms = new(null, For(1, sent));
        Assert.All(sent, one => Assert.Null(RefusalOf(Pool.Add(one, terms, TermsOrigin.Returning))));
        Assert.IsType<PoolRefusal.AlreadyKnown>(RefusalOf(Pool.Add(sent[0])));

        Assert.True(Pool.Remove(sent[0].Hash));

        Assert.Equal(default(InclusionTerms), Pool.TermsOf(sent[0].Hash));
        Assert.IsType<PoolStatus.Dropped>(Pool.Status(sent[1].Hash));
    }

    [Theory]
    [InlineData(TermsOrigin.Trusted)]
    [InlineData(TermsOrigin.Returning)]
    public void A_plain_copy_without_funds_ends_with_the_bundle_that_was_to_fund_it(TermsOrigin origin)
    {
        Transaction[] sent = [Alice.Send(0), Empty.Send(0)];
        InclusionTerms terms = new(null, For(1, sent));
        Assert.All(sent, one => Assert.Null(RefusalOf(Pool.Add(one, terms, origin))));
        Assert.IsType<PoolRefusal.AlreadyKnown>(RefusalOf(Pool.Add(sent[1])));

        Assert.True(Pool.Remove(sent[0].Hash));

        Assert.IsType<PoolStatus.Dropped>(Pool.Status(sent[1].Hash));
    }

    [Fact]
    public void New_keys_bring_no_new_budget_because_their_sponsor_pays()
    {
        for (int i = 0; i < 30; i++)
        {
            Transaction[] sent = [Alice.Send((ulong)i), new Wallet(10 + i).Send(0)];
            Assert.Null(RefusalOf(Pool.AddAll(sent, For(1, sent))[0]));
        }

        Transaction[] more = [Alice.Send(30), Empty.Send(0)];
        Assert.Equal(new PoolRefusal.OverBudget(Alice.Address), RefusalOf(Pool.AddAll(more, For(1, more))[0]));
    }

    [Fact]
    public void After_a_move_a_funded_transaction_may_come_before_its_sponsor()
    {
        Transaction[] sent = [Alice.Send(0), Empty.Send(0)];
        InclusionTerms terms = new(null, For(1, sent));
        Assert.Null(RefusalOf(Pool.Add(sent[1], terms, TermsOrigin.Returning)));
        Assert.Null(RefusalOf(Pool.Add(sent[0], terms, TermsOrigin.Returning)));
        Assert.NotNull(Pool.FindCandidate(sent[0].Hash));
    }

    [Theory]
    [InlineData(TermsOrigin.Trusted, TermsOrigin.Trusted, 2)]
    [InlineData(TermsOrigin.Stranger, TermsOrigin.Stranger, 2)]
    [InlineData(TermsOrigin.Trusted, TermsOrigin.Stranger, 1)]
    public void A_peers_copy_counts_once_and_a_stranger_widens_only_what_strangers_sent(
        TermsOrigin first, TermsOrigin then, int ranges)
    {
        Transaction sent = Alice.Send(0);
        Pool.Add(sent, new InclusionTerms(null, For(4, sent)), first);
        InclusionTerms copy = new(null, For(2, sent));
        Pool.Add(sent, copy, then);
        Assert.IsType<PoolRefusal.AlreadyKnown>(RefusalOf(Pool.Add(sent, copy, then)));
        Conditions held = Pool.TermsOf(sent.Hash)!.Value.Conditions!;
        Assert.Equal(ranges, held.Ranges.Length);
        Assert.Equal(held.Ranges.ToArray(), Conditions.Decode(held.Encoded)!.Ranges.ToArray());
        Assert.Equal(sent.Raw.Length + held.Encoded.Length, Pool.Counts.Bytes);
    }

    [Fact]
    public void Copies_are_bounded_in_number_and_by_the_budget_and_a_refused_one_leaves_the_bundle()
    {
        Transaction[] sent = [Alice.Send(0), Alice.Send(1)];
        for (ulong block = 100; block < 164; block++)
        {
            Assert.Null(RefusalOf(Pool.AddAll(sent, For(block, sent))[0]));
        }

        Assert.IsType<PoolRefusal.TooManyCopies>(RefusalOf(Pool.AddAll(sent, For(164, sent))[0]));
        Assert.IsType<PoolRefusal.AlreadyKnown>(RefusalOf(Pool.AddAll(sent, For(100, sent))[0]));
        Assert.IsType<PoolRefusal.OverBudget>(Enumerable.Range(1, 1200)
            .Select(stamp => RefusalOf(Pool.Add(sent[0], new InclusionTerms(null, Stamped((ulong)stamp)))))
            .OfType<PoolRefusal>().FirstOrDefault());
        Assert.Equal(64, Pool.FindCandidate(sent[1].Hash)!.Ranges.Length);

        Conditions Stamped(ulong stamp) =>
            new() { Stamp = stamp, MinBlock = 100, MaxBlock = 100, Bundle = For(100, sent).Bundle };
    }

    [Fact]
    public void Each_failed_trial_of_a_copy_uses_the_budget()
    {
        Transaction sent = Alice.Send(0, gas: 15_000_000);
        for (ulong block = 1; block <= 9; block++)
        {
            Assert.Null(RefusalOf(Pool.AddAll([sent], For(block, sent))[0]));
        }

        ulong trials = 0;
        while (Pool.FindCandidate(sent.Hash) is { } candidate)
        {
            Pool.FailIn(candidate, "reverted", ++trials, timestamp: 0);
        }

        // The first one, and four from the budget for repeats.
        Assert.Equal(5UL, trials);
    }

    [Fact]
    public void Prepaid_gas_buys_copies_and_no_trials()
    {
        Transaction sent = Alice.Send(0);
        Pool.ChargeWork(Alice.Address, FailureBudget.Capacity);
        for (ulong block = 1; block <= 9; block++)
        {
            Assert.Null(RefusalOf(Pool.AddAll([sent], For(block, sent))[0]));
        }

        Pool.FailIn(Pool.FindCandidate(sent.Hash)!, "reverted", 1, timestamp: 0);
        Assert.Null(Pool.FindCandidate(sent.Hash));
    }

    private static PoolRefusal? RefusalOf(PoolAdmission admission) => (admission as PoolAdmission.Refused)?.Reason;

    private static Conditions For(ulong block, params Transaction[] transactions) => new()
    {
        MinBlock = block,
        MaxBlock = block,
        Bundle = [.. transactions.Select(static one => new BundleMember(one.Hash, MayRevert: false))],
    };
}
