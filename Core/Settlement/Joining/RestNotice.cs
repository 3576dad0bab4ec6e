namespace Cloud.Settlement.Joining;

/// <summary>How long the installation that deployed a rollup lets it idle. Other nodes pass it on unchanged.</summary>
/// <param name="Longest">Its <c>Silo:LongestRest</c>.</param>
/// <param name="At">When it said so, so that members that dial each other keep no old value alive.</param>
internal sealed record RestNotice(TimeSpan Longest, DateTimeOffset At)
{
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>Several polls of each node on its way. An older one only circles among those who pass it on.</summary>
    private static readonly TimeSpan StaleAfter = TimeSpan.FromMinutes(30);

    /// <summary>The first possible one, and a stale one last. Not the newest, which a liar can always claim.</summary>
    /// <param name="answers">In the order in which the operator has named the peers.</param>
    /// <param name="now">The time.</param>
    internal static RestNotice? Choose(IEnumerable<RestNotice?> answers, DateTimeOffset now) =>
        answers.OfType<RestNotice>().Where(one => one.Replaces(null, now)).MinBy(one => now - one.At > StaleAfter);

    /// <summary>Whether it is a possible one, and newer than the known one.</summary>
    internal bool Replaces(RestNotice? known, DateTimeOffset now) =>
        Longest >= TimeSpan.Zero && Longest <= TimeSpan.FromDays(1) && At <= now + ClockSkew
        && (known is null || At > known.At);
}
