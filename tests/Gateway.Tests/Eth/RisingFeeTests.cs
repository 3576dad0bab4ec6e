using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.Tests.Status;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>What the gateway says about fees on a new rollup.</summary>
public sealed class RisingFeeTests
{
    private static readonly string Vault = $"{FeeRules.VaultAddress}";

    [Fact]
    public async Task The_next_base_fee_is_announced_exactly_and_the_gas_price_holds_for_two_more_blocks()
    {
        await using RisingFeeChain chain = await RisingFeeChain.StartAsync();
        JsonElement history = await chain.ResultAsync("eth_feeHistory", "0x1", "latest");
        UInt256 price = Wei(await chain.ResultAsync("eth_gasPrice"));
        await chain.FlashblockAsync();
        JsonElement pending = await chain.ResultAsync("eth_getBlockByNumber", "pending", false);
        for (int i = 0; i < 4; i++)
        {
            await chain.SealAsync();
        }

        Assert.Equal((1_000_000_000UL, 1_062_500_000UL), ((ulong)chain.BaseFeeOf(1), (ulong)chain.BaseFeeOf(2)));
        Assert.Equal(
            [chain.BaseFeeOf(1), chain.BaseFeeOf(2)],
            history.GetProperty("baseFeePerGas").EnumerateArray().Select(Wei));
        Assert.Equal(chain.BaseFeeOf(2), Wei(pending.GetProperty("baseFeePerGas")));
        Assert.Equal("0x01ffffffffffffffff", pending.GetProperty("extraData").GetString());
        Assert.InRange((ulong)price, (ulong)chain.BaseFeeOf(4), (ulong)chain.BaseFeeOf(5));
    }

    [Theory]
    [InlineData(29, 1_000_000)]
    [InlineData(30, 7_000_000)]
    public async Task The_suggested_tip_follows_the_paid_ones_from_the_target_of_slow_gas_on(int calls, ulong suggested)
    {
        await using RisingFeeChain chain = await RisingFeeChain.StartAsync();
        byte[] evaluations = Convert.FromHexString(string.Concat(Enumerable.Repeat("5f5f5f5f600a61c350fa", calls)));
        TransactionFields slow = chain.Transfer(0, 0, gas: 4_000_000, data: evaluations, creates: true).Fields;
        await chain.SendAsync((slow with { MaxPriorityFeePerGas = 7_000_000 }).Sign(chain.Users[0]));
        await chain.SealAsync();

        Assert.Equal((UInt256)suggested, Wei(await chain.ResultAsync("eth_maxPriorityFeePerGas")));
    }

    [Fact]
    public async Task Where_the_vault_gets_the_tips_the_base_fee_is_no_payment_to_the_fee_recipient()
    {
        await using RisingFeeChain chain = await RisingFeeChain.StartAsync(feeRecipient: FeeRules.VaultAddress);
        Transaction[] sent = [Tipping(0), Tipping(1)];
        JsonElement simulated = await chain.ResultAsync("eth_callBundle", new { txs = (string[])[$"{sent[0].Raw}"] });
        Assert.Equal(
            ("21000", "0"),
            ($"{simulated.GetProperty("coinbaseDiff")}", $"{simulated.GetProperty("ethSentToCoinbase")}"));

        await chain.ResultAsync("eth_sendRawTransactionConditional", $"{sent[0].Raw}", new { paysCoinbase = 21_000 });
        await chain.ResultAsync("eth_sendRawTransactionConditional", $"{sent[1].Raw}", new { paysCoinbase = 21_001 });
        await chain.SealAsync();
        Assert.Equal(sent[0].Hash, Assert.Single(chain.Node.View.Latest.Transactions).Hash);

        Transaction Tipping(int user) =>
            (chain.Transfer(user, 0).Fields with { MaxPriorityFeePerGas = 1 }).Sign(chain.Users[user]);
    }

    [Fact]
    public async Task Traces_and_simulations_show_the_vaults_income_and_a_free_call_pays_none()
    {
        await using RisingFeeChain chain = await RisingFeeChain.StartAsync();
        await chain.SendAsync(chain.Transfer(0, 0));
        Hash256 second = await chain.SendAsync(chain.Transfer(0, 1));
        await chain.SealAsync();
        UInt256 fee = chain.BaseFeeOf(2) * 21_000UL;

        var options = new { tracer = "prestateTracer", tracerConfig = new { diffMode = true } };
        JsonElement diff = await chain.ResultAsync("debug_traceTransaction", $"{second}", options);
        Assert.Equal(fee, Wei(diff.GetProperty("pre").GetProperty(Vault).GetProperty("balance")));
        Assert.Equal(fee * 2UL, Wei(diff.GetProperty("post").GetProperty(Vault).GetProperty("balance")));

        UInt256 next = Wei(await chain.ResultAsync("eth_baseFee"));
        Assert.Equal((fee * 2UL) + (next * 21_000UL), await VaultAfterTransferAsync(true, "0x2540be400"));
        Assert.Equal(fee * 2UL, await VaultAfterTransferAsync(false, "0x0"));

        async Task<UInt256> VaultAfterTransferAsync(bool validation, string maxFeePerGas)
        {
            // Multicall3's getEthBalance.
            string from = $"{chain.User(1)}";
            string data = $"0x4d2301cc{Vault[2..].PadLeft(64, '0')}";
            object[] calls =
            [
                new { from, to = from, maxFeePerGas },
                new { from, to = "0xcA11bde05977b3631167028862bE2a173976CA11", data, maxFeePerGas },
            ];
            JsonElement blocks = await chain.ResultAsync(
                "eth_simulateV1", new { validation, blockStateCalls = new[] { new { calls } } }, "latest");
            return Wei(blocks[0].GetProperty("calls")[1].GetProperty("returnData"));
        }
    }

    [Fact]
    public async Task The_status_of_a_transaction_says_that_it_waits_for_the_base_fee()
    {
        await using RisingFeeChain chain = await RisingFeeChain.StartAsync();
        Transaction cheap = (chain.Transfer(0, 0).Fields with { MaxFeePerGas = 1_000_000_000 }).Sign(chain.Users[0]);
        await chain.SendAsync(cheap);
        Hash256 other = await chain.SendAsync(chain.Transfer(1, 0));
        await chain.SealAsync();

        JsonElement waits = await StatusAsync(cheap.Hash);
        new SchemaCheck().Matches("Transaction", waits);
        Assert.Equal("pending", waits.GetProperty("state").GetString());
        Assert.Equal("below-base-fee", waits.GetProperty("waiting").GetProperty("reason").GetString());
        Assert.StartsWith(
            "The fee cap of nonce 0 is 1 gwei, and the base fee is 1.12890625 gwei.",
            waits.GetProperty("waiting").GetProperty("message").GetString(),
            StringComparison.Ordinal);
        Assert.Equal(JsonValueKind.Null, (await StatusAsync(other)).GetProperty("waiting").ValueKind);

        async Task<JsonElement> StatusAsync(Hash256 hash) => JsonSerializer.Deserialize<JsonElement>(
            await chain.Http.GetStringAsync($"/api/v1/transactions/{hash}", TestContext.Current.CancellationToken));
    }

    private static UInt256 Wei(JsonElement quantity) => UInt256.Parse(quantity.GetString());
}
