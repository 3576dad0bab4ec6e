using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.Health;
using Cloud.Gateway.Http;
using Cloud.Gateway.Tests.Status;
using Cloud.Gateway.Tests.Support;
using Cloud.Protocol.Batches;
using Cloud.Replica.Options;
using Cloud.Replica.Statuses;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Gateway.Tests.Eth;

public sealed class ConditionTests
{
    private const string Conditional = "eth_sendRawTransactionConditional";
    private const string Bundle = "eth_sendBundle";

    // Init code that reverts with the byte 0x2a.
    private static readonly byte[] Reverts = Convert.FromHexString("602a5f5360015ffd");

    // Deploys a contract that stores the length of its input in slot 0.
    private static readonly byte[] Stores = Convert.FromHexString("63365f55005f526004601cf3");

    [Fact]
    public async Task A_reverting_bundle_costs_nothing_and_its_senders_are_told()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        Transaction[] sent = [chain.Transfer(0, 0), chain.Transfer(1, 0, gas: 99_000, data: Reverts, creates: true)];
        await using EventStreamTests.EventReader events =
            await EventStreamTests.EventReader.OpenAsync(chain, $"?transaction={sent[0].Hash},{sent[1].Hash}");
        string?[] before = await BalancesAsync();
        JsonElement answer = await chain.ResultAsync(Bundle, new { txs = Raw(sent) });
        Assert.Equal(
            Keccak256.Hash([.. sent[0].Hash.ToArray(), .. sent[1].Hash.ToArray()]).ToString(),
            answer.GetProperty("bundleHash").GetString());
        await chain.SealAsync();
        for (int told = 0; told < sent.Length;)
        {
            (_, string name, JsonElement data) = await events.NextAsync();
            if (name == "transaction" && data.GetProperty("dropped").GetString() is { } reason)
            {
                Assert.Equal($"{sent[told++].Hash}", data.GetProperty("hash").GetString());
                Assert.Equal($"bundle failed: transaction {sent[1].Hash} reverted: 0x2a", reason);
            }
        }

        Assert.Empty(chain.Node.View.Latest.Transactions);
        Assert.Equal(before, await BalancesAsync());

        // The nonces are free, and the sender may allow the revert.
        await chain.ResultAsync(Bundle, new { txs = Raw(sent), revertingTxHashes = new[] { $"{sent[1].Hash}" } });
        await chain.SealAsync();
        Assert.Equal(sent.Select(one => one.Hash), chain.Node.View.Latest.Transactions.Select(one => one.Hash));
        Assert.Equal([true, false], chain.Node.View.Latest.Receipts.Select(receipt => receipt.Succeeded));

