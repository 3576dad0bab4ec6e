namespace Cloud.Testing.Time;

/// <summary>The clock of a chain that lives only as long as its process: it stands still while nothing runs, and can be moved forward. Safe for several threads.</summary>
/// <remarks>Timers and time-outs run in real time; only what time it is differs.</remarks>
public sealed class ChainClock : TimeProvider
{
    private readonly TimeProvider _real;
    private long _offset;
    private long _frozenAt;
    private long _limit = long.MaxValue;

    /// <summary>Makes a clock that stands still.</summary>
    /// <param name="at">What time it is.</param>
    /// <param name="real">The real clock; null for the system's.</param>
    public ChainClock(DateTimeOffset at, TimeProvider? real = null)
    {
        _real = real ?? System;
        _frozenAt = at.UtcTicks;
    }

    /// <summary>Makes its timers, if they are to follow its jumps; null for real ones.</summary>
    internal JumpingTimers? Timers { get; init; }

    /// <summary>The time at which it stops by itself; null for none. Set it only while the clock runs.</summary>
    internal DateTimeOffset? Limit
    {
        get => Volatile.Read(ref _limit) is var limit and not long.MaxValue ? new(limit, TimeSpan.Zero) : null;
        set
        {
            // It does not catch up the time for which it has stood.
            Stop();
            Volatile.Write(ref _limit, value?.UtcTicks ?? long.MaxValue);
            Run();
        }
    }

    /// <summary>How far it is ahead of the real clock; negative where it is behind.</summary>
    public TimeSpan Offset => GetUtcNow() - _real.GetUtcNow();

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow()
    {
        // In this order, a reader never combines a new limit with the old offset.
        (long limit, long frozen) = (Volatile.Read(ref _limit), Volatile.Read(ref _frozenAt));
        long ticks = frozen != 0 ? frozen : Math.Min(limit, _real.GetUtcNow().UtcTicks + Volatile.Read(ref _offset));
        return new DateTimeOffset(ticks, TimeSpan.Zero);
    }

    /// <inheritdoc/>
    public override long GetTimestamp() => _real.GetTimestamp();

    /// <inheritdoc/>
    public override long TimestampFrequency => _real.TimestampFrequency;

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        (Timers ?? _real).CreateTimer(callback, state, dueTime, period);

    /// <summary>Lets it run, from the time at which it stood.</summary>
    public void Run()
    {
        if (Volatile.Read(ref _frozenAt) is var frozen and not 0)
        {
            Volatile.Write(ref _offset, frozen - _real.GetUtcNow().UtcTicks);
            Volatile.Write(ref _frozenAt, 0);
        }
    }

    /// <summary>Lets it stand still.</summary>
    public void Stop()
    {
        if (Volatile.Read(ref _frozenAt) == 0)
        {
            Volatile.Write(ref _frozenAt, GetUtcNow().UtcTicks);
        }
    }

    /// <summary>Moves it forward.</summary>
    /// <param name="by">By how much; not negative.</param>
    public void Advance(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        if (Volatile.Read(ref _frozenAt) != 0)
        {
            Interlocked.Add(ref _frozenAt, by.Ticks);
        }
        else
        {
            Interlocked.Add(ref _offset, by.Ticks);
        }
    }
}
