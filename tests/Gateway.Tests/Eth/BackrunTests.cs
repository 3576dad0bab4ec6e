using Cloud.Gateway.Tests.Support;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Statuses;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Bundles that begin with somebody's plain transaction.</summary>
public sealed class BackrunTests
{
    private const string Send = "eth_sendBundle";

    // Init code that reverts.
    private static readonly byte[] Reverts = Convert.FromHexString("5f5ffd");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_best_backrun_that_passes_runs_right_after_the_pooled_transaction(bool restarts)
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction pooled = chain.Transfer(0, 0);
        Transaction other = chain.Transfer(1, 0);
        Transaction failing = WithTip(chain, 2, chain.Transfer(2, 0, gas: 99_000, data: Reverts, creates: true), 9);
        Transaction best = WithTip(chain, 3, chain.Transfer(3, 0), 5);
        Transaction worst = WithTip(chain, 4, chain.Transfer(4, 0), 2);
        await chain.SendAsync(pooled);
        await chain.SendAsync(other);
        foreach (Transaction backrun in (Transaction[])[worst, failing, best])
        {
            await chain.ResultAsync(Send, new { txs = Raw(pooled, backrun), blockNumber = 1 });
        }

        if (restarts)
        {
            await chain.RestartAsync();
        }

        await chain.SealAsync();
        Assert.Equal([pooled.Hash, best.Hash, other.Hash], Sealed(chain));
        Assert.Equal($"bundle failed: transaction {failing.Hash} reverted", ReasonOf(chain, failing));
    }

    [Fact]
    public async Task A_backrun_can_follow_the_last_transaction_of_the_open_block()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction[] sent = [chain.Transfer(0, 0), chain.Transfer(0, 1), chain.Transfer(1, 0)];
        await chain.SendAsync(sent[0]);
        await chain.FlashblockAsync();
        await chain.ResultAsync(Send, new { txs = Raw(sent) });
        await chain.SealAsync();
        Assert.Equal(sent.Select(static one => one.Hash), Sealed(chain));
    }

    [Fact]
    public async Task A_backrun_that_fails_or_asks_for_a_later_block_does_nothing_to_the_pooled_transaction()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction pooled = chain.Transfer(0, 0, gas: 99_000, data: Reverts, creates: true);
        (Transaction strict, Transaction late) = (chain.Transfer(1, 0), chain.Transfer(2, 0));
        await chain.SendAsync(pooled);
        await chain.ResultAsync(Send, new { txs = Raw(pooled, strict) });
        await chain.ResultAsync(
            Send, new { txs = Raw(pooled, late), revertingTxHashes = new[] { $"{pooled.Hash}" }, minBlockNumber = 2 });
        await chain.SealAsync();
        Assert.Equal([pooled.Hash], Sealed(chain));
        Assert.Equal($"bundle failed: transaction {pooled.Hash} reverted", ReasonOf(chain, strict));
        for (int i = 0; i < 4; i++)
        {
            await chain.SealAsync();
            Assert.Empty(Sealed(chain));
        }

        await TestChain.UntilAsync(() => chain.Node.FindReport(late.Hash)!.Status is TransactionStatus.Dropped);
        Assert.Equal($"bundle failed: transaction {pooled.Hash} is in block 1 without it", ReasonOf(chain, late));
    }

    private static Transaction WithTip(TestChain chain, int user, Transaction transaction, ulong times) =>
        (transaction.Fields with { MaxPriorityFeePerGas = transaction.MaxPriorityFeePerGas * (UInt256)times })
            .Sign(chain.Users[user]);

    private static IEnumerable<Hash256> Sealed(TestChain chain) =>
        chain.Node.View.Latest.Transactions.Select(static one => one.Hash);

    private static string ReasonOf(TestChain chain, Transaction transaction) =>
        Assert.IsType<TransactionStatus.Dropped>(chain.Node.FindReport(transaction.Hash)!.Status).Reason;

    private static string[] Raw(params Transaction[] transactions) =>
        [.. transactions.Select(static one => $"{one.Raw}")];
}
