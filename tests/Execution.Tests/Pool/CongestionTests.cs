using Cloud.Execution.Pool;

namespace Cloud.Execution.Tests.Pool;

public sealed class CongestionTests
{
    private const int Built = 100;
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly Wallet[] Crowd = [.. Enumerable.Range(10, 20).Select(static number => new Wallet(number))];
    private static readonly Wallet Bidder = new(2);

    private PoolFixture _fixture = null!;
    private ulong _next;
    private TimeSpan _roomEach;

    [Theory]
    [InlineData(1_000, int.MaxValue)]
    [InlineData(20_000, 1_000)]
    public void Under_ten_times_what_is_built_few_wait_the_chain_stays_busy_and_a_higher_tip_gets_in(int maxTransactions, int maxBacklog)
    {
        Start(maxTransactions, maxBacklog);
        for (int step = 0; step < 40; step++)
        {
            Send(10 * Built);
            Assert.True(step < 20 || _fixture.Pool.Counts.Pending is >= Built and <= 2 * Built, $"{_fixture.Pool.Counts.Pending} wait at step {step}.");
            Build();
        }

        Send(10 * Built);
        long recovered = _fixture.Senders.Recoveries;
        PoolRefusal.Congested refusal = Assert.IsType<PoolRefusal.Congested>(Assert.IsType<PoolAdmission.Refused>(Submit(Bidder.Send(0, tip: 1))).Reason);
        Assert.Equal(recovered, _fixture.Senders.Recoveries);
        Assert.Contains("100 ms of its work wait", refusal.Message, StringComparison.Ordinal);
        Assert.IsType<PoolRefusal.AlreadyKnown>(Assert.IsType<PoolAdmission.Refused>(Submit(Numbered(_next - 1))).Reason);
        Assert.IsType<PoolAdmission.Added>(Submit(Bidder.Send(0, tip: 2)));

        // What another node has accepted is not held back.
        _fixture.Accept(Bidder.Send(1, tip: 1));
    }

    [Fact]
    public void Where_the_chains_room_is_known_clients_get_in_evenly_at_its_pace()
    {
        Start(20_000, 1_000);
        _roomEach = Step / Built;
        for (int step = 0; step < 70; step++)
        {
            int[] taken = new int[10];
            for (int part = 0; part < taken.Length; part++)
            {
                _fixture.Time.Advance(Step / taken.Length);
                taken[part] = Send(Built);
            }

            Assert.True(step < 60 || taken.All(static count => count is 9 or 10), $"{string.Join(' ', taken)} were taken at step {step}.");
            Build(TimeSpan.Zero);
        }

        Assert.Equal(0, _fixture.Pool.Counts.Pending);
        PoolRefusal.NoRoom refusal = Assert.IsType<PoolRefusal.NoRoom>(Assert.IsType<PoolAdmission.Refused>(Submit(Bidder.Send(0, tip: 1))).Reason);
        Assert.Contains("limits of gas and data", refusal.Message, StringComparison.Ordinal);
        Assert.IsType<PoolAdmission.Added>(Submit(Bidder.Send(0, tip: 2)));
    }

    [Fact]
    public void Where_settlement_is_behind_a_burst_of_a_second_gets_in_and_then_its_share_evenly()
    {
        Start(20_000, 1_000);
        _roomEach = Step / Built;
        for (int step = 0; step < 60; step++)
        {
            Send(Built / 2);
            Build();
        }

        Assert.InRange(_fixture.Pool.Load, 0.45, 0.55);
        _fixture.Pool.LimitAdmission(0.2);
        int[] taken = new int[30];
        for (int step = 0; step < taken.Length; step++)
        {
            taken[step] = Send(Built / 2);
            Build();
        }

        Assert.Equal(Built / 2, taken[3]);
        Assert.All(taken[10..], static count => Assert.InRange(count, 19, 20));
        Send(Built);
        PoolRefusal refusal = Assert.IsType<PoolAdmission.Refused>(Submit(Bidder.Send(0, tip: 1))).Reason;
        Assert.Contains("settlement on L1 is behind", refusal.Message, StringComparison.Ordinal);
        Assert.IsType<PoolAdmission.Added>(Submit(Bidder.Send(0, tip: 2)));
    }

    [Fact]
    public void A_second_after_the_last_refusal_a_burst_gets_in_whole()
    {
        Start(1_000, int.MaxValue);
        for (int step = 0; step < 25; step++)
        {
            Send(step < 14 ? 12 * Built : 0);
            Build();
        }

        Assert.Equal(900, Send(900));
    }

    [Fact]
    public void What_cannot_pay_the_base_fee_is_no_backlog()
    {
        Start(20_000, 50);
        for (ulong nonce = 0; nonce < 60; nonce++)
        {
            _fixture.Accept(Bidder.Send(nonce, cap: 5));
        }

        Build();
        Assert.Equal(500, Send(500));
    }

    private static Transaction Numbered(ulong number) => Crowd[number % (ulong)Crowd.Length].Send(number / (ulong)Crowd.Length);

    private void Start(int maxTransactions, int maxBacklog) =>
        _fixture = new(new PoolOptions { MaxTransactions = maxTransactions, MaxBacklog = maxBacklog, MaxQueued = 64 }, rich: [.. Crowd, Bidder]);

    private PoolAdmission Submit(Transaction transaction) =>
        _fixture.Pool.TryScreen(transaction.Raw.Span, out Transaction? screened, out PoolRefusal? refusal) ? _fixture.Pool.Add(screened) : new PoolAdmission.Refused(refusal);

    private int Send(int count)
    {
        ulong first = _next;
        Transaction next = Numbered(_next);
        for (int i = 0; i < count; i++)
        {
            next = Submit(next) is PoolAdmission.Added ? Numbered(++_next) : next;
        }

        return (int)(_next - first);
    }

    private void Build(TimeSpan? after = null)
    {
        _fixture.Time.Advance(after ?? Step);
        Transaction[] shown = [.. _fixture.SelectAll().Take(Built)];
        MemoryState state = ((MemoryState)_fixture.Head.State).Copy();
        foreach (Transaction transaction in shown)
        {
            Assert.True(transaction.TryGetSender(out Address sender));
            state.With(sender, transaction.Nonce + 1, PoolFixture.Rich);
        }

        Assert.True(_fixture.Pool.Commit(_fixture.Flashblock(0, state, shown) with { RoomEach = _roomEach }));
        _fixture.Seal(state, shown);
    }
}
