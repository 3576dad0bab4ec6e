namespace Cloud.Deployment.Descriptions;

/// <summary>A description breaks a rule.</summary>
/// <param name="name">The field, with the index in a list; <c>body</c> for the whole.</param>
/// <param name="message">The cause, in sentences that may quote what was written.</param>
internal sealed class DescriptionException(string name, string message) : Exception(message)
{
    private const int LongestQuote = 80;

    internal string Field => name;

    /// <summary>The line of the JSON text, from 1; null if the value came from elsewhere.</summary>
    internal long? Line { get; init; }

    /// <summary>Which item of a list it is.</summary>
    internal int Item { get; private init; }

    internal static DescriptionException Broken(string field, string rule, string text, int item = 0) =>
        new(field, $"{field} is {rule} (found: {Quote(text)}).") { Item = item };

    internal static string Quote(string text) =>
        $"'{string.Concat(text.EnumerateRunes().Take(LongestQuote))}{(text.Length > LongestQuote ? "..." : "")}'";
}
