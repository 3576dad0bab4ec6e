using System.CommandLine;

namespace Cloud.Bench;

/// <summary>The size of <c>./bench.sh realistic</c>.</summary>
/// <param name="Entries">Accounts and storage slots together.</param>
/// <param name="HoldSeconds">How long a rate must hold.</param>
/// <param name="Rate">The only rate to try; null to search for the highest.</param>
/// <param name="IsCacheOnly">Whether the cold limit leaves out a process's own memory.</param>
internal sealed record RealisticOptions(
    int Entries = 20_000_000, int HoldSeconds = 600, int? Rate = null, bool IsCacheOnly = false)
{
    /// <summary>Where made states are kept for later runs; null to keep none.</summary>
    internal string? Folder { get; init; }

    /// <summary>Adds the options to a command, and returns what reads them.</summary>
    internal static Func<ParseResult, RealisticOptions> AddTo(Command command)
    {
        RealisticOptions usual = new();
        Option<int?> entries = Add("--state", $"accounts and slots; by default {usual.Entries}", 100_000, 200_000_000);
        Option<int?> hold = Add("--hold", $"seconds that a rate must hold; by default {usual.HoldSeconds}", 5, 3600);
        Option<int?> rate = Add("--tps", "try only this rate, and judge no ratio", 1, 100_000);
        Option<bool> cacheOnly = new("--cache-only")
        {
            Description = "For realistic: limit only the page cache, since a node's heap is larger than a small state",
        };
        Option<DirectoryInfo?> folder = new("--folder")
        {
            Description = "For realistic: keeps the made state, so that a later run of the same size only copies it",
        };
        command.Add(cacheOnly);
        command.Add(folder);
        return parsed => new RealisticOptions(
            parsed.GetValue(entries) ?? usual.Entries,
            parsed.GetValue(hold) ?? usual.HoldSeconds,
            parsed.GetValue(rate),
            parsed.GetValue(cacheOnly))
        {
            Folder = parsed.GetValue(folder)?.FullName,
        };

        Option<int?> Add(string name, string meaning, int least, int most)
        {
            Option<int?> option = new(name) { Description = $"For realistic: {meaning}" };
            option.Validators.Add(result =>
            {
                if (result.Tokens is [var given] && !(int.TryParse(given.Value, out int n) && n >= least && n <= most))
                {
                    result.AddError($"{name} takes {least} to {most}.");
                }
            });
            command.Add(option);
            return option;
        }
    }
}
