using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Time;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ForcedInclusionTests(Anvil anvil, ITestOutputHelper output)
{
    [Fact]
    public async Task A_committee_that_leaves_a_message_behind_cannot_go_on_until_it_takes_it()
    {
        TestRollup rollup = await StartAsync();
        await rollup.GoToSlotAsync(1);
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, [1]));
        await rollup.ProposeInAsync(3);
        await rollup.SetUpAtAsync(4);
        await rollup.ProposeInAsync(4);
        Assert.Equal("MessageLeftBehind(index: 1, queuedInSlot: 1)", await ErrorAsync(rollup, 5, 0));
        await ProposeAsync(rollup, 5, 1);
        await ProposeAsync(rollup, 6, 1);
    }

    [Fact]
    public async Task The_first_checkpoint_after_a_pause_may_not_know_of_a_message_yet_and_the_second_must()
    {
        TestRollup rollup = await StartAsync();
        await rollup.GoToSlotAsync(1);
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, [1]));
        await rollup.SetUpAtAsync(4);
        await rollup.ProposeInAsync(6);
        Assert.Equal("MessageLeftBehind(index: 1, queuedInSlot: 1)", await ErrorAsync(rollup, 7, 0));
        await ProposeAsync(rollup, 7, 1);
    }

    [Fact]
    public async Task The_validators_rule_refuses_exactly_what_the_contract_refuses()
    {
        TestRollup rollup = await StartAsync();
        await rollup.GoToSlotAsync(1);
        for (int i = 0; i < 10; i++)
        {
            await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 1_000_000, []));
        }

        Inbox inbox = await WatchInboxAsync(rollup);
        TimeSpan slot = TimeSpan.FromSeconds(rollup.Parameters.SlotDuration);
        DateTimeOffset genesis = DateTimeOffset.FromUnixTimeSeconds((long)rollup.Parameters.GenesisTime);
        ConsensusTiming timing =
            ConsensusTiming.WithDefaults(TimingProfile.Continuous, genesis, slot, slot / 10, slot / 10);
        ForcedInclusion rule = new(ConsensusTimetable.Create(timing).OrThrow(), rollup.Parameters.ForcedAfter);

        await rollup.ProposeInAsync(3);
        await rollup.SetUpAtAsync(4);
        Assert.Null(rule.FindLeftBehind(inbox, parentSlot: 3, 0, 0));
        await rollup.ProposeInAsync(4);
        foreach (ulong count in (ulong[])[0, 7])
        {
            Assert.Equal(
                $"MessageLeftBehind(index: {rule.FindLeftBehind(inbox, 4, 0, count)?.Index}, queuedInSlot: 1)",
                await ErrorAsync(rollup, 5, count));
        }

        Assert.Null(rule.FindLeftBehind(inbox, parentSlot: 4, 0, 8));
        await ProposeAsync(rollup, 5, 8);
    }

    [Fact]
    public async Task A_slot_takes_no_more_than_it_has_room_for()
    {
        TestRollup rollup = await StartAsync();
        await rollup.GoToSlotAsync(0);
        for (int i = 0; i < 70; i++)
        {
            await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, i < 9 ? 1_000_000UL : 21_000UL, []));
        }

        await rollup.SetUpAtAsync(4);
        await rollup.ProposeInAsync(4);

        // Eight of a million fill the gas; then 62 are left, which fit.
        Assert.Equal("MessageLeftBehind(index: 8, queuedInSlot: 0)", await ErrorAsync(rollup, 5, 7));
        await ProposeAsync(rollup, 5, 8);
        Assert.Equal("MessageLeftBehind(index: 70, queuedInSlot: 0)", await ErrorAsync(rollup, 6, 69));
        await ProposeAsync(rollup, 6, 70);
    }

    [Fact]
    public async Task Two_blocks_of_two_million_gas_raise_the_price()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1);
        Bytes million = RollupCalls.Deposit(Anvil.Rich, 1_000_000, []);
        double before = (await rollup.SendAsync(million)).GasUsed;
        await anvil.AskAsync("evm_setAutomine", false);
        try
        {
            for (int block = 0; block < 2; block++)
            {
                await anvil.QueueAsync(rollup.Address, million, 6_000_000);
                await anvil.QueueAsync(rollup.Address, million, 6_000_000);
                await anvil.AskAsync("evm_mine");
            }
        }
        finally
        {
            await anvil.AskAsync("evm_setAutomine", true);
        }

        // Each message also pays about 30,000 gas that has nothing to do with the price.
        double after = (await rollup.SendAsync(million)).GasUsed;
        Assert.InRange((after - 30_000) / (before - 30_000), 1.47, 1.53);
    }

    [Fact]
    public async Task More_gas_than_two_slots_of_three_can_take_raises_the_price()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1);

        // Only eight such messages fit in a slot, which has six L1 blocks.
        Bytes message = RollupCalls.Deposit(Anvil.Rich, 888_889, []);
        List<ulong> costs = [];
        for (int block = 0; block < 6; block++)
        {
            costs.Add((await rollup.SendAsync(message)).GasUsed);
        }

        Assert.True(costs[^1] > costs[0] * 11 / 10);
    }

    [Fact]
    public async Task Gas_of_the_L2_gets_dearer_the_more_is_bought_and_a_block_has_a_limit()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1);
        ulong cheap = (await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 1_000_000, []))).GasUsed;
        await anvil.AskAsync("evm_setAutomine", false);
        try
        {
            for (int i = 0; i < 4; i++)
            {
                await anvil.QueueAsync(rollup.Address, RollupCalls.Deposit(Anvil.Rich, 1_000_000, []), 6_000_000);
            }

            await anvil.AskAsync("evm_mine");
            Assert.Equal(5UL, await rollup.NumberAsync("depositCount"));

            // A call is made in the newest block.
            Assert.Equal("InboxFull(boughtGas: 4125000, maximum: 4000000)", (await rollup.RevertAsync(RollupCalls.Deposit(Anvil.Rich, 21_000, []))).ToString());
        }
        finally
        {
            await anvil.AskAsync("evm_setAutomine", true);
        }

        ulong dear = (await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 1_000_000, []))).GasUsed;
        output.WriteLine($"a million gas costs {cheap} gas, and {dear} after a full block");
        Assert.InRange(dear, cheap * 11 / 10, cheap * 2);
    }

    [Fact]
    public async Task An_estimate_in_the_block_of_another_message_is_enough_later()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1);
        Bytes other = RollupCalls.Deposit(Anvil.Rich, 21_000, []);
        List<bool> outcomes = [];
        for (ulong gas = 200_000; gas < 200_040; gas += 5)
        {
            await rollup.SendAsync(other);
            Bytes deposit = RollupCalls.Deposit(Anvil.Rich, gas, []);
            JsonObject call = new() { ["from"] = $"{Anvil.Rich}", ["to"] = $"{rollup.Address}", ["data"] = $"{deposit}" };
            ulong estimate = (ulong)UInt256.Parse((await anvil.AskAsync("eth_estimateGas", call)).GetString()!);
            await anvil.AskAsync("evm_mine");
            outcomes.Add((await anvil.SendAsync(rollup.Address, deposit, gas: estimate)).Succeeded);
        }

        output.WriteLine(string.Join(' ', outcomes));
        Assert.True(outcomes.TrueForAll(static succeeded => succeeded));
    }

    [Fact]
    public async Task A_message_without_the_gas_for_its_price_is_refused_by_name()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1);
        Bytes data = RollupCalls.Deposit(Anvil.Rich, 1_000_000, []);
        L1Receipt receipt = await anvil.SendAsync(rollup.Address, data, gas: 500_000);
        string answer = (await anvil.AskAsync("debug_traceTransaction", $"{receipt.TransactionHash}", new JsonObject
        {
            ["tracer"] = "callTracer",
        })).GetProperty("output").GetString()!;
        Assert.Equal("TooLittleGasToBurn", ContractArtifact.Rollup.Explain(Hex.Decode(answer))?.Name);
    }

    private async Task<Inbox> WatchInboxAsync(TestRollup rollup)
    {
        RollupWatcher watcher = new(
            anvil.Client, new WatcherOptions { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash });
        do
        {
            await watcher.PollAsync(TestContext.Current.CancellationToken);
        }
        while (watcher.Behind > 0);
        return watcher.State.Inbox;
    }

    private Task<TestRollup> StartAsync() => TestRollup.StartAsync(anvil, change: p => p with { ForcedAfter = 2, InclusionWindow = 1 });

    private static async Task<Protocol.Messages.CheckpointHeader> HeaderAsync(TestRollup rollup, ulong slot, ulong deposits) =>
        rollup.Header(slot, inHash: new Hash256((await rollup.QueryAsync("inHashOf", deposits)).Span));

    private static async Task ProposeAsync(TestRollup rollup, ulong slot, ulong deposits)
    {
        await rollup.GoToSlotAsync(slot);
        await rollup.ProposeAsync(await HeaderAsync(rollup, slot, deposits), Sidecars.One, deposits);
    }

    private static async Task<string> ErrorAsync(TestRollup rollup, ulong slot, ulong deposits)
    {
        await rollup.GoToSlotAsync(slot);
        return (await rollup.RevertAsync(rollup.ProposeData(await HeaderAsync(rollup, slot, deposits), Sidecars.One, deposits), sidecar: Sidecars.One)).ToString();
    }
}
