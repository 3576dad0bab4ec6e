namespace Cloud.Replica.Turns;

/// <summary>Rings when the earliest of what it was set to is due. Set by one thread at a time.</summary>
/// <remarks>It is never put off: it is set after each turn, and a node whose turns follow each other would never hear it. Ringing too early costs one turn.</remarks>
internal sealed class TurnAlarm
{
    // Timers count whole milliseconds.
    private static readonly TimeSpan Soonest = TimeSpan.FromMilliseconds(1);

    private readonly TimeProvider _time;
    private readonly Action _ring;
    private readonly ITimer _timer;
    private volatile bool _isSet;
    private long _setAt;
    private TimeSpan _setFor;

    /// <summary>Makes one that is not set.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="ring">Leads to its being set again.</param>
    internal TurnAlarm(TimeProvider time, Action ring)
    {
        (_time, _ring) = (time, ring);
        _timer = time.CreateTimer(static state => ((TurnAlarm)state!).Ring(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>It rings no more, whatever it is set to.</summary>
    internal void Stop() => _timer.Dispose();

    /// <summary>Has it ring after a time at the latest.</summary>
    internal void RingWithin(TimeSpan wait)
    {
        wait = wait > Soonest ? wait : Soonest;
        if (!_isSet || wait < _setFor - _time.GetElapsedTime(_setAt))
        {
            (_setAt, _setFor, _isSet) = (_time.GetTimestamp(), wait, true);
            _timer.Change(wait, Timeout.InfiniteTimeSpan);
        }
    }

    private void Ring()
    {
        _isSet = false;
        _ring();
    }
}
