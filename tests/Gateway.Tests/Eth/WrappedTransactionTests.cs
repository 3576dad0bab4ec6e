using System.Text.Json;
using Cloud.Gateway.Tests.Support;
using Cloud.Replica.Statuses;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>A transaction reaches a node in somebody's bundle first, and then plainly from its sender.</summary>
public sealed class WrappedTransactionTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task It_is_included_when_the_bundle_fails_only_if_it_was_sent_plainly(bool isSentPlainly)
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction plain = chain.Transfer(0, 0);
        Transaction reverts = chain.Transfer(1, 0, null, 0, 100_000, [0xfe], creates: true);
        await chain.ResultAsync("eth_sendBundle", new { txs = (string[])[$"{plain.Raw}", $"{reverts.Raw}"] });
        if (isSentPlainly)
        {
            Assert.Equal("already known", (await chain.ErrorAsync("eth_sendRawTransaction", $"{plain.Raw}")).Message);
        }

        await chain.SealAsync();
        await chain.SealAsync();
        Assert.IsType<TransactionStatus.Dropped>(chain.Node.FindReport(reverts.Hash)!.Status);
        JsonElement receipt = await chain.ResultAsync("eth_getTransactionReceipt", $"{plain.Hash}");
        Assert.Equal(isSentPlainly, receipt.ValueKind == JsonValueKind.Object);
    }

    [Fact]
    public async Task The_bundle_holds_until_it_is_broken_and_then_the_transaction_is_plain_also_after_a_restart()
    {
        await using TestChain chain = await TestChain.StartAsync();
        (Transaction plain, Transaction other) = (chain.Transfer(0, 0), chain.Transfer(1, 0));
        string[] txs = [$"{other.Raw}", $"{plain.Raw}"];
        await chain.ResultAsync("eth_sendBundle", new { txs, blockNumber = "0x20" });
        await chain.ErrorAsync("eth_sendRawTransaction", $"{plain.Raw}");
        await chain.SealAsync();
        Assert.Empty(chain.Node.View.Latest.Transactions);

        await chain.SendAsync(
            (other.Fields with { MaxFeePerGas = 20_000_000_000, MaxPriorityFeePerGas = 2_000_000 })
                .Sign(chain.Users[1]));
        await TestChain.UntilAsync(() => chain.Node.FindReport(other.Hash)!.Status is TransactionStatus.Dropped);

        // Its turn comes after that of the drops.
        await chain.SendAsync(chain.Transfer(2, 0));
        await chain.RestartAsync();
        await chain.SealAsync();
        Assert.Contains(chain.Node.View.Latest.Transactions, one => one.Hash == plain.Hash);
    }
}
