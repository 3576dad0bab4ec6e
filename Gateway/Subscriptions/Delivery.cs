using System.Collections.Concurrent;
using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Blocks;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Subscriptions;

/// <summary>The logs, receipts or transactions that one event has for one kind of subscription. Thread-safe.</summary>
/// <param name="kind">Which subscriptions.</param>
/// <param name="block">The block, as far as it is built.</param>
/// <param name="first">The index of its first transaction that is new.</param>
/// <param name="writer">Writes the pushes.</param>
internal sealed class Delivery(SubscriptionKind kind, BlockView block, int first, PushWriter writer)
{
    // Beyond this many bytes each subscriber's pushes are written anew, since a block can have a million logs.
    private const int MaxShared = 4 << 20;

    // Keys of the pushes that are not numbered by a log or by a transaction.
    private const int AllReceipts = -1;
    private const int FirstHash = -2;

    private readonly ConcurrentDictionary<int, byte[]?> _shared = new(concurrencyLevel: 1, capacity: 4);
    private readonly Lazy<Dictionary<Hash256, Place>> _places =
        new(() => PlacesOf(block, 0).ToDictionary(place => block.Transactions[place.Index].Hash));

    private long _sharedBytes;

    public SubscriptionKind Kind => kind;

    /// <summary>The memory of the transactions and receipts that are new in it.</summary>
    public required long Bytes { get; init; }

    /// <summary>The event's sequence number.</summary>
    public required long Sequence { get; init; }

    /// <summary>The clock's timestamp when the event was handled.</summary>
    public required long Timestamp { get; init; }

    /// <summary>Whether the block has left the chain.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>The pushes that a subscriber gets, each written when it is asked for.</summary>
    public IEnumerable<byte[]?> For(Subscriber subscriber) =>
        subscriber.Since >= Sequence || subscriber.Query?.Covers(block.Number) == false ? []
        : kind switch
        {
            SubscriptionKind.Receipts => Receipts(subscriber.Transactions),
            SubscriptionKind.FlashblockTransactions => Transactions(subscriber),
            _ => Logs(subscriber.Query?.Filter ?? LogFilter.All),
        };

    private static IEnumerable<Place> PlacesOf(BlockView block, int first)
    {
        for (int i = first, logs = BlockJson.FirstLogOf(block, first); i < block.Receipts.Length; i++)
        {
            yield return new Place(i, logs);
            logs += block.Receipts[i].LogCount;
        }
    }

    private IEnumerable<byte[]?> Logs(LogFilter filter) => filter.Search(block.Receipts, first).Select(
        found => Shared(found.Index, json => WriteLog(json, found.Log, found.Transaction, found.Index)));

    private IEnumerable<byte[]?> Transactions(Subscriber subscriber) =>
        from place in PlacesOf(block, first)
        where subscriber.Query?.Filter.Matches(block.Receipts[place.Index]) != false
        select subscriber.IsFull
            ? Shared(place.Index, json => WriteTransaction(json, place))
            : Shared(FirstHash - place.Index, json => json.WriteHash(block.Transactions[place.Index].Hash));

    private IEnumerable<byte[]?> Receipts(IReadOnlySet<Hash256>? wanted)
    {
        if (wanted is null)
        {
            return [Shared(AllReceipts, json => WriteReceipts(json, PlacesOf(block, 0)))];
        }

        // By the block's index, so that a subscriber costs its few hashes and not the block's size.
        Dictionary<Hash256, Place> places = _places.Value;
        List<Place> found =
            [.. wanted.Where(places.ContainsKey).Select(hash => places[hash]).OrderBy(one => one.Index)];
        return found.Count == 0 ? [] : [writer.TryWrite(json => WriteReceipts(json, found))];
    }

    private byte[]? Shared(int key, Action<Utf8JsonWriter> write)
    {
        if (!_shared.TryGetValue(key, out byte[]? body))
        {
            body = writer.TryWrite(write);
            if (Volatile.Read(ref _sharedBytes) < MaxShared && _shared.TryAdd(key, body))
            {
                Interlocked.Add(ref _sharedBytes, body?.Length ?? 0);
            }
        }

        return body;
    }

    private void WriteLog(Utf8JsonWriter json, Log log, int transaction, int index) => BlockJson.WriteLog(
        json, log, block.Number, block.IsPending ? default : block.Hash, block.Header.Timestamp,
        block.Transactions[transaction].Hash, transaction, index, IsRemoved);

    private void WriteReceipts(Utf8JsonWriter json, IEnumerable<Place> places)
    {
        json.WriteStartArray();
        foreach (Place place in places)
        {
            BlockJson.WriteReceipt(json, block, place.Index, place.FirstLog);
        }

        json.WriteEndArray();
    }

    private void WriteTransaction(Utf8JsonWriter json, Place place) =>
        BlockJson.WriteTransactionWithReceipt(json, block, place.Index, place.FirstLog);

    /// <summary>A transaction's index in the block, and that of its first log.</summary>
    private readonly record struct Place(int Index, int FirstLog);
}
