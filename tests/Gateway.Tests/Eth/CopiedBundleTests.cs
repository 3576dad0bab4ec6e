using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Signed transactions are public. Whoever sends them again must not use up their sender's budget.</summary>
public sealed class CopiedBundleTests
{
    private const string Send = "eth_sendBundle";

    // A copy of this many bytes costs about 1.6 million gas.
    private static readonly byte[] Large = new byte[100_000];

    [Fact]
    public async Task Copies_of_a_waiting_bundle_leave_its_sender_further_blocks_and_new_bundles()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string[] txs = Raw(chain.Transfer(0, 0, gas: 1_100_000, data: Large));
        for (int i = 0; i < 45; i++)
        {
            await chain.ResultAsync(Send, new { txs, blockNumber = 9 });
        }

        await chain.ResultAsync(Send, new { txs, blockNumber = 10 });
        for (int block = 11; block < 56; block++)
        {
            (await chain.CallAsync(Send, new { txs, blockNumber = block })).Dispose();
        }

        Assert.Equal(-32005, (await chain.ErrorAsync(Send, new { txs, blockNumber = 56 })).Code);
        await AssertHasBudgetAsync(chain, nonce: 1);
    }

    [Fact]
    public async Task A_dropped_transaction_that_is_sent_again_and_again_leaves_its_sender_new_bundles()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction dropped = chain.Transfer(0, 0, gas: 15_000_000);
        for (int i = 0; i < 8; i++)
        {
            (await chain.CallAsync(Send, new { txs = Raw(dropped) })).Dispose();
            chain.Node.Pool.Remove(dropped.Hash);
        }

        await AssertHasBudgetAsync(chain, nonce: 0);
    }

    [Theory]
    [InlineData(false, "already known")]
    [InlineData(true, "nonce too low")]
    public async Task Conditions_on_a_waiting_or_included_transaction_are_not_read(bool isIncluded, string refusal)
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction known = chain.Transfer(0, 0);
        await chain.SendAsync(known);
        if (isIncluded)
        {
            await chain.SealAsync();
        }

        Dictionary<string, object> knownAccounts = new()
        {
            [$"{chain.User(1)}"] = Enumerable.Range(0, 1000).ToDictionary(slot => $"0x{slot:x}", _ => "0x0"),
        };
        for (int i = 0; i < 30; i++)
        {
            (_, string message, _) =
                await chain.ErrorAsync("eth_sendRawTransactionConditional", $"{known.Raw}", new { knownAccounts });
            Assert.StartsWith(refusal, message, StringComparison.Ordinal);
        }

        await AssertHasBudgetAsync(chain, nonce: 1);
    }

    private static async Task AssertHasBudgetAsync(TestChain chain, ulong nonce)
    {
        string[] txs = Raw(chain.Transfer(0, nonce, value: 7, gas: 15_000_000));
        for (int block = 2; block < 12; block++)
        {
            await chain.ResultAsync(Send, new { txs, blockNumber = block });
        }
    }

    private static string[] Raw(Transaction transaction) => [$"{transaction.Raw}"];
}
