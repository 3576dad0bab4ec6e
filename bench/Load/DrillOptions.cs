using System.CommandLine;
using Cloud.Cli.CommandLine;

namespace Cloud.Load;

/// <summary>Options of the drills' command lines.</summary>
internal static class DrillOptions
{
    /// <summary>A whole number in a range, both ends included.</summary>
    internal static Option<int?> Number(string name, string description, int least, int most) =>
        new(name) { Description = description, CustomParser = result => OptionValues.Number(result, least, most) };

    internal static Option<bool> Short() =>
        new("--short") { Description = "Only show that the drill works: few samples, and no goals for speed" };
}
