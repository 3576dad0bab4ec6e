namespace Cloud.Tenants;

/// <summary>How many units a key may use up. Most requests cost one; calls, traces and searches cost more.</summary>
/// <param name="PerDay">In a day of UTC, from 1; null for no such bound.</param>
/// <param name="PerMonth">In a calendar month of UTC, from 1; null for no such bound.</param>
[GenerateSerializer, Immutable, Alias("KeyQuota")]
internal sealed record KeyQuota(long? PerDay, long? PerMonth)
{
    /// <summary>A quota; null if it has neither bound.</summary>
    public static KeyQuota? Of(long? perDay, long? perMonth) =>
        perDay is null && perMonth is null ? null : new(perDay, perMonth);
}
