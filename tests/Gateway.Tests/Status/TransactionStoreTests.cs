using Cloud.Duties.Memory;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.Status;

namespace Cloud.Gateway.Tests.Status;

public sealed class TransactionStoreTests
{
    [Fact]
    public void The_newest_transactions_that_fit_the_budget_are_listed_by_sender_also_after_a_restart()
    {
        using StatusArchive archive = new(null);
        MemoryShare memory = new(40_000);
        TransactionStore store = new(new StatusOptions(), archive, memory);
        List<Hash256> sent = [];
        for (ulong nonce = 0; nonce < 300; nonce++)
        {
            Transaction transaction = new TransactionFields { ChainId = 901, Nonce = nonce }.Sign([.. new byte[31], 1]);
            store.Accept(transaction, default, isPrivate: false);
            sent.Add(transaction.Hash);
            List<(byte[] Key, byte[]? Value)> changes = [];
            store.Save(changes);
            archive.Put([.. changes]);
        }

        archive.Flush();
        Assert.InRange(memory.Used, 30_000, 40_000);
        TransactionStore again = new(new StatusOptions(), archive, new MemoryShare(1 << 20));
        Assert.Equal(sent[^104..], again.SentBy(default).Reverse().Select(static one => one.Hash));
        Assert.Equal(store.SentBy(default), again.SentBy(default));
    }
}
