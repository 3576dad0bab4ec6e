using Cloud.Execution.Building;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.Tests.Pool;
using Cloud.Protocol.Time;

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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Senders_that_fail_again_do_not_hold_back_a_new_bundle_with_a_lower_tip(bool usesUpTime)
    {
        Address burner = Address.Parse("0x00000000000000000000000000000000000000b0");
        Wallet[] wallets = [.. Enumerable.Range(1, 4).Select(static number => new Wallet(number))];
        ChunkFixture fixture = new(wallets.Aggregate(
            new MemoryLayer().With(burner, 0, code: [0xfe]),
            static (layer, wallet) => layer.With(wallet.Address, ChunkFixture.Rich)));
        Array.ForEach(wallets[..3], wallet => AddAlone(wallet.Send(0, tip: 5, gas: 5_000_000, to: burner)));
        Assert.Empty(Build());

        Transaction[] again = [.. wallets[..3].Select(wallet => wallet.Send(0, tip: 6, gas: 5_000_000, to: burner))];
        Array.ForEach(again, AddAlone);
        Transaction honest = wallets[3].Send(0);
        AddAlone(honest);
        fixture.Pool.FailureTime.Charge(TimeSpan.FromSeconds(usesUpTime ? 10.0 : 0));
        Assert.Equal([honest.Hash], Build());
        Assert.All(again, one => Assert.Equal(usesUpTime, fixture.Pool.Status(one.Hash) is PoolStatus.Pending));

        void AddAlone(Transaction transaction) => Assert.IsType<PoolAdmission.Added>(Assert.Single(
            fixture.Pool.AddAll([transaction], new Conditions { Bundle = [new(transaction.Hash, false)] })));

        Hash256[] Build()
        {
            DateTimeOffset now = fixture.Time.GetUtcNow();
            fixture.Schedule = new FlashblockSchedule(now, now + TimeSpan.FromSeconds(2), ChunkFixture.Interval);
            using ChunkBuilder builder = fixture.Builder();
            fixture.Build(builder);
            return [.. builder.Chunk!.Block.Transactions.Select(static transaction => transaction.Hash)];
        }
    }

    [Fact]
    public void A_bundle_that_passes_each_review_uses_up_its_budget_and_then_delays_no_other_drop()
    {
        Address burner = Address.Parse("0x00000000000000000000000000000000000000b0");
        (Wallet alice, Wallet bob) = (new(1), new(2));
        ChunkFixture fixture = new(new MemoryLayer().With(burner, 0, code: [0xfe])
            .With(alice.Address, ChunkFixture.Rich).With(bob.Address, ChunkFixture.Rich));
        Transaction[] heavy = [alice.Send(0, gas: 15_000_000, to: burner), alice.Send(1, gas: 15_000_000, to: burner)];
        Transaction failing = bob.Send(0, gas: 50_000, to: burner);
        fixture.Pool.AddAll(heavy, new Conditions { Bundle = [new(heavy[0].Hash, true), new(heavy[1].Hash, true)] });
        fixture.Pool.AddAll([failing], new Conditions { Bundle = [new(failing.Hash, false)] });
        Assert.IsType<PoolStatus.Pending>(Review());
        Assert.IsType<PoolStatus.Pending>(Review());
        Assert.IsType<PoolStatus.Dropped>(Review());
        Assert.IsType<PoolStatus.Pending>(fixture.Pool.Status(heavy[0].Hash));

        PoolStatus Review()
        {
            OverdueConditions.Drop(
                fixture.Pool, fixture.Parent, fixture.Context, TimeSpan.Zero, (_, fault) => Assert.Fail($"{fault}"));
            return fixture.Pool.Status(failing.Hash);
        }
    }
}
