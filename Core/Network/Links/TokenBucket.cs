namespace Cloud.Network.Links;

/// <summary>A rate limit that starts full. Thread-safe.</summary>
/// <param name="rate">Tokens that come back each second.</param>
/// <param name="capacity">The most tokens that it holds.</param>
/// <param name="time">The clock.</param>
internal sealed class TokenBucket(double rate, double capacity, TimeProvider time)
{
    private readonly Lock _gate = new();
    private double _used;
    private long _at = time.GetTimestamp();

    /// <summary>Takes tokens if it has that many.</summary>
    internal bool TryTake(double tokens)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            _used = Math.Max(0, _used - (time.GetElapsedTime(_at, now).TotalSeconds * rate));
            _at = now;
            if (_used + tokens > capacity)
            {
                return false;
            }

            _used += tokens;
            return true;
        }
    }
}
