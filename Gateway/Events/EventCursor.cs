using Cloud.Duties;
using Cloud.Replica.Events;
using Cloud.Replica.Node;

namespace Cloud.Gateway.Events;

/// <summary>Reads a node's events in order, and subscribes again when it was too slow. Not thread-safe.</summary>
/// <param name="node">The node.</param>
/// <param name="time">The clock.</param>
/// <param name="handle">Takes each event.</param>
/// <param name="skip">Told that the events up to a number are gone. Returns the next <see cref="After"/>.</param>
internal sealed class EventCursor(
    ReplicaNode node, TimeProvider time, Action<ReplicaEvent> handle, Func<EventCursor, long, long?> skip)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The last event that was read; null to begin with the next one.</summary>
    public long? After { get; set; }

    /// <summary>Whether it has had a place among the events, so that events which are gone leave a gap.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Chooses the events.</summary>
    public Func<ReplicaEvent, bool> IsWanted { get; init; } = static _ => true;

    /// <summary>Its loop.</summary>
    public DutyLoop Loop(string name) =>
        new(new DutyKind(name), FollowAsync, static _ => Task.CompletedTask) { Timeout = null };

    private async Task FollowAsync(CancellationToken stop)
    {
        switch (node.Events.Subscribe(After, ReplicaEvents.WholeTurns, IsWanted))
        {
            case Subscribing.Subscribed subscribed:
                HasBegun = true;
                await ReadAsync(subscribed.Subscription, stop).ConfigureAwait(false);
                break;
            case Subscribing.TooOld tooOld:
                (After, HasBegun) = (skip(this, tooOld.Oldest), true);
                break;
            case Subscribing.Closed:
                await DutyLoop.IdleAsync(stop).ConfigureAwait(false);
                break;
            default:
                await Task.Delay(RetryDelay, time, stop).ConfigureAwait(false);
                break;
        }
    }

    private async Task ReadAsync(EventSubscription subscription, CancellationToken stop)
    {
        using (subscription)
        {
            await foreach (ReplicaEvent nodeEvent in subscription.Reader.ReadAllAsync(stop).ConfigureAwait(false))
            {
                After = nodeEvent.Sequence;
                handle(nodeEvent);
            }

            After ??= node.Events.Newest;
        }
    }
}
