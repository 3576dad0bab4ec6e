using System.Globalization;
using System.Text.RegularExpressions;

namespace Cloud.Protocol.Time;

/// <summary>Durations as people write them, in options, variables, files and the API.</summary>
public static partial class Durations
{
    private const int MaxLength = 64;
    private const int MaxDays = 36_500;

    /// <summary>Reads a duration above zero and of at most a year.</summary>
    /// <param name="text">Any text; see <see cref="Parse"/>.</param>
    /// <param name="duration">The duration.</param>
    /// <returns>False where the text is none, or zero.</returns>
    public static bool TryParse(string text, out TimeSpan duration)
    {
        duration = Parse(text) is { TotalDays: <= 365 } parsed ? parsed : default;
        return duration > TimeSpan.Zero;
    }

    /// <summary>Reads <c>200ms</c>, <c>1.5m</c>, <c>1h30m</c>, <c>90 seconds</c>, <c>00:00:12</c> or <c>0</c>.</summary>
    /// <param name="text">Any text.</param>
    /// <returns>Null for a negative duration, for a number without a unit, and for any other text.</returns>
    public static TimeSpan? Parse(string? text)
    {
        text = text?.Trim();
        double? seconds = text is not { Length: <= MaxLength } ? null
            : text == "0" ? 0
            : WithUnits().Match(text) is { Success: true } parts ? SecondsOf(parts)
            : Clock().Match(text) is { Success: true } clock
                ? (((((NumberOf(clock, "d") * 24) + NumberOf(clock, "h")) * 60) + NumberOf(clock, "m")) * 60)
                    + NumberOf(clock, "s")
            : null;
        return seconds <= (double)MaxDays * TimeSpan.SecondsPerDay
            ? TimeSpan.FromTicks((long)Math.Round(seconds.Value * TimeSpan.TicksPerSecond))
            : null;
    }

    /// <summary>An unknown unit makes the sum NaN, which is below no bound.</summary>
    private static double SecondsOf(Match parts) => parts.Groups["number"].Captures
        .Zip(parts.Groups["unit"].Captures)
        .Sum(static part => double.Parse(part.First.Value, CultureInfo.InvariantCulture) * SecondsIn(part.Second.Value));

    /// <summary>A capital M is refused, since it stands for months as often as for minutes.</summary>
    private static double SecondsIn(string unit) => unit == "M" ? double.NaN : unit.ToLowerInvariant() switch
    {
        "ms" or "msec" or "millisecond" or "milliseconds" => 0.001,
        "s" or "sec" or "secs" or "second" or "seconds" => 1,
        "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.SecondsPerMinute,
        "h" or "hr" or "hrs" or "hour" or "hours" => TimeSpan.SecondsPerHour,
        "d" or "day" or "days" => TimeSpan.SecondsPerDay,
        "w" or "week" or "weeks" => 7 * TimeSpan.SecondsPerDay,
        _ => double.NaN,
    };

    private static double NumberOf(Match clock, string part) =>
        clock.Groups[part] is { Success: true } found ? double.Parse(found.Value, CultureInfo.InvariantCulture) : 0;

    [GeneratedRegex(@"\A(?:(?<number>[0-9]+(?:\.[0-9]*)?|\.[0-9]+) *(?<unit>(?>[A-Za-z]+)) *)+\z")]
    private static partial Regex WithUnits();

    // .NET's own parser takes 48:00:00 for 48 days.
    [GeneratedRegex(
        @"\A(?:(?<d>[0-9]+)(?:\.|:(?=.*:.*:)))?(?<h>[0-9]+):(?<m>[0-5]?[0-9])(?::(?<s>[0-5]?[0-9](?:\.[0-9]+)?))?\z")]
    private static partial Regex Clock();
}
