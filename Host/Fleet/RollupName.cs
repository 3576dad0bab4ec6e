using System.Text.RegularExpressions;

namespace Cloud.Host.Fleet;

/// <summary>Names of rollups in a process: a folder, the first part of a path, and a label of a host name (RFC 1035).</summary>
internal static partial class RollupName
{
    internal const string Rule = "A name has 1 to 40 lowercase letters, digits and hyphens, and begins with a letter.";

    // The first parts of paths that every gateway has: what is left out of a path must not become another rollup.
    private static readonly string[] Reserved = ["api", "rpc", "ws", "flashblocks", "operator", "health", "metrics", "assets", "localhost"];

    internal static bool IsValid(string name) => Form().IsMatch(name) && !Reserved.Contains(name, StringComparer.Ordinal);

    /// <summary>What somebody gave as a name, fit for a message that may reach a terminal.</summary>
    internal static string Quote(string name) => Uri.EscapeDataString(name);

    [GeneratedRegex("^[a-z](?:[a-z0-9-]{0,38}[a-z0-9])?\\z")]
    private static partial Regex Form();
}
