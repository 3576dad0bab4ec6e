using Cloud.Tenants;

namespace Cloud.Gateway.Status;

/// <summary>Answers from the books. The store sends them only when they have changed. Thread-safe.</summary>
internal sealed class BooksCache(ITenantStore store)
{
    private volatile TenantRecord _known = TenantRecord.None;

    /// <summary>Makes a document of the newest books, or a problem if the store does not answer.</summary>
    public async Task<object> AnswerAsync(Func<RollupBooks, object> answer, CancellationToken token)
    {
        try
        {
            TenantRecord known = _known;
            _known = known = await store.WatchAsync(RollupBooks.Part, known.Version, TimeSpan.Zero, token) ?? known;
            return answer(known.As<RollupBooks>());
        }
        catch (TenantStoreException exception)
        {
            return Problems.NotReady($"{exception.Message} Try again later.");
        }
    }
}
