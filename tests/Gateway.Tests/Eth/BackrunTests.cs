using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Bundles that begin with somebody's plain transaction.</summary>
public sealed class BackrunTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backrun_is_refused_by_name_and_does_nothing_to_the_pooled_transaction(bool isInOpenBlock)
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction pooled = chain.Transfer(0, 0);
        await chain.SendAsync(pooled);
        if (isInOpenBlock)
        {
            await chain.FlashblockAsync();
        }

        string[] txs = [$"{pooled.Raw}", $"{chain.Transfer(1, 0).Raw}"];
        (int code, string message, _) = await chain.ErrorAsync("eth_sendBundle", new { txs });
        Assert.Equal(-32003, code);
        Assert.Contains($"{pooled.Hash} is in the mempool already", message, StringComparison.Ordinal);
        Assert.EndsWith("backruns are not served", message, StringComparison.Ordinal);
        await chain.SealAsync();
        Assert.Equal(pooled.Hash, Assert.Single(chain.Node.View.Latest.Transactions).Hash);
    }
}
