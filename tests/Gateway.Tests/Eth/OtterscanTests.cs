using System.Text.Json;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>The values that Otterscan shows on the pages of a block and of a transaction.</summary>
public sealed class OtterscanTests
{
    [Fact]
    public async Task A_block_has_the_fees_of_its_receipts_and_pages_from_its_end()
    {
        await using TestChain chain = await TestChain.StartAsync();
        List<string> hashes = [];
        for (ulong nonce = 0; nonce < 3; nonce++)
        {
            hashes.Add($"{await chain.SendAsync(chain.Transfer(0, nonce, gas: 30_000, data: [1, 2, 3, 4, 5]))}");
        }

        await chain.SealAsync();
        long fees = (await chain.ResultAsync("eth_getBlockReceipts", "0x1")).EnumerateArray()
            .Sum(static receipt => Quantity(receipt, "gasUsed") * Quantity(receipt, "effectiveGasPrice"));
        Assert.Equal(fees, Quantity(await chain.ResultAsync("ots_getBlockDetails", 1), "totalFees"));
        Assert.Equal([(hashes[1], "0x01020304"), (hashes[2], "0x01020304")], await PageAsync(0));
        Assert.Equal([(hashes[0], "0x01020304")], await PageAsync(1));
        Assert.False((await chain.ResultAsync("ots_hasCode", $"{chain.User(0)}", "latest")).GetBoolean());

        async Task<IEnumerable<(string?, string?)>> PageAsync(int page) =>
            (await chain.ResultAsync("ots_getBlockTransactions", 1, page, 2))
                .GetProperty("fullblock").GetProperty("transactions").EnumerateArray()
                .Select(static one => (one.GetProperty("hash").GetString(), one.GetProperty("input").GetString()));

        static long Quantity(JsonElement element, string name) =>
            Convert.ToInt64(element.GetProperty(name).GetString(), 16);
    }

    [Fact]
    public async Task A_transaction_has_its_reason_to_revert_and_the_operations_that_took_effect()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address reverter = await chain.DeployAsync(Contracts.Reverter, 0, 0);

        // One wei to 0xab and to the reverter, a CREATE, a CREATE2, and a self-destruction.
        Address busy = await chain.DeployAsync(
            $"5f5f5f5f600160ab5af15f5f5f5f600173{reverter.ToString()[2..]}5af15f5f5ff05f5f5f5ff533ff", 0, 1);
        string failed = $"{await chain.SendAsync(chain.Transfer(0, 2, reverter, 0, 100_000))}";
        string hash = $"{await chain.SendAsync(chain.Transfer(0, 3, busy, 5, 300_000))}";
        await chain.SealAsync();
        Assert.Equal("0xc0ffee00", (await chain.ResultAsync("ots_getTransactionError", failed)).GetString());
        Assert.Equal(
            [(0, "0x1"), (2, "0x0"), (3, "0x0"), (1, "0x4")],
            (await chain.ResultAsync("ots_getInternalOperations", hash)).EnumerateArray()
                .Select(static one => (one.GetProperty("type").GetInt32(), one.GetProperty("value").GetString())));
    }
}