        async Task<string?[]> BalancesAsync() =>
        [
            (await chain.ResultAsync("eth_getBalance", $"{chain.User(0)}", "latest")).GetString(),
            (await chain.ResultAsync("eth_getBalance", $"{chain.User(1)}", "latest")).GetString(),
        ];
    }

    [Fact]
    public async Task Conditions_are_checked_on_arrival_and_again_right_before_the_transaction_runs()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Hash256 creation = await chain.SendAsync(chain.Transfer(0, 0, gas: 200_000, data: Stores, creates: true));
        await chain.SealAsync();
        string contract = (await chain.ResultAsync("eth_getTransactionReceipt", $"{creation}"))
            .GetProperty("contractAddress").GetString()!;
        string root = (await chain.ResultAsync("eth_getProof", contract, Array.Empty<string>(), "latest"))
            .GetProperty("storageHash").GetString()!;
        Dictionary<string, object> zero = new() { ["0x0"] = "0x0" };
        object[] failing =
        [
            Known(new Dictionary<string, object> { ["0x0"] = "0x1" }), Known($"{creation}"), Known(new { nonce = 2 }),
            Known(new { balance = "0x2" }), Known(new { code = "" }), new { blockNumberMax = 1 },
            new { blockNumberMin = "0x3" }, new { timestampMax = 1 }, new { timestampMin = uint.MaxValue },
        ];
        foreach (object options in failing)
        {
            Assert.Equal(-32003, (await chain.ErrorAsync(Conditional, $"{chain.Transfer(1, 0).Raw}", options)).Code);
        }

        // Equal tips run in the order of arrival.
        Hash256 early = await SendAsync(1, Known(root));
        Hash256 write = await chain.SendAsync(chain.Transfer(0, 1, Address.Parse(contract), 0, 99_000, [1]));
        Hash256 bySlot = await SendAsync(2, Known(zero));
        Hash256 byRoot = await SendAsync(3, Known(root));
        Hash256 byRest = await SendAsync(4, Known(new { nonce = 1, balance = "0x1", code = "0x365f5500" }));
        Hash256 pays = await SendAsync(5, new { paysCoinbase = 21_000_000_000, blockNumberMax = 2 });
        Hash256 paysLess = await SendAsync(6, new { paysCoinbase = 21_000_000_001 });
        await chain.RestartAsync();
        await chain.SealAsync();
        Assert.Equal([early, write, byRest, pays], chain.Node.View.Latest.Transactions.Select(one => one.Hash));
        Assert.StartsWith($"condition failed: slot {Hash256.Zero}", ReasonOf(bySlot), StringComparison.Ordinal);
        Assert.StartsWith("condition failed: the storage root", ReasonOf(byRoot), StringComparison.Ordinal);
        Assert.Equal("condition failed: the fee recipient gets 21000000000 wei, not 21000000001", ReasonOf(paysLess));

        object Known(object value) => new { knownAccounts = new Dictionary<string, object> { [contract] = value } };

        string ReasonOf(Hash256 hash) =>
            Assert.IsType<TransactionStatus.Dropped>(chain.Node.FindReport(hash)!.Status).Reason;

        async Task<Hash256> SendAsync(int user, object options) => Hash256.Parse(
            (await chain.ResultAsync(Conditional, $"{chain.Transfer(user, 0).Raw}", options)).GetString()!);
    }

    [Fact]
    public async Task Bad_conditions_and_bundles_get_a_typed_refusal_and_the_chain_goes_on()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string[] many = Raw([.. Enumerable.Range(0, 17).Select(nonce => chain.Transfer(0, (ulong)nonce))]);
        Dictionary<string, string> slots = Enumerable.Range(0, 1001).ToDictionary(slot => $"0x{slot:x}", _ => "0x0");
        Dictionary<string, object> accounts = new() { [$"{chain.User(1)}"] = slots };
        string starved = $"{chain.Transfer(1, 0, gas: 20_000).Raw}";
        string[] heavy = Raw([chain.Transfer(0, 0, gas: 15_000_000), chain.Transfer(1, 0, gas: 15_000_001)]);
        (int Code, string Words, string Method, object[] Parameters)[] cases =
        [
            (-32005, "1000 values", Conditional, [many[0], new { knownAccounts = accounts }]),
            (-32602, "no address", Conditional, [many[0], new { knownAccounts = new { bob = new { } } }]),
            (-32602, "unknown field", Conditional, [many[0], new { blockNumber = 1 }]),
            (-32602, "missing", Conditional, [many[0]]),
            (-32005, "16 transactions", Bundle, [new { txs = many }]),
            (-32005, "30000001 together, and may be 30000000", Bundle, [new { txs = heavy }]),
            (-32602, "at least one", Bundle, [new { txs = many[..0] }]),
            (-32602, "twice", Bundle, [new { txs = new[] { many[0], many[0] } }]),
            (-32602, "lacks", Bundle, [new { txs = many[..1], revertingTxHashes = new[] { $"{Hash256.Zero}" } }]),
            (-32003, "nonces", Bundle, [new { txs = new[] { many[1], many[0] } }]),
            (-32003, "last block", Bundle, [new { txs = many[..1], minBlockNumber = 3, maxBlockNumber = 2 }]),
            (-32003, "first timestamp", Bundle, [new { txs = many[..1], minTimestamp = uint.MaxValue }]),
            (-32000, "gas", Bundle, [new { txs = new[] { many[0], starved } }]),
        ];
        foreach ((int code, string words, string method, object[] parameters) in cases)
        {
            (int given, string message, _) = await chain.ErrorAsync(method, parameters);
            Assert.Contains(words, message, StringComparison.Ordinal);
            Assert.Equal(code, given);
        }

        await chain.SendAsync(chain.Transfer(2, 0));
        string[] withKnown = [$"{chain.Transfer(1, 0).Raw}", $"{chain.Transfer(2, 0).Raw}"];
        (int refused, string why, _) = await chain.ErrorAsync(Bundle, new { txs = withKnown });
        Assert.Contains($"{chain.Transfer(2, 0).Hash} is in the mempool already", why, StringComparison.Ordinal);
        Assert.Equal(-32003, refused);
        await chain.ResultAsync(Bundle, new { txs = many[..16], blockNumber = "0x2" });
        await chain.SealAsync();
        Assert.Single(chain.Node.View.Latest.Transactions);
        await chain.SealAsync();
        Assert.Equal(16, chain.Node.View.Latest.Transactions.Length);
    }

    [Fact]
    public async Task A_rollup_with_certified_batches_refuses_conditions_and_bundles()
    {
        await using StatusChain chain =
            await StatusChain.StartAsync(change: genesis => genesis with { Batches = new BatchRules() });
        string[] txs = Raw([chain.Transfer(0, 0)]);
        (int, string, string?) refusal =
            (-32000, "a rollup with certified batches takes no conditions and no bundles", null);
        Assert.Equal(refusal, await chain.ErrorAsync(Bundle, new { txs }));
        Assert.Equal(refusal, await chain.ErrorAsync(Conditional, txs[0], new { }));
        Assert.Equal(0, chain.Node.Pool.Counts.Pending);
    }

    [Fact]
    public async Task An_idle_chain_is_healthy_while_only_a_bundle_waits_for_its_block()
    {
        await using StatusChain chain =
            await StatusChain.StartAsync(options: new ReplicaOptions { LongestRest = TimeSpan.FromHours(1) });
        ReplicaHealthCheck check = new(chain.Node, new DrainState(), chain.Time);
        await chain.ResultAsync(Bundle, new { txs = Raw([chain.Transfer(0, 0)]), minBlockNumber = 9 });
        chain.Manual!.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(HealthStatus.Healthy, await HealthAsync());
        Assert.Equal(1, chain.Node.Pool.Counts.Pending);
        await chain.SendAsync(chain.Transfer(1, 0));
        Assert.Equal(HealthStatus.Degraded, await HealthAsync());

        async Task<HealthStatus> HealthAsync() =>
            (await check.CheckHealthAsync(new HealthCheckContext(), TestContext.Current.CancellationToken)).Status;
    }

    private static string[] Raw(Transaction[] transactions) => [.. transactions.Select(static one => $"{one.Raw}")];
}
