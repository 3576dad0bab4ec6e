namespace Cloud.Settlement.Joining;

/// <summary>How long the installation that deployed a rollup lets it idle. Other nodes pass it on unchanged.</summary>
/// <param name="Longest">Its <c>Silo:LongestRest</c>.</param>
/// <param name="At">When it said so, so that members that dial each other keep no old value alive.</param>
internal sealed record RestNotice(TimeSpan Longest, DateTimeOffset At)
{
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>Whether it is a possible one, and newer than the known one.</summary>
    internal bool Replaces(RestNotice? known, DateTimeOffset now) =>
        Longest >= TimeSpan.Zero && Longest <= TimeSpan.FromDays(1) && At <= now + ClockSkew
        && (known is null || At > known.At);
}
