using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

public sealed partial class FolderCycleTests
{
    [Theory]
    [InlineData("Consensus")]
    [InlineData("Grains")]
    public void The_folders_of_a_project_form_no_cycle(string project)
    {
        Dictionary<string, string[]> uses = FoldersOf(project);
        Assert.Contains(uses.Values, used => used.Length > 0);
        Assert.Empty(Unordered(uses));
    }

    [Fact]
    public void A_cycle_through_three_folders_is_found() => Assert.Equal(
        ["A uses B", "B uses C", "C uses A"],
        Unordered(new() { ["A"] = ["B"], ["B"] = ["C"], ["C"] = ["A", "D"], ["D"] = [] }));

    /// <summary>For each folder, the others whose namespace it names. Unused usings fail the build.</summary>
    private static Dictionary<string, string[]> FoldersOf(string project)
    {
        ILookup<string, string> sources = Repository.SourceFiles(project)
            .ToLookup(source => Repository.Relative(source).Split('/')[1], File.ReadAllText);

        // A released type keeps a namespace that is not its folder's.
        ILookup<string, string> folders = sources
            .SelectMany(folder => folder, (folder, text) => (folder.Key, Declared().Match(text).Groups[1].Value))
            .ToLookup(pair => pair.Value, pair => pair.Key);
        return sources.ToDictionary(
            folder => folder.Key,
            folder => folder
                .SelectMany(text => Named().Matches(text))
                .SelectMany(name => folders[name.Value])
                .Except([folder.Key])
                .ToArray());
    }

    /// <summary>Removes folders that use no remaining one. What stays is in a cycle, or uses one.</summary>
    private static string[] Unordered(Dictionary<string, string[]> uses)
    {
        while (uses.Keys.FirstOrDefault(folder => !uses[folder].Any(uses.ContainsKey)) is { } leaf)
        {
            uses.Remove(leaf);
        }

        return [.. uses.Select(pair => $"{pair.Key} uses {string.Join(", ", pair.Value.Where(uses.ContainsKey))}")];
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Declared();

    [GeneratedRegex(@"\bCloud\.\w+\.\w+")]
    private static partial Regex Named();
}
