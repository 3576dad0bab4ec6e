using Cloud.Deployment.Descriptions;

namespace Cloud.Fleet;

/// <summary>Names of rollups in a process: a folder, the first part of a path, and a label of a host name (RFC 1035).</summary>
internal static class RollupName
{
    internal const string Rule = RollupFields.NameRule;

    // The first parts of paths that every gateway has: what is left out of a path must not become another rollup.
    private static readonly string[] Reserved = ["api", "rpc", "ws", "flashblocks", "operator", "health", "metrics", "assets", "localhost"];

    internal static bool IsValid(string name) => RollupFields.IsName(name) && !Reserved.Contains(name, StringComparer.Ordinal);

    /// <summary>What somebody gave as a name, fit for a message that may reach a terminal.</summary>
    internal static string Quote(string name) => Uri.EscapeDataString(name);
}
