namespace Cloud.Network.Links;

/// <summary>Measures a link's round trip with the times in status frames, in microseconds. Thread-safe.</summary>
internal sealed class RoundTrips(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private (ulong Stamp, ulong At) _received;
    private ulong _newest;

    /// <summary>Zero before the first measurement.</summary>
    internal TimeSpan Newest => TimeSpan.FromMicroseconds((long)Volatile.Read(ref _newest));

    private ulong Now => (ulong)time.GetElapsedTime(_start).TotalMicroseconds + 1;

    /// <summary>This node's time, and the peer's last one plus the time since it came; 0 for none.</summary>
    internal (ulong Stamp, ulong Echo) Next()
    {
        lock (_gate)
        {
            ulong now = Now;
            return (now, _received.At == 0 ? 0 : unchecked(_received.Stamp + (now - _received.At)));
        }
    }

    internal void OnReceived(ulong stamp, ulong echo)
    {
        lock (_gate)
        {
            ulong now = Now;
            _received = (stamp, now);
            _newest = echo > 0 && echo <= now ? now - echo : _newest;
        }
    }
}
