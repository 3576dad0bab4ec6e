namespace Cloud.Tenants;

/// <summary>What a key was used for.</summary>
/// <param name="Id">The key's name.</param>
/// <param name="Today">In the day of UTC in which it was used last.</param>
/// <param name="Month">In that calendar month.</param>
/// <param name="Total">Since it was made.</param>
/// <param name="LastUsedAt">When it was used last, refusals included.</param>
[GenerateSerializer, Immutable, Alias("KeyUsage")]
internal sealed record KeyUsage(
    string Id, UsageCounts Today, UsageCounts Month, UsageCounts Total, DateTimeOffset LastUsedAt)
{
    /// <summary>The same as it counts at a time: of a later day or month there is nothing yet.</summary>
    public KeyUsage At(DateTimeOffset now)
    {
        (DateTime day, DateTime last) = (now.UtcDateTime.Date, LastUsedAt.UtcDateTime.Date);
        return day <= last ? this : this with
        {
            Today = UsageCounts.None,
            Month = (day.Year, day.Month) == (last.Year, last.Month) ? Month : UsageCounts.None,
        };
    }

    /// <summary>Both together, as they count at the later of their times.</summary>
    public KeyUsage Plus(KeyUsage? other)
    {
        if (other is null)
        {
            return this;
        }

        DateTimeOffset at = other.LastUsedAt > LastUsedAt ? other.LastUsedAt : LastUsedAt;
        (KeyUsage one, KeyUsage two) = (At(at), other.At(at));
        return new(Id, one.Today.Plus(two.Today), one.Month.Plus(two.Month), one.Total.Plus(two.Total), at);
    }
}
