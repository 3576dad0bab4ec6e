using System.Collections.Concurrent;
using Cloud.Execution.Building;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.Prefetching;
using Cloud.Execution.Tests.Building;
using Cloud.Execution.Tests.Pool;
using Cloud.Execution.Verification;

namespace Cloud.Execution.Tests.Prefetching;

public sealed class PrefetcherTests : IDisposable
{
    private static readonly Wallet Alice = new(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly ChunkFixture _chain = new(new MemoryLayer().With(Alice.Address, ChunkFixture.Rich));
    private readonly ConcurrentQueue<Transaction> _read = [];
    private readonly ConcurrentQueue<Exception> _faults = [];
    private readonly PrefetchBudget _budget;
    private readonly Prefetcher _prefetcher;
    private Action? _reading;
    private long _majorFaults;

    public PrefetcherTests()
    {
        _budget = new PrefetchBudget(_chain.Time, () => _majorFaults);
        _prefetcher = new Prefetcher(
            _chain.Pool,
            _budget,
            (_, transaction, _) =>
            {
                _read.Enqueue(transaction);
                _reading?.Invoke();
            },
            (_, fault) => _faults.Enqueue(fault));
        PassSecond();
    }

    public void Dispose() => _prefetcher.Dispose();

    [Fact]
    public void Only_a_node_that_waits_for_the_disk_reads_ahead()
    {
        Assert.True(IsRead(Alice.Send(0)));
        PassSecond(majorFaults: 10);
        Assert.False(IsRead(Alice.Send(1)));
        PassSecond();
        Assert.True(IsRead(Alice.Send(2)));
    }

    [Fact]
    public void A_transaction_that_may_never_pay_is_not_read_ahead()
    {
        Assert.True(IsRead(Alice.Send(0)));
        PassSecond();
        Assert.False(IsRead(Alice.Send(0, tip: 2, cap: 200)));
        Assert.False(IsRead(Alice.Send(1), new Conditions { MinBlock = 1000 }));
        Assert.False(IsRead(Alice.Send(2, cap: 9)));
        Assert.False(IsRead(Alice.Send(9)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_behind_one_that_may_never_pay_is_not_read_ahead(bool isConditional)
    {
        Assert.False(
            isConditional ? IsRead(Alice.Send(0), new Conditions { MinBlock = 1000 }) : IsRead(Alice.Send(0, cap: 9)));
        Assert.False(IsRead(Alice.Send(1)));
    }

    [Fact]
    public void A_sender_has_a_budget_of_gas_that_comes_back()
    {
        Transaction[] large = [.. Enumerable.Range(0, 6).Select(nonce => Alice.Send((ulong)nonce, gas: 10_000_000))];
        Assert.Equal(4, large.Count(transaction => _budget.TryCharge(transaction, Alice.Address)));
        Assert.False(IsRead(Alice.Send(0)));
        PassSecond();
        Assert.True(IsRead(Alice.Send(1)));
    }

    [Fact]
    public void Readers_that_have_used_their_share_of_the_processors_pause()
    {
        _budget.ChargeProcessor(TimeSpan.FromSeconds(Environment.ProcessorCount / 4.0));
        Assert.False(IsRead(Alice.Send(0)));
        PassSecond();
        Assert.True(IsRead(Alice.Send(1)));
    }

    [Fact]
    public void A_stuck_disk_holds_a_bounded_number_of_readers_and_transactions()
    {
        using ManualResetEventSlim disk = new();
        _reading = () => disk.Wait(Patience);
        int[] numbers = [.. Enumerable.Range(0, Prefetcher.MostWaiting + 50)];
        _prefetcher.Offer(
            [.. numbers.Select(static i => Alice.Send((ulong)i))],
            [.. numbers.Select(static i => Address.Parse($"{i:x40}"))],
            static _ => true);
        Assert.True(SpinWait.SpinUntil(() => _read.Count >= Prefetcher.MostReaders, Patience));
        Assert.Equal(Prefetcher.MostWaiting, _prefetcher.Unfinished);
        _prefetcher.Dispose();
        disk.Set();
        Finish();
        Assert.Equal(Prefetcher.MostReaders, _read.Count);
    }

    [Fact]
    public void A_verifier_offers_its_transactions_and_none_is_read_twice()
    {
        Transaction second = Alice.Send(1);
        _chain.Add(Alice.Send(0), second);
        using ChunkBuilder builder = _chain.Builder();
        _chain.Build(builder);
        PassSecond();
        ChunkVerifier verifier = new(_chain.Senders, _chain.Time, 1) { Prefetcher = _prefetcher };
        Assert.IsType<VerificationResult.Valid>(
            verifier.Verify(_chain.Request(builder.Chunk!), TestContext.Current.CancellationToken));
        Finish();
        Assert.False(_budget.TryCharge(second, Alice.Address));
        Assert.True(_budget.TryCharge(Alice.Send(2), Alice.Address));
    }

    [Fact]
    public void An_exception_is_reported_and_reading_goes_on()
    {
        _reading = static () => throw new IOException();
        Assert.True(IsRead(Alice.Send(0)));
        Assert.IsType<IOException>(Assert.Single(_faults));
        PassSecond();
        Assert.True(IsRead(Alice.Send(1)));
    }

    private void PassSecond(int majorFaults = 10_000)
    {
        _majorFaults += majorFaults;
        _chain.Time.Advance(TimeSpan.FromSeconds(1));
    }

    private bool IsRead(Transaction transaction, Conditions? conditions = null)
    {
        _prefetcher.Offer(
            Assert.IsType<PoolAdmission.Added>(_chain.Pool.Add(transaction, new InclusionTerms(null, conditions))));
        Finish();
        return _read.Contains(transaction);
    }

    private void Finish() => Assert.True(SpinWait.SpinUntil(() => _prefetcher.Unfinished == 0, Patience));
}
