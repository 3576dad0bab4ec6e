using System.Collections.Concurrent;
using Cloud.L1.Sending;
using Cloud.Tenants;

namespace Cloud.Silo.Books;

/// <summary>What this process's keys have sent, until the books have it. Senders never wait for the store.</summary>
internal sealed class SentTransactions
{
    // A set, since a waiting transaction is sent again in each L1 block.
    private readonly ConcurrentDictionary<UnbookedTransaction, bool> _unstored = [];
    private readonly Pulse _added = new();

    /// <summary>Completes when the next one is added.</summary>
    public Task Added => _added.Next;

    public void Add(PayerRole role, SentTransaction sent)
    {
        if (_unstored.TryAdd(new(role, sent.From.ToString(), sent.Nonce, sent.Hash.ToString()), true))
        {
            _added.Fire();
        }
    }

    /// <exception cref="TenantStoreException">They are kept for the next call.</exception>
    public async Task StoreAsync(ITenantStore store, CancellationToken token)
    {
        if (_unstored.Keys.ToArray() is [_, ..] sent)
        {
            await store.ExecuteAsync(new RecordSent([.. sent]), token);
            Array.ForEach(sent, one => _unstored.TryRemove(one, out _));
        }
    }
}
