using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Ordering;
using Cloud.Execution.Tests.Evm;
using Cloud.Execution.Tests.Pool;
using Cloud.Execution.Verification;
using Cloud.Protocol.Batches;

namespace Cloud.Execution.Tests.Building;

/// <summary>Slow gas on a rollup with second provers. A block has 30 million gas, and as much slow gas.</summary>
public sealed class ProverGasTests
{
    private const ulong Limit = 30_000_000;
    private const ulong OfTransfer = 35_000;

    // BLAKE2F with 2^20 rounds.
    private static readonly byte[] Rounds = Convert.FromHexString("60106001535f5f60d55f60095afa");

    private static readonly ProverPace Fresh = ProverPace.First(72 * Limit);

    [Fact]
    public void Three_hundred_transfers_stay_below_the_target_of_a_second()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([], Fresh);
        fixture.Add(wallets[0].Send(0));
        Assert.Equal(OfTransfer, Build(fixture).Used.SlowGas);
        Assert.InRange(300 * OfTransfer, 0UL, Limit / 2);
    }

    [Theory]
    [InlineData("5f5f01", 0)]
    [InlineData("5f5f53", 30)]
    [InlineData("60ff5f0a", 4 + 200)]
    [InlineData("5f54", 300 + 3_000)]
    [InlineData("5f545f54", 600 + 3_000)]
    [InlineData("60015f55", 1_300 + 3_000 + 8_000)]
    [InlineData("5f5f5f5f60045afa", 2_000 + 3_000)]
    [InlineData("5f5f5f5f6101005afa", 2_000 + 3_000 + (12 * 6_900))]
    [InlineData("60015f555f5ffd", 1_300 + 3_000 + 8_000)]
    public void An_operation_counts_beside_its_gas_also_if_it_reverts(string hex, ulong expected)
    {
        BuiltChunk chunk = Run(Convert.FromHexString(hex));
        Assert.Equal(
            expected, chunk.Used.SlowGas - chunk.Used.Gas - (OfTransfer - 21_000) - ((ulong)hex.Length / 4));
    }

    [Fact]
    public void What_is_slower_for_the_node_counts_as_it_does_without_second_provers() =>
        Assert.Equal(10 * 50_000UL, Run(Convert.FromHexString("5f5f5f5f600a61c350fa")).Used.SlowGas);

    [Fact]
    public void No_transaction_counts_more_than_the_highest_weight()
    {
        // Calls of an account without code, until the gas ends.
        byte[] calls = Convert.FromHexString("5b5f5f5f5f335afa505f56");
        Assert.InRange(Run(calls, gas: 100_000).Used.SlowGas, 1_000_000UL, 25 * 100_000UL);

        // The node's weight counts eightfold in a large block.
        (ChunkFixture fixture, Wallet[] wallets) = Open(Convert.FromHexString("5f5f5f5f600a61c350fa"), Fresh);
        fixture.Context = fixture.Context with { GasLimit = 100 * Limit };
        fixture.Add(Call(wallets[0], 80_000));
        Assert.Equal(25 * 80_000UL, Build(fixture).Used.SlowGas);
    }

    [Fact]
    public void Code_that_runs_out_of_gas_at_once_counts_at_most_the_highest_weight_of_the_gas_spent()
    {
        // Without call data it calls itself 40 times with one byte and 40 gas. That ends in front of 200 TLOADs.
        string loop = "36601c57" + "6028" + "5b" + "5f5f60015f306028fa50" + "60019003" + "80600657" + "000000";
        BuiltChunk chunk = Run(Convert.FromHexString(loop + "5b5f" + string.Concat(Enumerable.Repeat("5c", 200))));

        Assert.InRange(chunk.Used.Gas, 25_000UL, 35_000UL);
        Assert.Equal(25 * chunk.Used.Gas, chunk.Used.SlowGas);
    }

    [Fact]
    public void Long_code_counts_the_same_in_pieces_and_translated_whole()
    {
        byte[] code = Convert.FromHexString(string.Concat(Enumerable.Repeat("5f515033505a50", 999)));
        ulong[] counts = [.. Enumerable.Range(0, 4).Select(_ => Run(code).Used.SlowGas)];
        Assert.Single(counts.Distinct());
    }

    [Fact]
    public void A_verifier_counts_what_the_builder_has_counted()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open(Convert.FromHexString("5a5f555f54"), Fresh);
        using ChunkBuilder builder = fixture.Builder();
        fixture.Build(builder, one => fixture.Add(Call(wallets[0], 100_000, (ulong)one.Index)));

        VerifiedChunk verified = Assert.IsType<VerificationResult.Valid>(fixture.Verify(builder.Chunk!)).Chunk;
        Assert.Equal((9, builder.Chunk!.Used.SlowGas), (verified.Used.Transactions, verified.Used.SlowGas));
    }

    [Theory]
    [InlineData(Limit - 1, 3)]
    [InlineData(Limit, 2)]
    [InlineData(Limit + ProverPace.DeepDebt, 1)]
    public void A_debt_holds_large_calls_back_and_a_deep_one_all_but_transfers(ulong debt, int taken)
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([], Fresh with { Debt = debt });
        fixture.Schedule = new(fixture.Start, fixture.Start + ChunkFixture.Interval, ChunkFixture.Interval);
        Transaction[] all = [wallets[0].Send(0), Call(wallets[1], 500_000), wallets[2].Send(0, tip: 9, gas: 500_001)];
        fixture.Add(all);

        Assert.Equivalent(
            all[..taken].Select(static one => one.Hash),
            Build(fixture).Block.Transactions.Select(static one => one.Hash),
            strict: true);
    }

    [Fact]
    public void A_call_that_could_exceed_the_slots_room_falls_out_of_a_fixed_order()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open(Rounds, Fresh with { Room = 40_000_000 });
        Transaction[] all = [Call(wallets[0], 1_100_000), Call(wallets[1], 1_100_000), wallets[2].Send(0)];
        FixedOrder order = new(Wallet.ChainId, fixture.Senders);
        order.Append(new Batch(new(Wallet.ChainId, default), default, default, 0, [.. all.Select(one => one.Raw)], []));
        BuiltChunk chunk = Build(fixture, fixture.Plan with { Ordering = order.After([]) });

        Assert.Equal([all[0].Hash, all[2].Hash], chunk.Block.Transactions.Select(static one => one.Hash));
        Assert.InRange(chunk.Used.SlowGas, 25UL << 20, Limit - 1);
        Assert.Null(FindOmitted(all[0].Hash, all[2].Hash));
        Assert.Equal(all[0].Hash, FindOmitted(all[2].Hash));

        Hash256? FindOmitted(params Hash256[] included)
        {
            using OrderReplay replay =
                new(order, 0, fixture.Parent, fixture.Context, static (_, error) => Assert.Fail($"{error}"));
            return replay.FindOmitted([.. included]);
        }
    }

    [Fact]
    public void An_external_builder_is_held_to_the_slots_room()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([], Fresh with { Room = 25 * 100_000 });
        using DraftChunk draft = new(fixture.Plan);
        Assert.NotNull(draft.TryAdd(Call(wallets[0], 100_001), wallets[0].Address, fixture.Limits));
        Assert.Null(draft.TryAdd(Call(wallets[0], 100_000), wallets[0].Address, fixture.Limits));
    }

    [Fact]
    public void The_slowest_deposits_leave_room_for_the_largest_transaction_in_the_shortest_slot()
    {
        // With 2^20 - 2^17 rounds, in deposits of a million gas.
        (ChunkFixture fixture, Wallet[] wallets) =
            Open(Convert.FromHexString("600e6001535f5f60d55f60095afa"), ProverPace.First(Limit));
        (Address, Address, ulong, ulong) deposit = (wallets[1].Address, TestMachine.Contract, 0, 0);
        fixture.Context = fixture.Context with
        {
            Deposits =
            [
                .. ChunkFixture.Deposits([.. Enumerable.Repeat(deposit, 8)])
                    .Select(static one => new Transaction(one.Fields with { GasLimit = 1_000_000 }, default)),
            ],
        };
        fixture.Add(Call(wallets[0], TransactionFields.MaxGasLimit));
        BuiltChunk chunk = Build(fixture);

        Assert.Equal((9, false), (chunk.Used.Transactions, chunk.Used.IsUnprovable));
        Assert.InRange(chunk.Used.SlowGas, 6 * Limit, 7 * Limit);
    }

    private static Transaction Call(Wallet wallet, ulong gas, ulong nonce = 0) =>
        wallet.Send(nonce, gas: gas, to: TestMachine.Contract);

    private static BuiltChunk Run(byte[] code, ulong gas = 1_000_000)
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open(code, Fresh);
        fixture.Add(Call(wallets[0], gas));
        return Build(fixture);
    }

    private static BuiltChunk Build(ChunkFixture fixture, ChunkPlan? plan = null)
    {
        using ChunkBuilder builder = fixture.Builder(plan);
        fixture.Build(builder);
        return builder.Chunk!;
    }

    private static (ChunkFixture Fixture, Wallet[] Wallets) Open(byte[] code, ProverPace pace)
    {
        Wallet[] wallets = [new(1), new(2), new(3)];
        ChunkFixture fixture = new(wallets.Aggregate(
            new MemoryLayer().With(TestMachine.Contract, UInt256.Zero, code: code),
            static (layer, wallet) => layer.With(wallet.Address, ChunkFixture.Rich)));
        fixture.Context = fixture.Context with { Pace = pace };
        return (fixture, wallets);
    }
}
