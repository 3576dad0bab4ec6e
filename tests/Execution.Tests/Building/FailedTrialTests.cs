using Cloud.Execution.Building;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.Tests.Pool;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Execution.Tests.Building;

public sealed class FailedTrialTests
{
    [Fact]
    public void Failures_may_take_half_of_a_chunks_gas_and_plain_transactions_still_get_in()
    {
        // INVALID takes all gas.
        Address burner = Address.Parse("0x00000000000000000000000000000000000000b0");
        Wallet[] wallets = [.. Enumerable.Range(1, 6).Select(static number => new Wallet(number))];
        ChunkFixture fixture = new(wallets.Aggregate(
            new MemoryLayer().With(burner, 0, code: [0xfe]),
            static (layer, wallet) => layer.With(wallet.Address, ChunkFixture.Rich)));
        Transaction[] failing = [.. wallets[..5].Select(wallet => wallet.Send(0, tip: 2, gas: 5_000_000, to: burner))];
        foreach (Transaction transaction in failing)
        {
            Conditions alone = new() { Bundle = [new BundleMember(transaction.Hash, MayRevert: false)] };
            Assert.IsType<PoolAdmission.Added>(Assert.Single(fixture.Pool.AddAll([transaction], alone)));
        }

        Transaction plain = wallets[5].Send(0);
        fixture.Add(plain);
        using ChunkBuilder builder = fixture.Builder();
        fixture.Build(builder);
        Assert.Equal(plain.Hash, Assert.Single(builder.Chunk!.Block.Transactions).Hash);
        Assert.Equal(
            [true, true, true, false, false],
            failing.Select(transaction => fixture.Pool.Status(transaction.Hash) is PoolStatus.Dropped));
    }
}
