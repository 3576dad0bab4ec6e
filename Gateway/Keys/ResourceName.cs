namespace Cloud.Gateway.Keys;

/// <summary>Names of keys and web-hooks. They are segments of paths, in which "." and ".." name nothing.</summary>
internal static class ResourceName
{
    /// <summary>Most characters.</summary>
    public const int MaxLength = 64;

    /// <summary>The rule, for refusals.</summary>
    public const string Rule = "1 to 64 letters, digits, dots, hyphens and underscores, and not dots alone";

    /// <summary>Whether a name keeps the rule.</summary>
    public static bool IsValid(string name) =>
        name.Length <= MaxLength
        && name.Any(static letter => letter != '.')
        && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');
}
