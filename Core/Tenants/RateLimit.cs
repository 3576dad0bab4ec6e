namespace Cloud.Tenants;

/// <summary>How much one client may ask for.</summary>
/// <param name="PerSecond">Units that come back each second; 0 for no limit.</param>
/// <param name="Burst">Units that a client can have saved up, at least one method's cost.</param>
[GenerateSerializer, Immutable, Alias("RateLimit")]
public readonly record struct RateLimit(double PerSecond, double Burst)
{
    /// <summary>The lowest rate of a key other than 0: a unit in twelve days.</summary>
    internal const double Least = 1e-6;

    /// <summary>The highest rate and burst of a key, far above what a gateway serves.</summary>
    internal const double Most = 1e12;

    /// <summary>The nearest limit that a new key could have. A stored key can have any number, also infinity.</summary>
    internal RateLimit InRange() => new(PerSecond > 0 ? Math.Clamp(PerSecond, Least, Most) : 0, Math.Min(Burst, Most));
}
