namespace Cloud.Protocol.Time;

/// <summary>A token bucket that starts full. Its holder has the clock and the lock.</summary>
/// <param name="PerSecond">The tokens that come back each second.</param>
/// <param name="Capacity">The most tokens that it holds.</param>
internal readonly record struct RateBucket(double PerSecond, double Capacity)
{
    private double Tokens { get; init; } = Capacity;

    private TimeSpan At { get; init; }

    /// <summary>The tokens that it has; negative while it is in debt.</summary>
    /// <param name="now">The time since any fixed start, which never goes back.</param>
    public double Left(TimeSpan now) => Math.Min(Capacity, Tokens + ((now - At).TotalSeconds * PerSecond));

    /// <summary>Whether it is as good as a new one, so that it need not be kept.</summary>
    /// <param name="now">As in <see cref="Left"/>.</param>
    public bool IsFull(TimeSpan now) => Left(now) >= Capacity;

    /// <summary>The bucket after a charge, which may put it into debt.</summary>
    /// <param name="tokens">The charge; negative for a refund.</param>
    /// <param name="now">As in <see cref="Left"/>.</param>
    public RateBucket Take(double tokens, TimeSpan now) => this with { Tokens = Left(now) - tokens, At = now };
}
