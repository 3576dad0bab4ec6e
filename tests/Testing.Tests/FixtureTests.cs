using System.Net;
using System.Numerics;
using System.Text.Json.Nodes;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Testing.Dev;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Web3;

namespace Cloud.Testing.Tests;

/// <summary>What a dApp's tests do with the fixture.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class FixtureTests(PreconfFixture chain) : IClassFixture<PreconfFixture>
{
    private const string Shop = "0x00000000000000000000000000000000000a11ce";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_transfer_arrives()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1, Cancel);
        BigInteger before = await BalanceAsync(customer);

        await chain.AdvanceToAsync(await PayAsync(customer), DevStatus.Committed, Cancel);

        Assert.Equal(before + Web3.Convert.ToWei(0.5m), await BalanceAsync(customer));
    }

    [Fact]
    public async Task An_event_names_the_impersonated_caller()
    {
        // CALLER PUSH0 PUSH0 LOG1
        const string logger = "0x0000000000000000000000000000000000010995";
        await chain.SetCodeAsync(logger, "0x335f5fa1", Cancel);

        string hash = await chain.SendAsAsync(Shop, logger, 0, cancellationToken: Cancel);

        TransactionReceipt receipt =
            await new Web3($"{chain.RpcUrl}").Eth.Transactions.GetTransactionReceipt.SendRequestAsync(hash);
        Assert.EndsWith(Shop[2..], $"{Assert.Single(receipt.Logs).Topics[0]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Mining_counts_the_block_under_construction()
    {
        await chain.MineAsync(0, Cancel);
        ulong before = chain.Host.Replica.View.Latest.Number;
        await chain.SetBalanceAsync(Shop, 1, Cancel);

        // The block may be sealed before the chain counts.
        Task mining = chain.MineAsync(2, Cancel);
        ulong counted = chain.Host.Replica.View.Latest.Number;
        await mining;

        Assert.InRange(chain.Host.Replica.View.Latest.Number, before + 2, counted + 2);
    }

    [Fact]
    public async Task The_next_block_has_the_time_that_a_test_sets_at_each_place_of_a_slot()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 9, Cancel);
        DateTimeOffset time = DateTimeOffset.FromUnixTimeSeconds(chain.Host.Clock.GetUtcNow().ToUnixTimeSeconds());

        // Each is a second more than whole slots: near ones, and ones beyond a rest of the chain.
        foreach (int seconds in (int[])[61, 13, 2_678_401, 3601, 13, 172_801])
        {
            await chain.SetNextBlockTimeAsync(time = time.AddSeconds(seconds), Cancel);
            await Task.Delay(DevChain.Plan.Slot, TimeProvider.System, Cancel);
            string hash = seconds == 13
                ? await chain.SendAsAsync(Shop, Shop, 0, cancellationToken: Cancel)
                : await PayAsync(customer);

            // Only a running clock seals a block.
            while (chain.Host.Replica.View.FindTransaction(Hash256.Parse(hash)) is not { Block.IsPending: false })
            {
                await Task.Delay(50, Cancel);
            }

            ulong stamp = chain.Host.Replica.View.FindTransaction(Hash256.Parse(hash))!.Block.Header.Timestamp;
            Assert.Equal(time.ToUnixTimeSeconds(), (long)stamp);
        }
    }

    [Theory]
    [InlineData(4)]
    [InlineData(100_000)]
    public async Task Mining_keeps_its_count_and_its_interval_within_a_slot(int interval)
    {
        await chain.MineAsync(0, Cancel);
        ulong first = chain.Host.Replica.View.Latest.Number + 1;

        await chain.MineAsync(4, TimeSpan.FromSeconds(interval), Cancel);

        ReplicaView view = chain.Host.Replica.View;
        Assert.Equal(first + 3, view.Latest.Number);
        Assert.All(Enumerable.Range(1, 3), later => Assert.InRange(
            (long)(view.FindHeader(first + (ulong)later)!.Timestamp - view.FindHeader(first)!.Timestamp),
            later * interval,
            (later * interval) + 5));
    }

    [Fact]
    public async Task A_payment_settles()
    {
        string hash = await PayAsync(await chain.NewAccountAsync(ether: 1, Cancel));

        await chain.AdvanceToAsync(hash, DevStatus.Proven, Cancel);

        Assert.True(ReportOf(hash).Status is TransactionStatus.Proven or TransactionStatus.Finalized);
    }

    [Fact]
    public async Task A_month_passes_and_payments_go_on()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 2, Cancel);
        await PayAsync(customer);
        DateTimeOffset due = chain.Host.Clock.GetUtcNow().AddDays(31);

        await chain.AdvanceTimeAsync(TimeSpan.FromDays(31), Cancel);

        Assert.InRange((long)chain.Host.Replica.View.Latest.Header.Timestamp - due.ToUnixTimeSeconds(), 0, 60);
        await chain.AdvanceToAsync(await PayAsync(customer), DevStatus.Committed, Cancel);
    }

    [Fact]
    public async Task A_payment_recovers_from_a_reorganisation_of_L1()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1, Cancel);
        await chain.BreakNextPromiseAsync(DevStatus.Checkpointed, Cancel);
        string hash = await PayAsync(customer);

        await chain.AdvanceToAsync(hash, DevStatus.Broken, Cancel);

        Assert.Contains(ReportOf(hash).History, static step => step.Broken is BreakReason.L1Reorged);
        await chain.AdvanceToAsync(hash, DevStatus.Checkpointed, Cancel);
    }

    [Fact]
    public async Task A_payment_is_proven_again_after_L1_has_lost_its_proof()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1, Cancel);
        await chain.BreakNextPromiseAsync(DevStatus.Proven, Cancel);
        string hash = await PayAsync(customer);

        await chain.AdvanceToAsync(hash, DevStatus.Broken, Cancel);

        using HttpClient http = new() { BaseAddress = chain.Address };
        JsonNode? status = await http.GetFromJsonAsync<JsonNode>($"api/v1/transactions/{hash}", Cancel);
        JsonNode broken = Assert.Single(status!["broken"]!.AsArray())!;
        Assert.Equal("proven checkpointed l1-reorged", $"{broken["lost"]} {broken["now"]} {broken["reason"]!["code"]}");
        await chain.AdvanceToAsync(hash, DevStatus.Proven, Cancel);
    }

    [Theory]
    [InlineData(DevStatus.Proposed, typeof(TransactionStatus.Proposed), false)]
    [InlineData(DevStatus.Attested, typeof(TransactionStatus.Attested), false)]
    [InlineData(DevStatus.Committed, typeof(TransactionStatus.Attested), true)]
    [InlineData(DevStatus.Locked, typeof(TransactionStatus.Locked), true)]
    public async Task A_payment_stays_at_its_status_until_the_node_loses_it(DevStatus status, Type held, bool isFinal)
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1, Cancel);
        BigInteger balance = await BalanceAsync(customer);
        await chain.BreakNextPromiseAsync(status, Cancel);
        string hash = await PayAsync(customer);
        await chain.AdvanceToAsync(hash, status, Cancel);

        // An ordinary checkpoint is on L1 by then.
        await Task.Delay(2 * DevChain.Plan.Slot, chain.Host.Clock, Cancel);

        Block committed =
            await customer.Client.SendRequestAsync<Block>("eth_getBlockByNumber", null, "committed", false);
        Assert.IsType(held, ReportOf(hash).Status);
        Assert.Equal(isFinal, chain.Host.Replica.View.Latest.Number == committed.Number.Value);
        await Assert.ThrowsAsync<InvalidOperationException>(() => chain.AdvanceToAsync(hash, status + 1, Cancel));

        await chain.AdvanceToAsync(hash, DevStatus.Broken, Cancel);

        Assert.IsType<TransactionStatus.Dropped>(ReportOf(hash).Status);
        Assert.Contains(ReportOf(hash).History, static step => step.Broken is BreakReason.DataLost);
        Assert.Equal(balance, await BalanceAsync(customer));
    }

    [Theory]
    [InlineData("rpc", "anvil_impersonateAccount", "https://shop.example", HttpStatusCode.Forbidden)]
    [InlineData("rpc", "anvil_impersonateAccount", "http://localhost.shop.example", HttpStatusCode.Forbidden)]
    [InlineData("rpc", "anvil_impersonateAccount", "null", HttpStatusCode.Forbidden)]
    [InlineData("rpc", "anvil_impersonateAccount", "http://localhost:5173", HttpStatusCode.OK)]
    [InlineData("rpc", "eth_getTransactionCount", "https://shop.example", HttpStatusCode.OK)]
    [InlineData("l1", "eth_getTransactionCount", "https://shop.example", HttpStatusCode.Forbidden)]
    [InlineData("l1", "eth_getTransactionCount", "http://127.0.0.1:5173", HttpStatusCode.OK)]
    public async Task Only_pages_of_this_machine_reach_the_cheats_and_L1(
        string path, string method, string origin, HttpStatusCode expected)
    {
        using HttpClient http = new() { BaseAddress = chain.Address, DefaultRequestHeaders = { { "Origin", origin } } };
        var request = new { jsonrpc = "2.0", id = 1, method, @params = (string[])[Shop, "latest"] };
        foreach (object body in (object[])[request, new[] { request }])
        {
            using HttpResponseMessage response = await http.PostAsJsonAsync(path, body, Cancel);
            Assert.Equal(expected, response.StatusCode);
        }
    }

    [Fact]
    public async Task A_revert_reaches_an_older_snapshot_and_years_pass_at_once()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 2, Cancel);
        BigInteger balance = await BalanceAsync(customer);
        await using (await chain.SnapshotAsync(Cancel))
        {
            await PayAsync(customer);
            await chain.SnapshotAsync(Cancel);
            await chain.AdvanceTimeAsync(TimeSpan.FromDays(5 * 365), Cancel);
            await chain.AdvanceToAsync(await PayAsync(customer), DevStatus.Committed, Cancel);
        }

        Assert.Equal(balance, await BalanceAsync(customer));
    }

    [Fact]
    public async Task A_further_fixture_has_a_chain_of_its_own_in_the_present()
    {
        await PayAsync(await chain.NewAccountAsync(ether: 1, Cancel));
        DateTimeOffset now = TimeProvider.System.GetUtcNow();

        await using PreconfFixture further = new();

        Web3 customer = await further.NewAccountAsync(ether: 1, Cancel);
        Assert.Equal(0, await BalanceAsync(customer));
        Assert.InRange(further.Host.Clock.GetUtcNow(), now.AddSeconds(-1), now.AddHours(1));
    }

    [Fact]
    public async Task A_snapshot_takes_a_payment_and_a_day_back()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1, Cancel);
        (BigInteger balance, DateTimeOffset time) = (await BalanceAsync(customer), chain.Host.Clock.GetUtcNow());
        await using (await chain.SnapshotAsync(Cancel))
        {
            await PayAsync(customer);
            await chain.AdvanceTimeAsync(TimeSpan.FromDays(1), Cancel);
        }

        Assert.Equal(balance, await BalanceAsync(customer));
        Assert.InRange(chain.Host.Clock.GetUtcNow(), time, time.AddHours(1));
    }

    private static Task<string> PayAsync(Web3 from) =>
        from.Eth.GetEtherTransferService().TransferEtherAsync(Shop, 0.5m);

    private static async Task<BigInteger> BalanceAsync(Web3 web3) => await web3.Eth.GetBalance.SendRequestAsync(Shop);

    private TransactionReport ReportOf(string hash) => chain.Host.Replica.FindReport(Hash256.Parse(hash))!;
}
