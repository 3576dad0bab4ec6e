using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Execution.Tests.Evm;
using Cloud.Execution.Tests.Pool;
using Cloud.Protocol.Batches;
using static Cloud.Execution.Tests.Building.AsideFixture;

namespace Cloud.Execution.Tests.Building;

public sealed class SlowCallTests
{
    private static readonly byte[] Slow = Slowly(new Code());

    // Adds one to slot 0.
    private static readonly byte[] Counter =
        new Code().Op(Opcode.Push0, Opcode.SLoad).Push(1UL).Op(Opcode.Add, Opcode.Push0, Opcode.SStore);

    private static readonly byte[] SlowCounting = Slowly(new Code().Call(ContractAt(1)));
    private static readonly byte[] Endless = new Code().Op(Opcode.JumpDest, Opcode.Push0, Opcode.Jump);

    public static TheoryData<byte[]> SlowPrograms =>
    [
        Slow,
        Endless,
        new Code().Call(ContractAt(1)).Bytes,
        Enumerable.Range(0, 80)
            .Aggregate(new Code(), static (code, _) => code.Push(30_000UL).Op(Opcode.Push0, Opcode.Keccak256)).Bytes,
    ];

    [Theory]
    [MemberData(nameof(SlowPrograms))]
    public void A_transfer_with_a_lower_tip_is_shown_while_a_slow_call_runs(byte[] code)
    {
        using AsideFixture fixture = new(code, Endless);
        (Transaction slow, Transaction transfer) = (Call(0), Wallets[1].Send(0));
        fixture.Chunk.Add(slow, transfer);

        Assert.Equal([transfer.Hash], fixture.Show());
        fixture.EndRun();
        Assert.Equal([slow.Hash], fixture.Show());
        fixture.Seal();
        Assert.Equal(1, fixture.Runs);
    }

    [Fact]
    public void A_call_that_ends_within_its_head_start_keeps_its_place()
    {
        using AsideFixture fixture = new(Slow);
        (Transaction slow, Transaction transfer) = (Call(0), Wallets[1].Send(0));
        fixture.Chunk.Add(slow, transfer);
        fixture.Fill();
        fixture.EndRun();

        Assert.Equal([slow.Hash, transfer.Hash], fixture.Show());
    }

    [Fact]
    public void A_high_gas_limit_alone_sets_nothing_aside()
    {
        using AsideFixture fixture = new(new Code().Call(ContractAt(1)).Call(ContractAt(1)), Counter);
        fixture.Chunk.Add(Call(0, gas: 16_000_000));

        Assert.Single(fixture.Show());
        Assert.Equal(0, fixture.Runs);
    }

    [Fact]
    public void A_slow_condition_that_fails_is_dropped_and_charged_and_holds_no_transfer()
    {
        using AsideFixture fixture = new(Slow);
        (Transaction slow, Transaction transfer) = (Call(0), Wallets[1].Send(0));
        fixture.Add(new Conditions { PaysCoinbase = ulong.MaxValue }, slow);
        fixture.Chunk.Add(transfer);
        Assert.Equal([transfer.Hash], fixture.Show());

        EndLongRun(fixture);
        Assert.Empty(fixture.Show());
        Assert.IsType<PoolStatus.Dropped>(fixture.Chunk.Pool.Status(slow.Hash));
        Assert.False(fixture.Chunk.Pool.FirstFailureTime.HasRest);
        Assert.True(fixture.Chunk.Pool.WastedTime.HasRest);
    }

    [Fact]
    public void A_slow_bundle_stays_together_and_its_tips_count_as_its_payment()
    {
        using AsideFixture fixture = new(Slow);
        Transaction[] bundle = [Wallets[0].Send(0, tip: 5), Call(1), Wallets[0].Send(1, tip: 5)];
        Conditions together = new()
        {
            PaysCoinbase = 5 * 250_000, Bundle = [.. bundle.Select(one => new BundleMember(one.Hash, false))],
        };
        fixture.Add(together, bundle);
        fixture.Chunk.Add(Wallets[2].Send(0));
        Assert.Single(fixture.Show());

        fixture.EndRun();
        Assert.Equal(bundle.Select(one => one.Hash), fixture.Show());
        fixture.Seal();
    }

