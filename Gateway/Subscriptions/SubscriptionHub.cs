using System.Buffers;
using System.Text.Json;
using Cloud.Gateway.Events;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Metrics;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Subscriptions;

/// <summary>All subscriptions of eth_subscribe. Each message is written once, however many get it.</summary>
/// <param name="node">The node that is followed.</param>
/// <param name="metrics">Counts.</param>
internal sealed class SubscriptionHub(ReplicaNode node, GatewayMetrics metrics) : INodeEventSink
{
    private const string Metric = "subscription";
    private static readonly SubscriptionKind[] Kinds = Enum.GetValues<SubscriptionKind>();

    private readonly Lock _gate = new();
    private readonly Subscriber[][] _byKind = [.. Kinds.Select(_ => Array.Empty<Subscriber>())];
    private readonly FlashblockCadence _cadence = new(node.Options.Budgets.StreamInterval);

    // The sequence number of the event that is being pushed. The pump sets it, and waits for each push.
    private long _sequence;

    /// <summary>Begins a subscription.</summary>
    /// <param name="subscriber">Who.</param>
    /// <returns>Ends it when disposed.</returns>
    public IDisposable Add(Subscriber subscriber)
    {
        // The pump may still have older events to push. The node shows a turn's view before it publishes its events.
        subscriber.Since = Math.Max(node.View.Sequence, node.Events.Newest);
        lock (_gate)
        {
            ref Subscriber[] list = ref _byKind[(int)subscriber.Kind];
            list = [.. list, subscriber];
        }

        return new Entry(this, subscriber);
    }

    /// <summary>How many subscriptions there are of a kind.</summary>
    /// <param name="kind">The kind.</param>
    /// <returns>The number.</returns>
    public int Count(SubscriptionKind kind) => Of(kind).Length;

    /// <inheritdoc/>
    public void Handle(ReplicaEvent nodeEvent)
    {
        _sequence = nodeEvent.Sequence;
        switch (nodeEvent)
        {
            case ReplicaEvent.TransactionAccepted accepted when Count(SubscriptionKind.PendingTransactions) > 0:
                PushTransaction(accepted);
                break;
            case ReplicaEvent.FlashblockShown shown:
                PushFlashblock(shown.Pending, _cadence.EndsFrame(shown.Flashblock.Payload));
                break;
            case ReplicaEvent.TipMoved moved:
                foreach (ExecutedBlock removed in moved.Removed)
                {
                    PushLogs(BlockJson.ViewOf(removed), SubscriptionKind.Logs, 0, isRemoved: true);
                }

                foreach (ExecutedBlock added in moved.Added)
                {
                    PushHead(added);
                }

                break;
            default:
                break;
        }
    }

    /// <inheritdoc/>
    public void HandleGap()
    {
        foreach (SubscriptionKind kind in Kinds)
        {
            foreach (Subscriber subscriber in Of(kind))
            {
                subscriber.Close("events were missed: connect again and read the present state");
            }
        }
    }

    private Subscriber[] Of(SubscriptionKind kind) => Volatile.Read(ref _byKind[(int)kind]);

    private void Push(Subscriber[] subscribers, Action<Utf8JsonWriter> write, Func<Subscriber, bool> wants)
    {
        if (Array.Exists(subscribers, Gets))
        {
            byte[] body = ToJson(write, Subscriber.Tail);
            metrics.Pushed(Metric, FanOut.Give<Subscriber, byte[]>(subscribers, body, Give, static one => one.Touch()));
        }

        bool Gets(Subscriber subscriber) => subscriber.Since < _sequence && wants(subscriber);

        bool Give(Subscriber subscriber, byte[] body)
        {
            bool gets = Gets(subscriber);
            if (gets)
            {
                subscriber.Push(body);
            }

            return gets;
        }
    }

    private void PushTransaction(ReplicaEvent.TransactionAccepted accepted)
    {
        Subscriber[] subscribers = Of(SubscriptionKind.PendingTransactions);
        Push(subscribers, writer => writer.WriteHash(accepted.Transaction.Hash), subscriber => !subscriber.IsFull);
        Push(subscribers, writer => BlockJson.WriteTransaction(writer, accepted.Transaction), subscriber => subscriber.IsFull);
    }

    private void PushHead(ExecutedBlock executed)
    {
        BlockView block = BlockJson.ViewOf(executed);
        if (Count(SubscriptionKind.NewHeads) > 0)
        {
            node.NoteAwaited();
        }

        Push(Of(SubscriptionKind.NewHeads), writer => BlockJson.WriteHeader(writer, block), _ => true);
        PushLogs(block, SubscriptionKind.Logs, 0, isRemoved: false);
        PushReceipts(block);
    }

