using System.Collections.Concurrent;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Traffic;

namespace Cloud.Load;

/// <summary>Records what users see in the outage drill: answers, flashblocks and broken promises.</summary>
internal sealed class OutageWatch : ILoadWatch
{
    private int _broken;

    internal ConcurrentQueue<Hash256> Accepted { get; } = new();

    internal StreamGaps Gaps { get; } = new();

    internal int Broken => Volatile.Read(ref _broken);

    public void Sending(in Hash256 transaction)
    {
        // Only the answer matters.
    }

    public void Answered(in Hash256 transaction, Submission submission)
    {
        if (submission is Submission.Accepted)
        {
            Accepted.Enqueue(transaction);
        }
    }

    /// <summary>Reads the node's events. It ends early only if it has missed some.</summary>
    internal async Task RunAsync(ReplicaNode replica, CancellationToken token)
    {
        if (replica.Events.Subscribe(null, ReplicaEvents.WholeTurns) is not Subscribing.Subscribed subscribed)
        {
            throw new InvalidOperationException("The event log accepts no reader.");
        }

        using EventSubscription subscription = subscribed.Subscription;
        await foreach (ReplicaEvent happened in subscription.Reader.ReadAllAsync(token))
        {
            if (happened is ReplicaEvent.FlashblockShown)
            {
                Gaps.Seen();
            }
            else if (happened is ReplicaEvent.StatusChanged { Change.Broken: not null })
            {
                Interlocked.Increment(ref _broken);
            }
        }
    }
}
