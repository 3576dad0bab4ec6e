using Cloud.Duties.Memory;
using Cloud.Gateway.Status;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Gateway.Tests.Status;

public sealed class TransactionStoreTests
{
    [Fact]
    public void Large_transactions_are_forgotten_by_their_size_long_before_their_number_is_reached()
    {
        TransactionStore store = new(new StatusOptions(), new MemoryShare(128 << 20));
        TransactionFields large = new() { ChainId = 901, Data = new byte[1 << 20] };
        byte[] key = [.. new byte[31], 1];
        List<Hash256> sent = [];
        for (ulong nonce = 0; nonce < 140; nonce++)
        {
            Transaction transaction = (large with { Nonce = nonce }).Sign(key);
            store.Accept(transaction, default);
            sent.Add(transaction.Hash);
        }

        Assert.Equal(sent[^127..], sent.Where(hash => store.Find(in hash) is not null));
        Assert.Equal(sent[^127..], store.SentBy(default).Reverse());
    }
}
