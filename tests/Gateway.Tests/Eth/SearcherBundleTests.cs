using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.Tests.Support;
using Cloud.Replica.Statuses;

namespace Cloud.Gateway.Tests.Eth;

public sealed class SearcherBundleTests
{
    private const string Send = "eth_sendBundle";
    private static readonly byte[] Empty = TestChain.KeyOf(7_001);

    [Fact]
    public async Task A_field_that_is_not_set_asks_for_nothing_and_one_that_is_not_served_is_named()
    {
        await using TestChain chain = await TestChain.StartAsync();
        (string Name, object? Value)[] unset =
        [
            ("replacementUuid", null), ("replacementUuid", ""), ("uuid", $"{Guid.Empty}"), ("builders", Raw()),
            ("droppingTxHashes", Raw()), ("refundPercent", 0), ("refundRecipient", $"{Address.Zero}"),
            ("privacy", new { }), ("noMerge", false), ("maxBlockNumber", 0), ("maxBlockNumber", "0x0"),
            ("blockNumber", ""), ("maxTimestamp", 0), ("revertingTxHashes", null),
        ];
        for (int i = 0; i < unset.Length; i++)
        {
            await chain.ResultAsync(Send, With(chain.Transfer(0, (ulong)i), unset[i].Name, unset[i].Value));
        }

        await chain.ResultAsync(
            "eth_sendRawTransactionConditional", $"{chain.Transfer(1, 0).Raw}", new { other = (string?)null });
        await chain.SealAsync();
        Assert.Equal(unset.Length + 1, chain.Node.View.Latest.Transactions.Length);

        Transaction next = chain.Transfer(2, 0);
        (string Name, object Value)[] set =
        [
            ("replacementUuid", "3f1c2a52-7b1e-4a53-9c55-0d5a4e3b2c1d"), ("refundPercent", 90),
            ("droppingTxHashes", new[] { $"{next.Hash}" }),
        ];
        foreach ((string name, object value) in set)
        {
            (int code, string message, _) = await chain.ErrorAsync(Send, With(next, name, value));
            Assert.Equal(-32602, code);
            Assert.Contains(name, message, StringComparison.Ordinal);
        }

        Assert.Equal(-32601, (await chain.ErrorAsync("eth_cancelBundle", new { replacementUuid = "1" })).Code);

        static Dictionary<string, object?> With(Transaction only, string name, object? value) =>
            new() { ["txs"] = Raw(only), [name] = value };
    }

    [Theory]
    [InlineData(3, 3, false, new[] { 2, 3, 4 })]
    [InlineData(3, 3, true, new[] { 4, 3, 2 })]
    [InlineData(0, 2, false, new[] { 4, 2, 2 })]
    [InlineData(3, 4, true, new[] { 2, 4 })]
    [InlineData(5, 0, false, new[] { 2, 4 })]
    public async Task A_bundle_for_several_blocks_lands_in_the_first_of_them_that_can_have_it(
        byte opensAt, int landsIn, bool restarts, int[] blocks)
    {
        await using TestChain chain = await TestChain.StartAsync();

        // Init code that reverts while the block number is below a bound.
        byte[] gate = Convert.FromHexString($"60{opensAt:x2}4310600857005b5f5ffd");
        Transaction[] sent = [chain.Transfer(0, 0), chain.Transfer(1, 0, gas: 99_000, data: gate, creates: true)];
        JsonElement[] answers = await Task.WhenAll(blocks.Select(block =>
            chain.ResultAsync(Send, new { txs = Raw(sent), blockNumber = block, maxTimestamp = ~(uint)block })));
        Assert.Single(answers.Select(static answer => answer.GetRawText()).Distinct());
        if (restarts)
        {
            await chain.RestartAsync();
        }

        for (int i = 0; i < 4; i++)
        {
            await chain.SealAsync();
        }

        Assert.All(sent, one =>
            Assert.Equal((ulong)landsIn, chain.Node.View.FindTransaction(one.Hash)?.Block.Number ?? 0));
        if (landsIn == 0)
        {
            Assert.Equal(
                $"bundle failed: transaction {sent[1].Hash} reverted",
                Assert.IsType<TransactionStatus.Dropped>(chain.Node.FindReport(sent[0].Hash)!.Status).Reason);
        }
    }

    [Fact]
    public async Task A_copy_that_comes_after_its_bundle_has_landed_gets_the_same_answer()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string[] txs = Raw(chain.Transfer(0, 0), chain.Transfer(1, 0));
        string first = (await chain.ResultAsync(Send, new { txs, blockNumber = 1 })).GetRawText();
        await chain.FlashblockAsync();
        Assert.Equal(first, (await chain.ResultAsync(Send, new { txs, blockNumber = 2 })).GetRawText());
        await chain.SealAsync();
        Assert.Equal(first, (await chain.ResultAsync(Send, new { txs, blockNumber = 3 })).GetRawText());
        Assert.Equal(-32000, (await chain.ErrorAsync(Send, new { txs = txs.Reverse(), blockNumber = 3 })).Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_bundle_can_fund_one_of_its_senders(bool restarts)
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction rescue = chain.Transfer(0, 0).Fields.Sign(Empty);
        Transaction[] sent = [chain.Transfer(0, 0, TestChain.AddressOf(Empty), 1_000_000_000_000_000), rescue];
        Assert.StartsWith(
            "insufficient funds",
            (await chain.ErrorAsync(Send, new { txs = Raw(rescue, sent[0]) })).Message,
            StringComparison.Ordinal);
        await chain.ResultAsync(Send, new { txs = Raw(sent) });
        if (restarts)
        {
            await chain.RestartAsync();
        }

        await chain.SealAsync();
        Assert.Equal(sent.Select(one => one.Hash), chain.Node.View.Latest.Transactions.Select(one => one.Hash));
    }

