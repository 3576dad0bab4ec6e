namespace Cloud.Duties;

/// <summary>Exponential backoff.</summary>
internal static class Backoff
{
    /// <summary>The wait after a failed attempt. It doubles with each one.</summary>
    /// <param name="attempt">The attempt's number, from 1.</param>
    /// <param name="first">The wait after the first attempt.</param>
    /// <param name="longest">The upper bound.</param>
    public static TimeSpan After(int attempt, TimeSpan first, TimeSpan longest)
    {
        double factor = Math.Pow(2, Math.Min(attempt - 1, 40));
        return first.Ticks * factor >= longest.Ticks ? longest : first * factor;
    }
}
