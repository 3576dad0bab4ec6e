using System.Collections.Immutable;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;
using Replayed = Cloud.Settlement.Tests.Support.AmsterdamReplay.Replayed;

namespace Cloud.Settlement.Tests.Deployment;

/// <summary>What <c>cloud deploy --dry-run</c> says of a running rollup.</summary>
public sealed class OperatingCostTests(ITestOutputHelper output)
{
    private const ulong Gwei = 1_000_000_000;
    private const uint EpochSlots = 50;

    private static readonly RollupPlan Plan = RollupPlan.On(RollupPlan.EthereumSlot);

    [Fact]
    public void On_Ethereum_at_1_gwei_a_quiet_day_costs_less_than_the_goal_and_a_few_transfers_a_second_pay()
    {
        OperatingCost cost = OperatingCost.Of(Plan, 1, L1Fork.Osaka, new MarketFees(Gwei, default, Gwei / 16));
        Assert.Equal((33UL, 1_200UL), (cost.Quiet.Blobs, cost.EverySlot.Blobs));
        Assert.InRange((ulong)cost.Quiet.Wei, 10_000_000 * Gwei, 20_000_000 * Gwei);
        Assert.Equal((cost.EverySlot.Gas * Gwei) + (1_200 * 131_072 * Gwei / 16), (ulong)cost.EverySlot.Wei);
        Assert.InRange(cost.BreakEven!.Value, 2, 4);
    }

    [Fact]
    public void A_development_chain_never_waits_and_no_load_pays_for_absurd_prices()
    {
        OperatingCost cost = OperatingCost.Of(Plan, 31_337, L1Fork.Osaka, new(Gwei, default, UInt256.MaxValue));
        Assert.Equal((cost.EverySlot, null), (cost.Quiet, cost.BreakEven));
    }

    [Theory]
    [Trait("Category", "EndToEnd")]
    [Trait("Category", "Long")]
    [InlineData(4)]
    [InlineData(48)]
    public async Task The_table_is_within_a_tenth_of_real_receipts_under_both_forks(uint members)
    {
        Assert.SkipWhen(AmsterdamReplay.Missing is not null, AmsterdamReplay.Missing ?? "");
        await using Anvil anvil = await Anvil.StartAsync();
        TestRollup rollup = await TestRollup.StartAsync(anvil, members, change: static p => p with
        {
            EpochSlots = EpochSlots,
            RingSize = 256,
            ExitDelay = RollupParameters.MinExitDelay(p.SlotDuration, EpochSlots, 2, 1),
        });

        // The first of each kind writes storage that later ones find in use.
        await rollup.SendAsync(RollupAbi.WarmRing(0, 5));
        await rollup.ProposeInAsync(1);
        await PostBatchAsync(rollup, 2);
        await rollup.SetUpAtAsync(EpochSlots + 5);
        await ProveAsync(rollup);
        List<(L1Receipt Receipt, Func<OperatingGas, ulong> Quoted)> sent =
        [
            (await rollup.ProposeInAsync(EpochSlots + 6), static gas => gas.Checkpoint),
            (await PostBatchAsync(rollup, 2), static gas => gas.Batch + (2 * gas.Batched)),
            (await PostBatchAsync(rollup, 37), static gas => gas.Batch + (37 * gas.Batched)),
            (await rollup.SetUpAtAsync((2 * EpochSlots) + 5), static gas => gas.SetUp),
            (await ProveAsync(rollup), static gas => gas.Proof + (40 * gas.Proven)),
        ];
        await rollup.ProposeInAsync((2 * EpochSlots) + 6);
        sent.Add((await rollup.SetUpAtAsync((3 * EpochSlots) + 5), static gas => gas.SetUp));
        sent.Add((await ProveAsync(rollup), static gas => gas.Proof + gas.Proven));

        ImmutableArray<Replayed> replayed = await AmsterdamReplay.RunAsync(
            anvil.Address, ImmutableDictionary<Hash256, ulong>.Empty, TestContext.Current.CancellationToken);
        List<double> ratios = [];
        foreach ((L1Receipt receipt, Func<OperatingGas, ulong> quoted) in sent)
        {
            Replayed again = replayed.Single(one => one.Hash == receipt.TransactionHash);
            Assert.Null(again.Error);
            output.WriteLine($"Osaka {receipt.GasUsed}, Amsterdam {again.Gas}");
            ratios.Add((double)quoted(OperatingGas.Of(L1Fork.Osaka, members)) / receipt.GasUsed);
            ratios.Add((double)quoted(OperatingGas.Of(L1Fork.Amsterdam, members)) / again.Gas);
        }

        Assert.All(ratios, static ratio => Assert.InRange(ratio, 0.9, 1.1));
    }

    private static async Task<L1Receipt> PostBatchAsync(TestRollup rollup, int count)
    {
        List<CheckpointHeader> headers = [rollup.Header(rollup.Tip.Slot + 1)];
        while (headers.Count < count)
        {
            headers.Add(rollup.Header(headers[^1].Slot + 1, headers[^1].Hash));
        }

        await rollup.GoToSlotAsync(headers[^1].Slot);
        LockedBatch batch = new(
            [.. headers.Select(static header => new LockedBatch.Entry(header, 0))], new(Sidecars.One.VersionedHashes));
        return await rollup.ProposeBatchAsync(batch, Sidecars.One);
    }

    private static async Task<L1Receipt> ProveAsync(TestRollup rollup) => await rollup.SendAsync(
        rollup.SubmitProof(rollup.TipNumber, rollup.Tip, null, await rollup.ProofAsync(rollup.TipNumber)));
}
