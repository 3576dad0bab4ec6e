using System.Threading.Channels;
using Cloud.Duties.Memory;

namespace Cloud.Gateway.Status;

/// <summary>The events that wait for one reader.</summary>
internal sealed class EventStream : IDisposable
{
    // An event for a stream that resumes is made for it alone. Its JSON is written only when it is sent.
    private const int EventBytes = 192;

    private readonly EventLog _log;
    private readonly Channel<LoggedEvent> _queue;
    private string? _end;

    internal EventStream(EventLog log, EventFilter filter, int capacity, MemoryLease? memory)
    {
        _log = log;
        Memory = memory;
        Filter = filter;
        _queue = Channel.CreateBounded<LoggedEvent>(new BoundedChannelOptions(capacity) { SingleReader = true });
    }

    /// <summary>What the reader wants.</summary>
    public EventFilter Filter { get; }

    /// <summary>The events in order; completes when the stream ends.</summary>
    public ChannelReader<LoggedEvent> Reader => _queue.Reader;

    /// <summary>Why the stream ended; null while it has not.</summary>
    public string? End => Volatile.Read(ref _end);

    /// <summary>What the waiting events count against. Guarded by the log's lock.</summary>
    internal MemoryLease? Memory { get; }

    /// <inheritdoc/>
    public void Dispose() => _log.Remove(this);

    internal void Offer(LoggedEvent logged)
    {
        if (Filter.Wants(logged)
            && (Memory?.TryResize((long)EventBytes * Reader.Count) == false || !_queue.Writer.TryWrite(logged)))
        {
            Finish("slow-reader");
        }
    }

    internal void Finish(string reason)
    {
        Interlocked.CompareExchange(ref _end, reason, null);
        _queue.Writer.TryComplete();
    }
}
