using System.Collections.Immutable;

namespace Cloud.Duties.Alarms;

/// <summary>
/// The active alarms of one rollup in one process. The host turns each into an error in the log, a reason in health,
/// a metric and a line of <c>cloud doctor</c>. Thread-safe; raising and clearing on every poll is cheap.
/// </summary>
/// <param name="time">The clock.</param>
public sealed class AlarmRegistry(TimeProvider time)
{
    private const int MaxTextLength = 600;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<(string Name, string Subject), (Alarm Alarm, long RaisedAt)> _active = [];
    private ImmutableArray<IAlarmListener> _listeners = [];

    /// <summary>The active alarms, oldest first.</summary>
    public ImmutableArray<Alarm> Active
    {
        get
        {
            lock (_gate)
            {
                Expire();
                return [.. _active.Values.Select(static entry => entry.Alarm)];
            }
        }
    }

    /// <summary>Raises an alarm. If it is active already, only its texts are updated and nothing is logged.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="cause">What is wrong, in full sentences. Health shows it without a key: no secrets.</param>
    /// <param name="subject">Tells alarms of one kind apart. It must come from a bounded set, such as our keys.</param>
    /// <param name="remedy">What to do; null for the kind's remedy.</param>
    /// <param name="exception">What led to it; only the log gets it.</param>
    public void Raise(
        AlarmKind kind, string cause, string subject = "", string? remedy = null, Exception? exception = null)
    {
        ArgumentNullException.ThrowIfNull(kind);
        ArgumentNullException.ThrowIfNull(cause);
        lock (_gate)
        {
            Expire();
            bool isActive = _active.TryGetValue((kind.Name, subject), out (Alarm Alarm, long RaisedAt) known);
            DateTimeOffset since = isActive ? known.Alarm.Since : time.GetUtcNow();
            Alarm alarm = new(kind, subject, OneLine(cause), OneLine(remedy ?? kind.Remedy), since);
            _active[(kind.Name, subject)] = (alarm, time.GetTimestamp());
            if (!isActive)
            {
                foreach (IAlarmListener listener in _listeners)
                {
                    listener.OnRaised(alarm, exception);
                }
            }
        }
    }

    /// <summary>Ends an alarm, if it is active.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="subject">The subject that it was raised with.</param>
    public void Clear(AlarmKind kind, string subject = "")
    {
        ArgumentNullException.ThrowIfNull(kind);
        lock (_gate)
        {
            Remove((kind.Name, subject));
        }
    }

    /// <summary>Raises an alarm if there is a cause, and clears it otherwise.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="cause">What is wrong; null if nothing is.</param>
    /// <param name="subject">Tells alarms of one kind apart.</param>
    /// <param name="remedy">What to do; null for the kind's remedy.</param>
    public void Update(AlarmKind kind, string? cause, string subject = "", string? remedy = null)
    {
        if (cause is null)
        {
            Clear(kind, subject);
        }
        else
        {
            Raise(kind, cause, subject, remedy);
        }
    }

    /// <summary>Adds a listener. It first hears of the alarms that were raised before the host had a log.</summary>
    /// <param name="listener">The listener.</param>
    public void Subscribe(IAlarmListener listener)
    {
        ArgumentNullException.ThrowIfNull(listener);
        lock (_gate)
        {
            foreach (Alarm alarm in Active)
            {
                listener.OnRaised(alarm, null);
            }

            _listeners = _listeners.Add(listener);
        }
    }

    /// <summary>Removes a listener.</summary>
    /// <param name="listener">The listener.</param>
    public void Unsubscribe(IAlarmListener listener)
    {
        lock (_gate)
        {
            _listeners = _listeners.Remove(listener);
        }
    }

    /// <summary>Causes quote L1 nodes and signers, and end up in logs and terminals.</summary>
    private static string OneLine(string text) =>
        string.Concat(text.Take(MaxTextLength).Select(static letter => char.IsControl(letter) ? ' ' : letter));

    private void Expire()
    {
        for (int i = _active.Count - 1; i >= 0; i--)
        {
            ((string, string) key, (Alarm alarm, long raisedAt)) = _active.GetAt(i);
            if (alarm.Kind.Lifetime is { } lifetime && time.GetElapsedTime(raisedAt) >= lifetime)
            {
                Remove(key);
            }
        }
    }

    private void Remove((string Name, string Subject) key)
    {
        if (_active.Remove(key, out (Alarm Alarm, long RaisedAt) entry))
        {
            foreach (IAlarmListener listener in _listeners)
            {
                listener.OnCleared(entry.Alarm);
            }
        }
    }
}
