using System.Globalization;
using System.Text.RegularExpressions;

namespace Cloud.Explorer.Tracing;

/// <summary>Reads durations in the notation of Go, which go-ethereum's clients send: 5s, 300ms, 1m30.5s.</summary>
internal static partial class GoDuration
{
    private const int MaxLength = 64;

    /// <summary>Reads a duration.</summary>
    /// <param name="text">The text.</param>
    /// <returns>The duration, at most a day; null for a negative one and for other text.</returns>
    public static TimeSpan? Parse(string? text)
    {
        if (text == "0")
        {
            return TimeSpan.Zero;
        }

        if (text is not { Length: <= MaxLength } || Pattern().Match(text) is not { Success: true } match)
        {
            return null;
        }

        double seconds = match.Groups["number"].Captures.Zip(match.Groups["unit"].Captures)
            .Sum(part => double.Parse(part.First.Value, CultureInfo.InvariantCulture) * SecondsOf(part.Second.Value));
        return TimeSpan.FromSeconds(Math.Min(seconds, TimeSpan.SecondsPerDay));
    }

    private static double SecondsOf(string unit) => unit switch
    {
        "h" => 3600,
        "m" => 60,
        "s" => 1,
        "ms" => 1e-3,
        "ns" => 1e-9,
        _ => 1e-6,
    };

    [GeneratedRegex(@"\A\+?(?:(?<number>[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?<unit>[nuµμm]?s|m|h))+\z")]
    private static partial Regex Pattern();
}
