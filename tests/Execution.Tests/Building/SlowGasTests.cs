using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Execution.Tests.Evm;
using Cloud.Execution.Tests.Pool;
using Cloud.Protocol.Batches;

namespace Cloud.Execution.Tests.Building;

public sealed class SlowGasTests
{
    private const ulong Share = 40_000_000;

    // Ten flashblocks, and an eighth of the gas may be slow.
    private const ulong BlockGas = 10 * 8 * Share;

    // Twenty point evaluations, which refuse their empty input at once.
    private const ulong SlowGasOfCall = 10_000_000;
    private static readonly byte[] Evaluations = [.. Enumerable.Range(0, 20).SelectMany(static _ => Calling(10).Bytes)];
    private static readonly Address Recovery = Address.Parse("0x0000000000000000000000000000000000000001");

    [Theory]
    [InlineData(1, 5 * 3_000)]
    [InlineData(2, 5 * 60)]
    [InlineData(4, 0)]
    [InlineData(5, 5 * 500)]
    [InlineData(6, 10 * 150)]
    [InlineData(7, 10 * 6_000)]
    [InlineData(8, 10 * 45_000)]
    [InlineData(10, 10 * 50_000)]
    [InlineData(11, 5 * 375)]
    [InlineData(256, 5 * 6_900)]
    public void A_precompile_counts_also_in_a_transaction_that_reverts(ulong address, ulong expected) =>
        Assert.Equal(expected, SlowGasOf(Calling(address).Op(Opcode.Push0, Opcode.Push0, Opcode.Revert)));

    [Fact]
    public void A_precompile_that_is_not_paid_for_does_not_count() => Assert.Equal(0UL, SlowGasOf(Calling(7, 5_999)));

    [Theory]
    [InlineData(Opcode.Mul, 0)]
    [InlineData(Opcode.Div, 5 * 5)]
    [InlineData(Opcode.MulMod, 5 * 8)]
    [InlineData(Opcode.Keccak256, 5 * 42)]
    public void An_opcode_counts_by_its_price(Opcode opcode, ulong expected) =>
        Assert.Equal(expected, SlowGasOf(new Code().Push(64UL).Op(Opcode.Dup1, Opcode.Dup1, opcode)));

    [Fact]
    public void Long_init_code_counts_by_its_length() =>
        Assert.Equal(5 * 3_000UL, SlowGasOf(new Code().Push(4_024UL).Op(Opcode.Push0, Opcode.Push0, Opcode.Create)));

    [Fact]
    public void A_long_contract_counts_once_in_a_block_whatever_the_cache_holds()
    {
        for (int block = 0; block < 2; block++)
        {
            (ChunkFixture fixture, Wallet[] wallets) = Open(new byte[4_024], senders: 10);
            using ChunkBuilder builder = fixture.Builder();
            fixture.Build(builder, one => fixture.Add(Call(wallets[one.Index])));
            Assert.Equal((9, 3_000UL), (builder.Chunk!.Used.Transactions, builder.Chunk.Used.SlowGas));
        }
    }

    [Fact]
    public void Each_flashblock_has_its_share_of_slow_gas_and_the_transfer_that_came_before_it()
    {
        // More senders than a round has misfits, and all with a higher tip than the transfers.
        (ChunkFixture fixture, Wallet[] wallets) = Open(Evaluations, senders: 1_100);
        fixture.Add([.. wallets[1..].Select(Call), wallets[0].Send(0)]);
        using ChunkBuilder builder = fixture.Builder();

        List<BuiltFlashblock> built = fixture.Build(builder, one => fixture.Add(wallets[0].Send((ulong)one.Index + 1)));

        Assert.Equal(10, built.Count);
        Assert.All(built, one =>
        {
            Assert.Equal(((ulong)one.Index + 1) * Share, one.Prefix.Used.SlowGas);
            Assert.Equal(wallets[0].Send((ulong)one.Index).Hash, one.Prefix.Transactions[^1].Hash);
        });
    }

    [Fact]
    public void A_bundle_that_begins_with_a_transfer_waits_for_the_next_share()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open(Evaluations, senders: 6);
        AddBundle(fixture, wallets[0].Send(0), Call(wallets[1]));
        fixture.Add([.. wallets[2..].Select(Call)]);
        using ChunkBuilder builder = fixture.Builder();

