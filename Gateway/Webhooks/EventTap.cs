using System.Collections.Frozen;
using Cloud.Gateway.Status;

namespace Cloud.Gateway.Webhooks;

/// <summary>Reads the events that any webhook wants, with no gap when the webhooks change. Thread-safe.</summary>
internal sealed class EventTap(EventLog log) : IDisposable
{
    private readonly Lock _gate = new();
    private List<LoggedEvent> _read = [];
    private EventStream? _stream;
    private Task? _waiting;
    private long _sequence;

    /// <summary>Completes when there may be something to <see cref="Take"/>; null while nothing is wanted.</summary>
    public Task? Ready
    {
        get
        {
            lock (_gate)
            {
                return _waiting = _waiting is { IsCompleted: false } ? _waiting
                    : _stream?.Reader.WaitToReadAsync().AsTask();
            }
        }
    }

    /// <summary>Reads the events of some names from now on.</summary>
    public void Want(FrozenSet<string> types)
    {
        lock (_gate)
        {
            string now = log.LastId;
            Read();
            Open(types.Count == 0 ? null : new EventFilter(types, null) { IsTrusted = true }, now);
        }
    }

    /// <summary>The events since the last call, in order. A gap in them is the event <c>reset</c>.</summary>
    public List<LoggedEvent> Take()
    {
        lock (_gate)
        {
            Read();
            (List<LoggedEvent> taken, _read) = (_read, []);
            return taken;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Want([]);

    private void Open(EventFilter? filter, string after)
    {
        _stream?.Dispose();
        (_stream, _waiting) = (filter is null ? null : log.Open(filter, after, isOwn: true), null);
    }

    private void Read()
    {
        while (_stream is { } stream)
        {
            bool hasEnded = stream.End is not null;
            while (stream.Reader.TryRead(out LoggedEvent? logged))
            {
                if (logged.Sequence > _sequence || logged.Name == EventNames.Reset)
                {
                    _sequence = logged.Sequence ?? _sequence;
                    _read.Add(logged);
                }
            }

            if (!hasEnded)
            {
                return;
            }

            // Its queue ran full. The log keeps more.
            Open(stream.Filter, log.IdOf(_sequence));
        }
    }
}
