using System.Diagnostics;

namespace Cloud.Load;

/// <summary>The times between flashblocks as a reader of the stream sees them. Safe for several threads.</summary>
internal sealed class StreamGaps
{
    private readonly Lock _gate = new();
    private readonly List<TimeSpan> _faults = [];
    private long _last = Stopwatch.GetTimestamp();
    private DateTimeOffset _lastAt = DateTimeOffset.UtcNow;
    private TimeSpan _longest;
    private DateTimeOffset _longestFrom;

    /// <summary>A flashblock came.</summary>
    internal void Seen()
    {
        lock (_gate)
        {
            long now = Stopwatch.GetTimestamp();
            TimeSpan gap = Stopwatch.GetElapsedTime(_last, now);
            Take(gap);
            (_last, _lastAt) = (now, DateTimeOffset.UtcNow);
        }
    }

    /// <summary>Something is broken now: what comes until <see cref="EndFault"/> is its longest gap.</summary>
    internal void BeginFault()
    {
        lock (_gate)
        {
            _longest = TimeSpan.Zero;
        }
    }

    /// <summary>The same, but the gap that is open counts only from now.</summary>
    internal void BeginFaultAnew()
    {
        lock (_gate)
        {
            (_longest, _last, _lastAt) = (TimeSpan.Zero, Stopwatch.GetTimestamp(), DateTimeOffset.UtcNow);
        }
    }

    /// <summary>Ends the time in which gaps are counted for a fault.</summary>
    /// <returns>The longest one, and when it began.</returns>
    internal (TimeSpan Longest, DateTimeOffset From) EndFault()
    {
        lock (_gate)
        {
            Take(Stopwatch.GetElapsedTime(_last));
            _faults.Add(_longest);
            return (_longest, _longestFrom);
        }
    }

    /// <summary>The longest gap of each fault, shortest first.</summary>
    internal TimeSpan[] Faults()
    {
        lock (_gate)
        {
            return [.. _faults.Order()];
        }
    }

    private void Take(TimeSpan gap)
    {
        if (gap > _longest)
        {
            (_longest, _longestFrom) = (gap, _lastAt);
        }
    }
}
