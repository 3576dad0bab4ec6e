using System.Text.Json;
using Cloud.Execution.Ordering;

namespace Cloud.Builder;

/// <summary>How settings, routes and metrics spell modes and other choices.</summary>
internal static class BuilderNames
{
    internal const string Modes = "enabled, dry-run or disabled";

    internal static string Of(Enum value) => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    internal static BuilderMode? ModeOf(string? name) =>
        Enum.GetValues<BuilderMode>().Where(mode => Of(mode) == name).Cast<BuilderMode?>().FirstOrDefault();
}
