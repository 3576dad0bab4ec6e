using System.Collections.Concurrent;
using System.Text.Json;
using Cloud.Duties.Memory;
using Cloud.Gateway.Events;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Metrics;
using Cloud.Protocol.Flashblocks;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Subscriptions;

/// <summary>All subscriptions of eth_subscribe. Each message is written once, however many get it.</summary>
/// <remarks>What is the same for all subscribers is pushed at once. The rest goes to a <see cref="ClientLane"/>.</remarks>
internal sealed class SubscriptionHub(
    ReplicaNode node, PushWriter writer, GatewayMetrics metrics, TimeProvider time, ILogger<SubscriptionHub> logger)
    : INodeEventSink
{
    private readonly Lock _gate = new();
    private readonly Subscriber[][] _byKind = [.. Enum.GetValues<SubscriptionKind>().Select(_ => (Subscriber[])[])];
    private readonly ConcurrentDictionary<string, ClientLane> _lanes = [];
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
            _lanes.GetOrAdd(subscriber.Client, LaneOf).Add(subscriber);
            ref Subscriber[] list = ref _byKind[(int)subscriber.Kind];
            list = [.. list, subscriber];
        }

        // A client may subscribe only after its receipt, when the chain rests again and no head would come.
        if (subscriber.Kind == SubscriptionKind.NewHeads)
        {
            node.NoteAwaited();
        }

        return new Entry(this, subscriber);
    }

    /// <summary>How many subscriptions there are of a kind.</summary>
    public int Count(SubscriptionKind kind) => Of(kind).Length;

    /// <inheritdoc/>
    public void Handle(ReplicaEvent nodeEvent)
    {
        _sequence = nodeEvent.Sequence;
        switch (nodeEvent)
        {
            case ReplicaEvent.TransactionAccepted { IsPublic: true } accepted
                when Count(SubscriptionKind.PendingTransactions) > 0:
                PushTransaction(accepted);
                break;
            case ReplicaEvent.FlashblockShown shown:
                PushFlashblock(shown.Pending, _cadence.EndsFrame(shown.Flashblock.Payload));
                break;
            case ReplicaEvent.FlashblocksWithdrawn { Block: { } withdrawn }:
                Post(SubscriptionKind.PendingLogs, BlockJson.ViewOf(withdrawn), isRemoved: true);
                break;
            case ReplicaEvent.TipMoved moved:
                foreach (ExecutedBlock removed in moved.Removed)
                {
                    Post(SubscriptionKind.Logs, BlockJson.ViewOf(removed), isRemoved: true);
                    Post(SubscriptionKind.PendingLogs, BlockJson.ViewOf(removed), isRemoved: true);
                }

                foreach (ExecutedBlock added in moved.Added)
                {
                    PushHead(BlockJson.ViewOf(added));
                }

                break;
            default:
                break;
        }
    }

    /// <summary>Pushes what another sink of the same pump has to say about an event.</summary>
    public void Push(SubscriptionKind kind, ReplicaEvent about, Action<Utf8JsonWriter> write)
    {
        _sequence = about.Sequence;
        Push(kind, write);
    }

    /// <inheritdoc/>
    public void HandleGap()
    {
        foreach (Subscriber subscriber in _lanes.Values.SelectMany(static lane => lane.Subscribers))
        {
            subscriber.Close("events were missed: connect again and read the present state");
        }
    }

    private ClientLane LaneOf(string client) =>
        new(new MemoryLease(node.Memory[MemoryPart.Answers], client), metrics, time, logger);

    private Subscriber[] Of(SubscriptionKind kind) => Volatile.Read(ref _byKind[(int)kind]);

    private void Push(SubscriptionKind kind, Action<Utf8JsonWriter> write, bool isFull = false)
    {
        Subscriber[] subscribers = Of(kind);
        if (Array.Exists(subscribers, Gets))
        {
            metrics.Pushed(
                ClientLane.Metric,
                FanOut.Give<Subscriber, byte[]?>(subscribers, writer.TryWrite(write), Give, static one => one.Touch()));
        }

        bool Gets(Subscriber subscriber) => subscriber.Since < _sequence && subscriber.IsFull == isFull;

        bool Give(Subscriber subscriber, byte[]? body)
        {
            bool gets = Gets(subscriber);
            if (gets)
            {
                subscriber.Push(body);
            }

            return gets;
        }
    }

    private void Post(SubscriptionKind kind, BlockView block, int first = 0, bool isRemoved = false)
    {
        bool isOfLogs = kind is SubscriptionKind.Logs or SubscriptionKind.PendingLogs;
        if (Count(kind) == 0 || !block.Receipts.Skip(first).Any(receipt => !isOfLogs || receipt.LogCount > 0))
        {
            return;
        }

        (long kept, long logs) =
            HeldBytes.Of(block.Transactions.AsSpan()[first..], block.Receipts.AsSpan()[first..], []);
        Delivery delivery = new(kind, block, first, writer)
        {
            Bytes = kept + logs,
            Sequence = _sequence,
            Timestamp = time.GetTimestamp(),
            IsRemoved = isRemoved,
        };
        foreach ((_, ClientLane lane) in _lanes)
        {
            lane.Post(delivery);
        }
    }

    private void PushTransaction(ReplicaEvent.TransactionAccepted accepted)
    {
        const SubscriptionKind Kind = SubscriptionKind.PendingTransactions;
        Push(Kind, json => json.WriteHash(accepted.Transaction.Hash));
        Push(Kind, json => BlockJson.WriteTransaction(json, accepted.Transaction), isFull: true);
    }

    private void PushHead(BlockView block)
    {
        if (Count(SubscriptionKind.NewHeads) > 0)
        {
            node.NoteAwaited();
        }

        Push(SubscriptionKind.NewHeads, json => BlockJson.WriteHeader(json, block));
        Post(SubscriptionKind.Logs, block);
        Post(SubscriptionKind.Receipts, block);
    }

    private void PushFlashblock(PendingBlock pending, bool endsFrame)
    {
        BlockView block = BlockJson.ViewOf(pending);
        if (endsFrame)
        {
            // The whole block each time: at a steady interval, however often something is added to it.
            Push(SubscriptionKind.Flashblocks, json => BlockJson.WriteBlock(json, block, isFull: true));
        }

        Post(SubscriptionKind.FlashblockTransactions, block, pending.FirstNew);
        Post(SubscriptionKind.PendingLogs, block, pending.FirstNew);
    }

    private void Remove(Subscriber subscriber)
    {
        subscriber.Dispose();
        lock (_gate)
        {
            ref Subscriber[] list = ref _byKind[(int)subscriber.Kind];
            list = Array.FindAll(list, other => other != subscriber);
            ClientLane lane = _lanes[subscriber.Client];
            lane.Remove(subscriber);
            if (lane.Subscribers.IsEmpty)
            {
                _lanes.TryRemove(subscriber.Client, out _);
            }
        }
    }

    private sealed class Entry(SubscriptionHub hub, Subscriber subscriber) : IDisposable
    {
        public void Dispose() => hub.Remove(subscriber);
    }
}