        Assert.Equal(
            [Share, Share + SlowGasOfCall],
            fixture.Build(builder)[..2].Select(one => one.Prefix.Used.SlowGas));
    }

    [Fact]
    public void The_slow_gas_of_failed_trials_shuts_out_no_bundle()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([.. Evaluations, (byte)Opcode.Invalid], senders: 22);
        Transaction[] failing = [.. wallets[1..].Select(Call)];
        Array.ForEach(failing, one => AddBundle(fixture, one));
        Transaction good = wallets[0].Send(0);
        AddBundle(fixture, good);
        using ChunkBuilder builder = fixture.Builder();
        fixture.Build(builder);

        Assert.All(failing, one => Assert.IsType<PoolStatus.Dropped>(fixture.Pool.Status(one.Hash)));
        Assert.Equal(good.Hash, Assert.Single(builder.Chunk!.Block.Transactions).Hash);
    }

    [Fact]
    public void Bundles_that_fail_slowly_with_a_higher_tip_keep_no_transfer_out_of_its_flashblock()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([(byte)Opcode.Invalid], senders: 100);
        Array.ForEach(wallets[1..], one => AddBundle(fixture, Call(one)));
        fixture.Add(wallets[0].Send(0));
        using ChunkBuilder builder = fixture.Builder();
        ((MemoryLayer)fixture.Plan.Parent).Reading = () => fixture.Time.Advance(TimeSpan.FromMilliseconds(5));

        Assert.Equal([wallets[0].Send(0).Hash], CloseEarly(builder));
    }

    [Fact]
    public void A_failure_that_takes_a_whole_chunk_keeps_trials_from_the_next_chunks_and_not_for_ever()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([(byte)Opcode.Invalid], senders: 3);
        TimeSpan chunk = 10 * ChunkFixture.Interval;
        Transaction next = Call(wallets[2]);
        AddBundle(fixture, Call(wallets[1]));
        AddBundle(fixture, next);
        fixture.Add(wallets[0].Send(0));
        using (ChunkBuilder first = fixture.Builder())
        {
            fixture.Parent.Reading = () => fixture.Time.SetUtcNow(fixture.Start + chunk);
            Assert.Empty(CloseEarly(first));
            fixture.Parent.Reading = null;
        }

        Assert.Equal([wallets[0].Send(0).Hash], BeginChunk(1));
        BeginChunk(4);
        Assert.True(fixture.Pool.TryGet(next.Hash, out _));
        BeginChunk(5);
        Assert.IsType<PoolStatus.Dropped>(fixture.Pool.Status(next.Hash));

        Hash256[] BeginChunk(int number)
        {
            DateTimeOffset start = fixture.Start + (number * chunk);
            fixture.Time.SetUtcNow(start);
            fixture.Schedule = new(start, start + chunk, ChunkFixture.Interval);
            using ChunkBuilder builder = fixture.Builder();
            return CloseEarly(builder);
        }
    }

    [Fact]
    public void A_review_of_overdue_bundles_ends_with_one_blocks_slow_gas()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([.. Evaluations, (byte)Opcode.Invalid], senders: 50);
        Transaction[] failing = [.. wallets.Select(Call)];
        Array.ForEach(failing, one => AddBundle(fixture, one));
        OverdueConditions.Drop(fixture.Pool, fixture.Parent, fixture.Context, TimeSpan.Zero, Fail);

        Assert.Equal(40, failing.Count(one => fixture.Pool.Status(one.Hash) is PoolStatus.Dropped));
    }

    [Fact]
    public void Calls_beyond_the_limit_fall_out_of_a_fixed_order_and_validators_accept_only_that()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open(Evaluations, senders: 52);
        Transaction[] all = [.. wallets[2..].Select(Call), wallets[0].Send(0), wallets[1].Send(0)];
        Hash256[] hashes = [.. all.Select(one => one.Hash)];
        FixedOrder order = new(Wallet.ChainId, fixture.Senders);
        order.Append(BatchOf(all));
        using ChunkBuilder builder = fixture.Builder(fixture.Plan with { Ordering = order.After([]) });
        fixture.Build(builder);

        Assert.Equal([.. hashes[..40], .. hashes[50..]], builder.Chunk!.Block.Transactions.Select(one => one.Hash));
        Assert.Null(FindOmitted([.. hashes[..40], .. hashes[50..]]));
        Assert.Equal(hashes[39], FindOmitted([.. hashes[..39], .. hashes[50..]]));
        Assert.Equal(hashes[50], FindOmitted([.. hashes[..40], hashes[51]]));

        Hash256? FindOmitted(Hash256[] included)
        {
            using OrderReplay replay = new(order, 0, fixture.Parent, fixture.Context, Fail);
            return replay.FindOmitted([.. included]);
        }
    }

    [Fact]
    public void A_call_above_30_million_gas_falls_out_of_a_fixed_order_also_before_Osaka()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([], senders: 2);
        fixture.Context = fixture.Context with { Chain = ChunkFixture.Chain with { OsakaTime = null } };
        Transaction due = wallets[1].Send(0, gas: 30_000_000);
        FixedOrder order = new(Wallet.ChainId, fixture.Senders);
        order.Append(BatchOf(wallets[0].Send(0, gas: 30_000_001), due));
        using ChunkBuilder builder =
            fixture.Builder(fixture.Plan with { Ordering = order.After([]), MaxTransactionGas = due.GasLimit });

        Assert.Equal([due.Hash], CloseEarly(builder));
        using OrderReplay replay = new(order, 0, fixture.Parent, fixture.Context, Fail);
        Assert.Null(replay.FindOmitted([due.Hash]));
    }

    [Fact]
    public void Calls_that_are_bundled_again_leave_room_for_new_ones_and_for_transfers()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([], senders: 10);
        Transaction[] old = [.. wallets[2..].Select(Call), wallets[0].Send(0)];
        fixture.Add([.. old, Call(wallets[1])]);
        fixture.Pool.MarkBundled([.. old.Select(one => one.Hash)]);

        Assert.Equal(
            [old[0].Hash, old[1].Hash, Call(wallets[1]).Hash, old[^1].Hash],
            fixture.Pool.Unranked(_ => default, 100, 100_000, ulong.MaxValue, (_, _) => false, repeatGas: 2_000_000)
                .Select(one => one.Transaction.Hash));
    }

    [Fact]
    public void A_later_copy_of_a_call_that_fell_out_of_a_fixed_order_stays_out_of_the_next_reserve()
    {
        (ChunkFixture fixture, Wallet[] wallets) = OpenWithLeastLimit();
        Transaction Slow(int sender, ulong gas) => wallets[sender].Send(0, gas: gas, to: TestMachine.Contract);
        FixedOrder order = new(Wallet.ChainId, fixture.Senders);
        order.Append(BatchOf(Slow(0, 3_100_000), Slow(1, 500_000), Slow(2, 500_000)));
        using ChunkBuilder builder = fixture.Builder(fixture.Plan with { Ordering = order.After([]) });

        List<BuiltFlashblock> built =
            fixture.Build(builder, _ => order.Append(BatchOf(Slow(2, 500_000), Slow(3, 500_000))));

        Assert.Equal(2, built[0].Prefix.Transactions.Length);
        Assert.Equal(Slow(3, 500_000).Hash, Assert.Single(built[1].Prefix.Transactions).Hash);
    }

    [Fact]
    public void A_failed_bundle_takes_its_slow_gas_from_its_senders_budget()
    {
        (ChunkFixture fixture, Wallet[] wallets) =
            Open([.. Enumerable.Repeat(Evaluations, 7).SelectMany(code => code), (byte)Opcode.Invalid], senders: 1);
        AddBundle(fixture, wallets[0].Send(0, gas: 7_500_000, to: TestMachine.Contract));
        using ChunkBuilder builder = fixture.Builder();
        Assert.Empty(CloseEarly(builder));

        Transaction next = wallets[0].Send(0);
        Assert.True(fixture.Pool.AddAll([next], new() { Bundle = [new BundleMember(next.Hash, false)] })[0]
            is PoolAdmission.Refused(PoolRefusal.OverBudget));
    }

    [Fact]
    public void Senders_that_wait_take_no_time_from_early_flashblocks()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open(Evaluations, senders: 100);
        fixture.Add([.. wallets[1..].Select(Call)]);
        using ChunkBuilder builder =
            fixture.Builder(fixture.Plan with { FlashblockSpacing = TimeSpan.FromMilliseconds(2) });
        for (int call = 0; call <= 4; call++)
        {
            CloseEarly(builder);
        }

        fixture.Add(wallets[0].Send(0), wallets[0].Send(1), wallets[0].Send(2));

        // The builder reads the clock for each offer.
        fixture.Time.AutoAdvanceAmount = TimeSpan.FromMicroseconds(100);
        Assert.Equal(3, CloseEarly(builder).Length);
    }

    [Fact]
    public void Ordinary_calls_and_bundles_get_in_after_one_transaction_has_used_up_a_blocks_slow_gas()
    {
        (ChunkFixture fixture, Wallet[] wallets) = OpenWithLeastLimit();
        using ChunkBuilder builder = fixture.Builder();
        Assert.Single(CloseEarly(builder));

        // Together they have more slow gas than the reserve, but each less than its gas.
        fixture.Add([.. Enumerable.Range(0, 250).Select(i => wallets[1].Send((ulong)i, gas: 500_000, to: Recovery))]);
        AddBundle(fixture, wallets[2].Send(0, gas: 250_000), wallets[2].Send(1, gas: 250_000));
        fixture.Add(wallets[3].Send(0, gas: 500_001));

        Assert.Equal(250 + 2, CloseEarly(builder).Length);
    }

    [Fact]
    public void Small_slow_calls_use_up_the_reserve_and_a_higher_tip_is_first_in_the_next_one()
    {
        (ChunkFixture fixture, Wallet[] wallets) = OpenWithLeastLimit();
        Transaction Slow(ulong nonce) => wallets[1].Send(nonce, gas: 500_000, to: TestMachine.Contract);
        (Transaction call, Transaction transfer) = (wallets[2].Send(0, tip: 5, gas: 100_000), wallets[3].Send(0));
        using ChunkBuilder builder = fixture.Builder();
        Assert.Single(CloseEarly(builder));

        fixture.Add(Slow(0), Slow(1), Slow(2));
        Assert.Equal([Slow(0).Hash], CloseEarly(builder));
        fixture.Add(call, transfer);
        Assert.Equal([transfer.Hash], CloseEarly(builder));
        Assert.Equal([call.Hash, Slow(1).Hash], fixture.Build(builder)[1].Prefix.Transactions.Select(one => one.Hash));
    }

    [Fact]
    public void What_a_chunk_has_used_is_equal_by_its_public_members()
    {
        ChunkLimits visible = new(1, 2, 3);
        Assert.Single(new HashSet<ChunkLimits> { visible, visible with { SlowGas = 4 } });
        Assert.DoesNotContain(visible, new ChunkLimits[] { new(0, 2, 3), new(1, 0, 3), new(1, 2, 0) });
    }

    private static void Fail(Transaction cause, Exception error) => Assert.Fail($"{cause.Hash}: {error}");

    private static Batch BatchOf(params Transaction[] all) =>
        new(new(Wallet.ChainId, default), default, default, 0, [.. all.Select(one => one.Raw)], []);

    private static Hash256[] CloseEarly(ChunkBuilder builder)
    {
        builder.Fill(TestContext.Current.CancellationToken);
        BuiltFlashblock built = builder.Close(FillOutcome.Early);
        builder.Confirm();
        return [.. built.Prefix.Transactions.Select(one => one.Hash)];
    }

    private static void AddBundle(ChunkFixture fixture, params Transaction[] members) =>
        fixture.Pool.AddAll(members, new() { Bundle = [.. members.Select(one => new BundleMember(one.Hash, false))] });

    /// <summary>A block of two flashblocks, and a transaction in the pool that takes all of its slow gas.</summary>
    private static (ChunkFixture Fixture, Wallet[] Wallets) OpenWithLeastLimit()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([.. Evaluations, .. Evaluations, .. Evaluations], senders: 4);
        fixture.Context = fixture.Context with { GasLimit = 30_000_000 };
        fixture.Limits = fixture.Limits with { Gas = 30_000_000 };
        fixture.Schedule = new(fixture.Start, fixture.Start + (2 * ChunkFixture.Interval), ChunkFixture.Interval);
        fixture.Add(wallets[0].Send(0, gas: 3_100_000, to: TestMachine.Contract));
        return (fixture, wallets);
    }

    private static Code Calling(ulong precompile, ulong gas = 50_000) => new Code()
        .Op(Opcode.Push0, Opcode.Push0, Opcode.Push0, Opcode.Push0).Push(precompile).Push(gas).Op(Opcode.StaticCall);

    private static Transaction Call(Wallet wallet) => wallet.Send(0, tip: 2, gas: 1_100_000, to: TestMachine.Contract);

    private static ulong SlowGasOf(Code code)
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open(code, senders: 1);
        fixture.Add(Call(wallets[0]));
        using ChunkBuilder builder = fixture.Builder();
        fixture.Build(builder);
        Assert.Single(builder.Chunk!.Block.Transactions);
        return builder.Chunk.Used.SlowGas;
    }

    private static (ChunkFixture Fixture, Wallet[] Wallets) Open(byte[] code, int senders)
    {
        Wallet[] wallets = [.. Enumerable.Range(1, senders).Select(static number => new Wallet(number))];
        ChunkFixture fixture = new(wallets.Aggregate(
            new MemoryLayer().With(TestMachine.Contract, UInt256.Zero, code: code),
            static (layer, wallet) => layer.With(wallet.Address, ChunkFixture.Rich)));
        fixture.Context = fixture.Context with { GasLimit = BlockGas };
        fixture.Limits = fixture.Limits with { Gas = BlockGas };
        return (fixture, wallets);
    }
}
