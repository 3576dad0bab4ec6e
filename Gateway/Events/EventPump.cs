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
    private readonly INodeEventSink[] _sinks = [.. sinks];

    /// <summary>Names its loop.</summary>
    public string Name { get; init; } = "push-events";

    /// <summary>Chooses the events that the sinks get.</summary>
    public Func<ReplicaEvent, bool> IsWanted { get; init; } = IsPushed;

    /// <summary>Takes its place among the events now: the loop may begin after a client has subscribed.</summary>
    public IEnumerable<DutyLoop> Loops() =>
        [new EventCursor(node, time, Handle, Skip) { IsWanted = IsWanted, After = node.Events.Newest }.Loop(Name)];

    /// <summary>Of statuses only a drop or a break concerns a sink: the others are the status book's.</summary>
    private static bool IsPushed(ReplicaEvent nodeEvent) =>
        nodeEvent is not ReplicaEvent.StatusChanged { Change: { Status: not TransactionStatus.Dropped, Broken: null } };

    private void Handle(ReplicaEvent nodeEvent)
    {
        foreach (INodeEventSink sink in _sinks)
        {
            Guard(sink, static (s, e) => s.Handle(e!), nodeEvent);
        }
    }

    private long? Skip(EventCursor cursor, long oldest)
    {
        LogGap(cursor.After ?? 0, oldest);
        foreach (INodeEventSink sink in _sinks)
        {
            Guard(sink, static (s, _) => s.HandleGap(), null);
        }

        return null;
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