    private void PushReceipts(BlockView block)
    {
        Subscriber[] subscribers = Of(SubscriptionKind.Receipts);
        if (subscribers.Length == 0 || block.Transactions.IsEmpty)
        {
            return;
        }

        // Indexed once for the block, so that a subscriber costs its few hashes and not the block's size.
        Dictionary<Hash256, (int Index, int FirstLog)> places = [];
        for (int i = 0, logs = 0; i < block.Transactions.Length; logs += block.Receipts[i++].Logs.Length)
        {
            places[block.Transactions[i].Hash] = (i, logs);
        }

        Push(subscribers, writer => Write(writer, places.Keys), subscriber => subscriber.Transactions is null);
        foreach (Subscriber subscriber in subscribers)
        {
            if (subscriber.Transactions?.Where(places.ContainsKey).ToList() is { Count: > 0 } found)
            {
                Push([subscriber], writer => Write(writer, found), _ => true);
            }
        }

        void Write(Utf8JsonWriter writer, IEnumerable<Hash256> hashes)
        {
            writer.WriteStartArray();
            foreach ((int index, int firstLog) in hashes.Select(hash => places[hash]).Order())
            {
                BlockJson.WriteReceipt(writer, block, index, firstLog);
            }

            writer.WriteEndArray();
        }
    }

    private void PushFlashblock(PendingBlock pending, bool endsFrame)
    {
        BlockView block = BlockJson.ViewOf(pending);
        int first = pending.Counts.Length > 1 ? pending.Counts[^2] : 0;
        if (endsFrame)
        {
            // The whole block each time: at a steady interval, however often something is added to it.
            Push(Of(SubscriptionKind.Flashblocks), writer => BlockJson.WriteBlock(writer, block, isFull: true), _ => true);
        }

        Subscriber[] subscribers = Of(SubscriptionKind.FlashblockTransactions);
        if (subscribers.Length > 0)
        {
            int log = BlockJson.FirstLogOf(block, first);
            for (int i = first; i < block.Transactions.Length; i++)
            {
                int index = i;
                int firstLog = log;
                Push(subscribers, writer => writer.WriteHash(block.Transactions[index].Hash), subscriber => !subscriber.IsFull && Wants(subscriber, block, index));
                Push(subscribers, writer => WriteFlashblockTransaction(writer, block, index, firstLog), subscriber => subscriber.IsFull && Wants(subscriber, block, index));
                log += block.Receipts[i].Logs.Length;
            }
        }

        PushLogs(block, SubscriptionKind.PendingLogs, first, isRemoved: false);
    }

    private static bool Wants(Subscriber subscriber, BlockView block, int index)
    {
        if (subscriber.Query is not { } query)
        {
            return true;
        }

        foreach (Log log in block.Receipts[index].Logs)
        {
            if (query.Covers(block.Number) && query.Filter.Matches(log))
            {
                return true;
            }
        }

        return false;
    }

    private static void WriteFlashblockTransaction(Utf8JsonWriter writer, BlockView block, int index, int firstLog)
    {
        // The transaction's own keys, then the receipt's that it does not have.
        using JsonDocument transaction = JsonDocument.Parse(ToJson(inner => BlockJson.WriteTransaction(inner, block, index)));
        using JsonDocument receipt = JsonDocument.Parse(ToJson(inner => BlockJson.WriteReceipt(inner, block, index, firstLog)));
        writer.WriteStartObject();
        foreach (JsonProperty property in transaction.RootElement.EnumerateObject())
        {
            property.WriteTo(writer);
        }

        foreach (JsonProperty property in receipt.RootElement.EnumerateObject())
        {
            if (property.Name is "logs" or "status" or "gasUsed" or "cumulativeGasUsed" or "contractAddress" or "logsBloom" or "effectiveGasPrice")
            {
                property.WriteTo(writer);
            }
        }

        writer.WriteEndObject();
    }

    private static byte[] ToJson(Action<Utf8JsonWriter> write, ReadOnlySpan<byte> tail = default)
    {
        ArrayBufferWriter<byte> buffer = new(1024);
        using (Utf8JsonWriter writer = new(buffer, RpcJson.WriterOptions))
        {
            write(writer);
        }

        buffer.Write(tail);
        return buffer.WrittenSpan.ToArray();
    }

    private void PushLogs(BlockView block, SubscriptionKind kind, int firstTransaction, bool isRemoved)
    {
        Subscriber[] subscribers = Of(kind);
        if (subscribers.Length == 0)
        {
            return;
        }

        int logIndex = BlockJson.FirstLogOf(block, firstTransaction);
        Hash256 hash = block.IsPending ? default : block.Hash;
        for (int i = firstTransaction; i < block.Receipts.Length; i++)
        {
            foreach (Log log in block.Receipts[i].Logs)
            {
                int transaction = i;
                int index = logIndex++;
                Push(
                    subscribers,
                    writer => BlockJson.WriteLog(writer, log, block.Number, in hash, block.Header.Timestamp, block.Transactions[transaction].Hash, transaction, index, isRemoved),
                    subscriber => subscriber.Query is not { } query
                        || (query.Covers(block.Number) && query.Filter.Matches(log)));
            }
        }
    }

    private void Remove(Subscriber subscriber)
    {
        lock (_gate)
        {
            ref Subscriber[] list = ref _byKind[(int)subscriber.Kind];
            list = [.. list.Where(other => !ReferenceEquals(other, subscriber))];
        }
    }

    private sealed class Entry(SubscriptionHub hub, Subscriber subscriber) : IDisposable
    {
        public void Dispose() => hub.Remove(subscriber);
    }
}