    [Fact]
    public void A_known_value_is_compared_at_the_place_where_the_slow_call_would_stand()
    {
        using AsideFixture fixture = new(Slow, Counter);
        Transaction slow = Call(0);
        fixture.Add(new Conditions { Known = [new KnownValue(ContractAt(1), KnownPart.Slot, Value: 0)] }, slow);
        fixture.Chunk.Add(Count(1, 0));
        Assert.Single(fixture.Show());

        fixture.EndRun();
        Assert.Empty(fixture.Show());
        Assert.IsType<PoolStatus.Dropped>(fixture.Chunk.Pool.Status(slow.Hash));
    }

    [Fact]
    public void A_call_reads_what_the_open_flashblock_has_written_before_it()
    {
        using AsideFixture fixture = new(SlowCounting, Counter);
        fixture.Chunk.Add(Count(0, 0), Wallets[0].Send(1, gas: 3_000_000, to: ContractAt(0)));

        Assert.Equal(2, fixture.Seal().Used.Transactions);
        Assert.Equal(1, fixture.Runs);
    }

    [Fact]
    public void A_call_whose_values_have_changed_runs_in_the_builder_and_so_gets_in_before_they_change_again()
    {
        using AsideFixture fixture = new(SlowCounting, Counter);
        Transaction slow = Call(0);
        fixture.Chunk.Add(slow, Count(1, 0));
        Assert.Single(fixture.Show());

        fixture.EndRun();
        fixture.Chunk.Add(Count(1, 1));
        Assert.Equal([slow.Hash, Count(1, 1).Hash], fixture.Show());
        Assert.Equal(3UL, fixture.Seal().State.GetStorage(ContractAt(1), 0));
        Assert.Equal(1, fixture.Runs);
    }

    [Fact]
    public void A_bundle_whose_values_have_changed_has_not_failed_and_gets_in_at_once()
    {
        using AsideFixture fixture = new(SlowCounting, Counter);
        fixture.AddBundle(Call(0));
        fixture.Chunk.Add(Count(1, 0));
        Assert.Single(fixture.Show());

        EndLongRun(fixture);
        Assert.Equal([Call(0).Hash], fixture.Show());
        Assert.True(fixture.Chunk.Pool.FirstFailureTime.HasRest);
        fixture.Seal();
    }

    [Fact]
    public void One_conflict_lets_only_one_failing_trial_run_in_the_builder()
    {
        using AsideFixture fixture = new(SlowCounting, Counter);
        Conditions impossible = new() { PaysCoinbase = ulong.MaxValue };
        fixture.Add(impossible, Call(0));
        fixture.Chunk.Add(Count(1, 0));
        Assert.Single(fixture.Show());
        fixture.EndRun();
        Assert.Empty(fixture.Show());
        Assert.IsType<PoolStatus.Dropped>(fixture.Chunk.Pool.Status(Call(0).Hash));

        Assert.False(fixture.Chunk.Pool.WastedNonces.Contains((Call(0), Wallets[0].Address)));
    }

    [Fact]
    public void A_sender_cannot_replace_its_call_to_have_had_it_run_for_nothing()
    {
        using AsideFixture fixture = new(Slow);
        fixture.Chunk.Add(Call(0));
        Assert.Empty(fixture.Show());
        fixture.Chunk.Add(Wallets[0].Send(0, tip: 50, cap: 200));
        Assert.Empty(fixture.Show());

        Assert.Equal(Call(0).Hash, Assert.Single(fixture.Seal().Block.Transactions).Hash);
    }

    [Fact]
    public void A_bundle_that_is_dropped_while_it_runs_is_not_included_and_counts_as_a_failure()
    {
        using AsideFixture fixture = new(Slow);
        fixture.AddBundle(Call(0));
        Assert.Empty(fixture.Show());
        Assert.True(fixture.Chunk.Pool.Remove(Call(0).Hash));

        EndLongRun(fixture);
        Assert.Empty(fixture.Show());
        Assert.False(fixture.Chunk.Pool.FailureTime.HasRest);
        Assert.True(fixture.Chunk.Pool.WastedTime.HasRest);
    }

    [Fact]
    public void After_a_long_run_in_vain_nothing_runs_aside_until_its_time_is_made_up_for()
    {
        using AsideFixture fixture = new(SlowCounting, Counter);
        fixture.Chunk.Add(Call(0), Count(1, 0));
        Assert.Single(fixture.Show());

        EndLongRun(fixture);
        fixture.Chunk.Add(Call(2));
        Assert.Equal([Call(0).Hash, Call(2).Hash], fixture.Show());

        fixture.Chunk.Time.Advance(2 * ChunkFixture.Interval);
        fixture.Chunk.Add(Call(3));
        Assert.Equal(4, fixture.Seal().Used.Transactions);
        Assert.Equal(2, fixture.Runs);
    }

