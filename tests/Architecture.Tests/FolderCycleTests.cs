namespace Cloud.Architecture.Tests;

public sealed class FolderCycleTests
{
    public static TheoryData<string> Projects => [.. Repository.ProductProjects.Keys];

    [Theory]
    [MemberData(nameof(Projects))]
    public void The_folders_of_a_project_form_no_cycle(string project)
    {
        string[] cycles = Cycles(SourceFile.Of(project));
        Assert.True(cycles.Length == 0, string.Join('\n', cycles));
    }

    [Fact]
    public void A_cycle_through_three_folders_is_found() => Assert.Equal(
        ["A uses B: Two", "B uses C: Three", "C uses A: One"],
        Cycles(
        [
            Class("A", "One", "Two field;"), Class("B", "Two", "Three field;"), Class("C", "Three", "One x; Four y;"),
            Class("D", "Four", ""), Class("E", "Five", "One field;"),
        ]));

    [Theory]
    [InlineData("Top field;", true)]
    [InlineData("string name = nameof(Top);", true)]
    [InlineData("string url = \"http://host\"; Top field;", true)]
    [InlineData("// Top", false)]
    [InlineData("string text = \"Top\";", false)]
    [InlineData("int member = other.Top;", false)]
    public void A_type_counts_as_used_only_in_code(string line, bool isUse) =>
        Assert.Equal(isUse, Cycles([Class("A", "Top", "Bottom field;"), Class("B", "Bottom", line)]).Length > 0);

    private static SourceFile Class(string folder, string name, string line) =>
        new($"{folder}/{name}.cs", $"namespace Cloud;\ninternal sealed class {name}\n{{\n    {line}\n}}");

    /// <summary>Removes the uses that begin or end a chain. What stays is in a cycle, or between two.</summary>
    private static string[] Cycles(SourceFile[] sources)
    {
        ILookup<string, SourceFile> declared = sources
            .SelectMany(source => source.Types, (source, type) => (source, type))
            .ToLookup(pair => pair.type, pair => pair.source);
        List<(string From, string To, string Type)> uses =
        [
            .. from source in sources
            from name in source.Names
            from other in declared[name]
            where other.Folder != source.Folder && source.Sees(other)
            select (source.Folder, other.Folder, name),
        ];
        int removed;
        do
        {
            HashSet<string> users = [.. uses.Select(use => use.From)];
            HashSet<string> used = [.. uses.Select(use => use.To)];
            removed = uses.RemoveAll(use => !users.Contains(use.To) || !used.Contains(use.From));
        }
        while (removed > 0);

        return
        [
            .. uses.Distinct().GroupBy(use => $"{use.From} uses {use.To}", use => use.Type)
                .Select(group => $"{group.Key}: {string.Join(", ", group)}"),
        ];
    }
}
