using System.Collections.Immutable;
using Cloud.Duties.Memory;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Metrics;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Subscriptions;

/// <summary>Serves one client's subscriptions to logs, receipts and transactions, in order. Thread-safe.</summary>
/// <remarks>
/// Their cost is the number of subscriptions times the size of a block, and a client chooses both. So they are served
/// beside the event pump, on one thread at a time, and a costly client delays only itself.
/// </remarks>
internal sealed partial class ClientLane(MemoryLease memory, GatewayMetrics metrics, TimeProvider time, ILogger logger)
    : IThreadPoolWorkItem
{
    /// <summary>The kind under which metrics count subscriptions.</summary>
    public const string Metric = "subscription";

    private readonly Queue<Delivery> _waiting = [];
    private ImmutableList<Subscriber> _subscribers = [];

    // Of the deliveries behind the one that is being served. They keep their blocks in memory.
    private long _bytes;

    // How many subscriptions it has of each kind.
    private readonly int[] _counts = new int[Enum.GetValues<SubscriptionKind>().Length];

    /// <summary>How far a subscription may fall behind.</summary>
    public static TimeSpan MaxDelay { get; } = TimeSpan.FromSeconds(30);

    public ImmutableList<Subscriber> Subscribers => Volatile.Read(ref _subscribers);

    public void Add(Subscriber subscriber) => Change(subscriber, 1);

    public void Remove(Subscriber subscriber) => Change(subscriber, -1);

    /// <summary>Queues a delivery for the subscriptions of its kind, or ends them if it finds no room.</summary>
    public void Post(Delivery delivery)
    {
        string refusal;
        lock (_waiting)
        {
            if (_counts[(int)delivery.Kind] == 0)
            {
                return;
            }

            // A delivery stays in the queue while it is served, so an empty queue has no thread.
            if (_waiting.Count == 0)
            {
                _waiting.Enqueue(delivery);
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                return;
            }

            if (memory.TryResize(_bytes + delivery.Bytes))
            {
                _waiting.Enqueue(delivery);
                _bytes += delivery.Bytes;
                return;
            }

            refusal = ClientMemory.NoRoom(memory);
        }

        foreach (Subscriber subscriber in Subscribers.Where(one => one.Kind == delivery.Kind && !one.IsEnded))
        {
            metrics.SlowClient(Metric);
            subscriber.Close(refusal);
        }
    }

    /// <summary>Serves the oldest delivery, and lets other work run before the next.</summary>
    public void Execute()
    {
        Delivery delivery;
        lock (_waiting)
        {
            delivery = _waiting.Peek();
        }

        metrics.Pushed(Metric, Subscribers.Where(one => one.Kind == delivery.Kind).Sum(one => Serve(one, delivery)));
        lock (_waiting)
        {
            _waiting.Dequeue();
            _bytes -= _waiting.TryPeek(out Delivery? next) ? next.Bytes : 0;
            _ = memory.TryResize(_bytes);
            if (next is null)
            {
                return;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A subscription to {Kind} failed.")]
    private static partial void LogDefect(ILogger logger, SubscriptionKind kind, Exception exception);

    private void Change(Subscriber subscriber, int change)
    {
        lock (_waiting)
        {
            _counts[(int)subscriber.Kind] += change;
            Volatile.Write(
                ref _subscribers, change > 0 ? _subscribers.Add(subscriber) : _subscribers.Remove(subscriber));
        }
    }

    /// <returns>How many messages it has pushed.</returns>
    private int Serve(Subscriber subscriber, Delivery delivery)
    {
        int pushed = 0;
        try
        {
            if (!subscriber.IsEnded && time.GetElapsedTime(delivery.Timestamp) > MaxDelay)
            {
                metrics.SlowClient(Metric);
                subscriber.Close($"this client's subscriptions are more than {MaxDelay.TotalSeconds} s behind");
            }

            using IEnumerator<byte[]?>? pushes = subscriber.IsEnded ? null : delivery.For(subscriber).GetEnumerator();
            for (; !subscriber.IsEnded && pushes!.MoveNext(); pushed++)
            {
                subscriber.Push(pushes.Current);
            }
        }
        catch (Exception exception)
        {
            LogDefect(logger, subscriber.Kind, exception);
            subscriber.Close("a push failed: connect again and read the present state");
        }

        return pushed;
    }
}