    [Fact]
    public void Slow_calls_run_one_at_a_time_and_each_once()
    {
        using AsideFixture fixture = new(Slow);
        fixture.Chunk.Add([.. Enumerable.Range(0, 10).Select(sender => Call(sender)), Wallets[10].Send(0)]);

        Assert.Single(fixture.Show());
        Assert.Equal(11, fixture.Seal().Used.Transactions);
        Assert.Equal(10, fixture.Runs);
    }

    [Theory]
    [InlineData(3_050_000, 100, 2)]
    [InlineData(BlockGas, 4, 3)]
    public void A_chunk_keeps_room_for_the_call_that_runs_aside(ulong gas, int transactions, int passing)
    {
        using AsideFixture fixture = new(Endless);
        fixture.Chunk.Limits = fixture.Chunk.Limits with { Gas = gas, Transactions = transactions };
        DateTimeOffset start = fixture.Chunk.Start;
        fixture.Chunk.Schedule = new(start, start + ChunkFixture.Interval, ChunkFixture.Interval);
        fixture.Chunk.Add([Call(0), .. Enumerable.Range(1, 10).Select(sender => Wallets[sender].Send(0))]);

        Assert.Equal(passing, fixture.Show().Length);
        Assert.Equal(Call(0).Hash, fixture.Seal().Block.Transactions[^1].Hash);
    }

    [Fact]
    public void Nothing_passes_a_slow_call_in_a_fixed_order()
    {
        using AsideFixture fixture = new(Slow);
        Transaction[] all = [Call(0), Wallets[1].Send(0)];
        FixedOrder order = new(Wallet.ChainId, fixture.Chunk.Senders);
        order.Append(new Batch(new(Wallet.ChainId, default), default, default, 0, [.. all.Select(one => one.Raw)], []));
        fixture.Change = plan => plan with { Ordering = order.After([]) };

        Assert.Equal(all.Select(one => one.Hash), fixture.Show());
    }

    [Fact]
    public void A_read_that_fails_aside_costs_only_the_run()
    {
        using AsideFixture fixture = new(Slow);
        fixture.Chunk.Add(Call(0));
        fixture.Fill();
        fixture.Chunk.Parent.PoisonedAccount = ContractAt(0);
        fixture.EndRun();
        fixture.Chunk.Parent.PoisonedAccount = null;

        Assert.Single(fixture.Seal().Block.Transactions);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_chunk_waits_for_its_slow_call_beyond_its_time_and_shows_transfers_meanwhile(int fewest)
    {
        using AsideFixture fixture = new(Slow) { Change = plan => plan with { MinTransactions = fewest } };
        (Transaction slow, Transaction transfer) = (Call(0), Wallets[1].Send(0));
        TaskCompletionSource shown = new(TaskCreationOptions.RunContinuationsAsynchronously);
        fixture.Chunk.Add(slow);
        Task<BuiltChunk> building = fixture.Builder.RunAsync(
            (flashblock, token) =>
            {
                Assert.True(flashblock.Prefix.Used.Transactions >= fewest);
                _ = flashblock.Prefix.Transactions.Contains(transfer) && shown.TrySetResult();
                return default;
            },
            TestContext.Current.CancellationToken);

        fixture.Chunk.Time.Advance(TimeSpan.FromSeconds(3));
        fixture.Chunk.Add(transfer);
        await Task.WhenAny(shown.Task, building);
        fixture.EndRun();

        Assert.Equal([transfer.Hash, slow.Hash], (await building).Block.Transactions.Select(one => one.Hash));
    }

    private static Transaction Call(int sender, ulong gas = 3_000_000) =>
        Wallets[sender].Send(0, tip: 5, gas: gas, to: ContractAt(0));

    private static Transaction Count(int sender, ulong nonce) =>
        Wallets[sender].Send(nonce, gas: 100_000, to: ContractAt(1));

    /// <summary>The run takes longer than all failures may at once, and ends within the first flashblock.</summary>
    private static void EndLongRun(AsideFixture fixture)
    {
        fixture.Chunk.Time.AutoAdvanceAmount = TimeSpan.FromMilliseconds(60);
        fixture.EndRun();
        fixture.Chunk.Time.AutoAdvanceAmount = TimeSpan.Zero;
    }
}
