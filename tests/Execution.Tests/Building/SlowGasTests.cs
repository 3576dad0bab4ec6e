using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.Tests.Evm;
using Cloud.Execution.Tests.Pool;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Execution.Tests.Building;

public sealed class SlowGasTests
{
    private const ulong Share = 40_000_000;

    // Twenty point evaluations, which refuse their empty input at once.
    private const ulong SlowGasOfCall = 10_000_000;
    private static readonly byte[] Evaluations = [.. Enumerable.Range(0, 20).SelectMany(static _ => Calling(10).Bytes)];

    [Theory]
    [InlineData(1, 5 * 3_000)]
    [InlineData(2, 0)]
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
        using ChunkBuilder builder = fixture.Builder(fixture.Plan with { BoundsSlowGas = true });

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
        Transaction[] bundle = [wallets[0].Send(0), Call(wallets[1])];
        fixture.Pool.AddAll(bundle, new() { Bundle = [new(bundle[0].Hash, false), new(bundle[1].Hash, false)] });
        fixture.Add([.. wallets[2..].Select(Call)]);
        using ChunkBuilder builder = fixture.Builder(fixture.Plan with { BoundsSlowGas = true });

        Assert.Equal(
            [Share, Share + SlowGasOfCall],
            fixture.Build(builder)[..2].Select(one => one.Prefix.Used.SlowGas));
    }

    [Fact]
    public void The_slow_gas_of_failed_trials_may_take_half_of_a_chunks_gas()
    {
        (ChunkFixture fixture, Wallet[] wallets) = Open([.. Evaluations, (byte)Opcode.Invalid], senders: 22);
        Transaction[] failing = [.. wallets.Select(Call)];
        Array.ForEach(failing, one => fixture.Pool.AddAll([one], new Conditions { Bundle = [new(one.Hash, false)] }));
        using ChunkBuilder builder = fixture.Builder();
        fixture.Build(builder);

        Assert.Equal(20, failing.Count(one => fixture.Pool.Status(one.Hash) is PoolStatus.Dropped));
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
        fixture.Context = fixture.Context with { GasLimit = 10 * Share };
        fixture.Limits = fixture.Limits with { Gas = 10 * Share };
        return (fixture, wallets);
    }
}
