using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

/// <summary>
/// Several folders of Replica share a released namespace, so these tests read the type names in the code.
/// </summary>
public sealed partial class ReplicaFolderTests
{
    /// <summary>A folder may use only the folders before it, which rules out cycles.</summary>
    private static readonly string[] Order =
    [
        "Work", "Turns", "Verdicts", "ForkChoice", "Feed", "Batches", "Statuses", "Blocks", "Options", "Views",
        "Events", "Journal", "Head", "Sync", "Attestation", "Settling", "Import", "Production", "Ingress", "Recovery",
        "Snapshots", "Node",
    ];

    private static readonly Source[] Sources =
    [
        .. Repository.SourceFiles("Replica")
            .Select(file => new Source(Repository.Relative(file), File.ReadAllText(file))),
    ];

    [Fact]
    public void The_order_lists_exactly_the_folders_of_the_replica() =>
        Assert.Equal(
            Order.Order(StringComparer.Ordinal),
            Sources.Select(source => source.Folder).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    public void A_folder_uses_only_the_folders_before_it() => Assert.Empty(Violations(Sources));

    [Theory]
    [InlineData("Top field;", true)]
    [InlineData("string name = nameof(Top);", true)]
    [InlineData("string url = \"http://host\"; Top field;", true)]
    [InlineData("// Top", false)]
    [InlineData("string text = \"Top\";", false)]
    [InlineData("int member = other.Top;", false)]
    public void A_type_of_a_later_folder_is_a_violation_only_in_code(string line, bool isViolation)
    {
        Source[] sources =
        [
            new("Replica/Node/Top.cs", "internal sealed record class Top(Bottom Bottom);"),
            new("Replica/Work/Bottom.cs", $"internal sealed class Bottom\n{{\n    {line}\n}}"),
        ];
        string[] expected = isViolation ? ["Replica/Work/Bottom.cs uses Top of Node"] : [];
        Assert.Equal(expected, Violations(sources));
    }

    private static string[] Violations(Source[] sources)
    {
        ILookup<string, string> folders = sources
            .SelectMany(source => Declaration().Matches(source.Text).Select(type => (type, source.Folder)))
            .ToLookup(found => found.type.Groups[1].Value, found => found.Folder, StringComparer.Ordinal);
        return
        [
            .. from source in sources
            let code = CommentOrString().Replace(source.Text, " ")
            from name in UnqualifiedName().Matches(code).Select(match => match.Value).Distinct()
            from folder in folders[name].Distinct()
            where Array.IndexOf(Order, folder) > Array.IndexOf(Order, source.Folder)
            select $"{source.Path} uses {name} of {folder}",
        ];
    }

    // Top-level types only: they start in the first column.
    [GeneratedRegex(
        @"^(?:public|internal) [a-z ]*(?:class|struct|record|interface|enum) ([A-Z]\w*)",
        RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"//.*|""(?:[^""\\\n]|\\.)*""", RegexOptions.CultureInvariant)]
    private static partial Regex CommentOrString();

    // A name after a single dot is a member; two dots are a range or a spread.
    [GeneratedRegex(@"(?<!(?<!\.)\.)\b[A-Z]\w*", RegexOptions.CultureInvariant)]
    private static partial Regex UnqualifiedName();

    private sealed record Source(string Path, string Text)
    {
        public string Folder => Path.Split('/')[1];
    }
}