    [Fact]
    public async Task A_bundle_that_funds_too_little_is_dropped_whole()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction[] sent =
            [chain.Transfer(0, 0, TestChain.AddressOf(Empty)), chain.Transfer(0, 0).Fields.Sign(Empty)];
        await chain.ResultAsync(Send, new { txs = Raw(sent) });
        await chain.SealAsync();
        Assert.Empty(chain.Node.View.Latest.Transactions);
        Assert.Contains(
            $"{sent[1].Hash} is invalid: insufficient funds",
            Assert.IsType<TransactionStatus.Dropped>(chain.Node.FindReport(sent[0].Hash)!.Status).Reason,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_simulation_tells_what_each_transaction_does_and_pays_and_sends_nothing()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        Address coinbase = TestChain.AddressOf(TestChain.KeyOf(7_002));
        Transaction[] sent =
        [
            chain.Transfer(0, 0, TestChain.AddressOf(Empty), 1_000_000_000_000_000),
            chain.Transfer(0, 0, coinbase, 42_000).Fields.Sign(Empty),
        ];
        JsonElement answer = await chain.ResultAsync(
            "eth_callBundle",
            new { txs = Raw(sent), blockNumber = "0x2", stateBlockNumber = "latest", coinbase = $"{coinbase}" });
        using JsonDocument expected = JsonDocument.Parse($$"""
            {"bundleHash": "{{Keccak256.Hash([.. sent[0].Hash.ToArray(), .. sent[1].Hash.ToArray()])}}",
             "bundleGasPrice": "1000001", "coinbaseDiff": "42000042000", "ethSentToCoinbase": "42000",
             "gasFees": "42000000000", "stateBlockNumber": 1, "totalGasUsed": 42000, "results": [
              {"txHash": "{{sent[0].Hash}}", "fromAddress": "{{chain.User(0)}}", "toAddress": "{{sent[0].To}}",
               "gasUsed": 21000, "gasPrice": "1000000", "gasFees": "21000000000", "coinbaseDiff": "21000000000",
               "ethSentToCoinbase": "0", "value": "0x"},
              {"txHash": "{{sent[1].Hash}}", "fromAddress": "{{sent[0].To}}", "toAddress": "{{coinbase}}",
               "gasUsed": 21000, "gasPrice": "1000000", "gasFees": "21000000000", "coinbaseDiff": "21000042000",
               "ethSentToCoinbase": "42000", "value": "0x"}]}
            """);
        Assert.True(JsonElement.DeepEquals(expected.RootElement, answer), answer.GetRawText());
        Assert.Equal(0, chain.Node.Pool.Counts.Pending);
    }

    [Fact]
    public async Task A_simulation_runs_in_the_block_after_its_state_unless_it_names_another()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        await chain.SealAsync();

        // Init code that reverts with the lowest byte of the block's number, and with that of its timestamp.
        byte[] tells = Convert.FromHexString("435f534260015360025ffd");
        string[] txs = Raw(chain.Transfer(0, 0, gas: 99_000, data: tells, creates: true));
        Assert.StartsWith("0x03", await RevertAsync(new { txs }), StringComparison.Ordinal);
        Assert.StartsWith("0x03", await RevertAsync(new { txs, stateBlockNumber = "0x2" }), StringComparison.Ordinal);
        Assert.Equal(
            $"0x02{(byte)chain.Node.View.Latest.Header.Timestamp:x2}",
            await RevertAsync(new { txs, stateBlockNumber = 1, timestamp = 0 }));
        Assert.Equal("0x09ff", await RevertAsync(new { txs, blockNumber = "0x9", timestamp = uint.MaxValue }));

        async Task<string?> RevertAsync(object bundle)
        {
            JsonElement result = (await chain.ResultAsync("eth_callBundle", bundle)).GetProperty("results")[0];
            Assert.Equal("execution reverted", result.GetProperty("error").GetString());
            Assert.False(result.TryGetProperty("value", out _));
            return result.GetProperty("revert").GetString();
        }
    }

    [Fact]
    public async Task A_simulation_that_is_invalid_or_above_a_limit_is_refused_by_name()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string[] many = Raw([.. Enumerable.Range(0, 17).Select(nonce => chain.Transfer(0, (ulong)nonce))]);
        string[] heavy = Raw([.. Enumerable.Range(0, 4).Select(user => chain.Transfer(user, 0, gas: 15_000_000))]);
        (int Code, string Words, object Bundle)[] cases =
        [
            (-32005, "16 transactions", new { txs = many }),
            (-32005, "60000000 together", new { txs = heavy, gasLimit = ulong.MaxValue }),
            (-32602, "at least one", new { txs = Raw() }),
            (-32602, "transactionIndex", new { txs = many[..1], transactionIndex = 0 }),
            (-32602, "coinbase", new { txs = many[..1], coinbase = "0x1" }),
            (-32000, "header not found", new { txs = many[..1], stateBlockNumber = "0x9" }),
            (-32000, "nonce too high", new { txs = many[1..2] }),
            (-32000, "base fee", new { txs = many[..1], baseFee = ulong.MaxValue }),
        ];
        foreach ((int code, string words, object bundle) in cases)
        {
            (int given, string message, _) = await chain.ErrorAsync("eth_callBundle", bundle);
            Assert.Contains(words, message, StringComparison.Ordinal);
            Assert.Equal(code, given);
        }
    }

    private static string[] Raw(params Transaction[] transactions) =>
        [.. transactions.Select(static one => $"{one.Raw}")];
}
