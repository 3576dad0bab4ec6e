using Cloud.Protocol.Time;

namespace Cloud.Network.Links;

/// <summary>A <see cref="RateBucket"/> with a clock and a lock. Thread-safe.</summary>
/// <param name="rate">Tokens that come back each second.</param>
/// <param name="capacity">The most tokens that it holds.</param>
/// <param name="time">The clock.</param>
internal sealed class TokenBucket(double rate, double capacity, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private RateBucket _bucket = new(rate, capacity);

    /// <summary>Takes tokens if it has that many.</summary>
    internal bool TryTake(double tokens)
    {
        lock (_gate)
        {
            TimeSpan now = time.GetElapsedTime(_start);
            bool hasEnough = _bucket.Left(now) >= tokens;
            _bucket = hasEnough ? _bucket.Take(tokens, now) : _bucket;
            return hasEnough;
        }
    }
}
