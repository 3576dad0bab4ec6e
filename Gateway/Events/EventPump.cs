using Cloud.Duties;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Events;

/// <summary>Reads the node's events and hands them to parts of the gateway that push.</summary>
/// <param name="node">The node.</param>
/// <param name="sinks">Who hears them.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">For defects.</param>
internal sealed partial class EventPump(ReplicaNode node, IEnumerable<INodeEventSink> sinks, TimeProvider time, ILogger<EventPump> logger) : IDutyService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly INodeEventSink[] _sinks = [.. sinks];

    // The last event that the sinks got; null to begin with the next one.
    private long? _after;

    /// <summary>Names its loop.</summary>
    public string Name { get; init; } = "push-events";

    /// <summary>Chooses the events that the sinks get.</summary>
    public Func<ReplicaEvent, bool> IsWanted { get; init; } = IsPushed;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
        [new(new DutyKind(Name), FollowAsync, static _ => Task.CompletedTask) { Timeout = null }];

    private async Task FollowAsync(CancellationToken stoppingToken)
    {
        switch (node.Events.Subscribe(_after, ReplicaEvents.WholeTurns, IsWanted))
        {
            case Subscribing.Subscribed subscribed:
                await ReadAsync(subscribed.Subscription, stoppingToken).ConfigureAwait(false);
                break;
            case Subscribing.TooOld tooOld:
                LogGap(_after ?? 0, tooOld.Oldest);
                foreach (INodeEventSink sink in _sinks)
                {
                    Guard(sink, static (s, _) => s.HandleGap(), null);
                }

                _after = null;
                break;
            case Subscribing.Closed:
                await DutyLoop.IdleAsync(stoppingToken).ConfigureAwait(false);
                break;
            default:
                await Task.Delay(RetryDelay, time, stoppingToken).ConfigureAwait(false);
                break;
        }
    }

    /// <summary>Of statuses only a drop concerns a sink: the others are the status book's.</summary>
    private static bool IsPushed(ReplicaEvent nodeEvent) => nodeEvent is not ReplicaEvent.StatusChanged { Change.Status: not TransactionStatus.Dropped };

    private async Task ReadAsync(EventSubscription subscription, CancellationToken stoppingToken)
    {
        using (subscription)
        {
            await foreach (ReplicaEvent nodeEvent in subscription.Reader.ReadAllAsync(stoppingToken).ConfigureAwait(false))
            {
                _after = nodeEvent.Sequence;
                foreach (INodeEventSink sink in _sinks)
                {
                    Guard(sink, static (s, e) => s.Handle(e!), nodeEvent);
                }
            }

            _after ??= node.Events.Newest;
        }
    }

    /// <summary>One part's defect must not silence the others.</summary>
    private void Guard(INodeEventSink sink, Action<INodeEventSink, ReplicaEvent?> action, ReplicaEvent? nodeEvent)
    {
        try
        {
            action(sink, nodeEvent);
        }
        catch (Exception exception)
        {
            LogDefect(sink.GetType().Name, nodeEvent?.GetType().Name ?? "gap", exception);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Sink} failed on {Event}.")]
    private partial void LogDefect(string sink, string @event, Exception exception);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Events after {After} were dropped, the oldest retained is {Oldest}: notifying subscribers.")]
    private partial void LogGap(long after, long oldest);
}
