using System.Text.RegularExpressions;
using Cloud.Harness;

namespace Cloud.Host.Tests.Reference;

/// <summary>
/// A page of docs/reference. The program gives its rows and what it knows of each. The explanation of a row is
/// written on the page, and stays when the page is rewritten.
/// </summary>
internal sealed partial class ReferencePage(string name)
{
    private const string Unexplained = "EXPLAIN THIS";

    private readonly string _file = Path.Combine(Checkout.Root, "docs", "reference", name);
    private string? _text;

    private string Text => _text ??= File.ReadAllText(_file);

    /// <summary>Makes text fit into a cell of a table.</summary>
    public static string Cell(string? text) => string.Join(' ', (text ?? "").Split('\n'))
        .Replace("|", "\\|", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal);

    /// <summary>Writes a table.</summary>
    public static string TableOf(string[] columns, IEnumerable<string[]> rows) => string.Concat(
        rows.Prepend([.. columns.Select(static _ => "---")]).Prepend(columns)
            .Select(static cells => $"| {string.Join(" | ", cells)} |\n"));

    /// <summary>The cells of the table under a heading, by the first cell of their row.</summary>
    public Dictionary<string, string[]> Rows(string heading) => Table(heading).Value.Split('\n')
        .Skip(2).Where(static line => line.Length > 0)
        .Select(static line => Border().Split(line)[1..^1].Select(static cell => cell.Trim()).ToArray())
        .ToDictionary(static cells => cells[0]);

    /// <summary>Replaces the table under a heading. A cell that is null keeps what the page has there.</summary>
    public void SetTable(string heading, string[] columns, IEnumerable<string?[]> rows)
    {
        if (!Table(heading).Success)
        {
            _text = $"{Text}\n## {heading}\n\n{TableOf(columns, [])}";
        }

        Dictionary<string, string[]> old = Rows(heading);
        Group table = Table(heading);
        IEnumerable<string[]> filled = rows.Select(row =>
            row.Select((cell, column) => cell ?? old.GetValueOrDefault(row[0]!)?[column] ?? Unexplained).ToArray());
        _text = Text[..table.Index] + TableOf(columns, filled) + Text[(table.Index + table.Length)..];
    }

    /// <summary>Replaces everything from the first section on.</summary>
    public void SetSections(string sections) => _text = $"{Text.Split("\n## ")[0]}\n{sections}";

    /// <summary>Fails if the file is stale. Under scripts/reference.sh it rewrites the file instead.</summary>
    public void Check()
    {
        if (Environment.GetEnvironmentVariable("REWRITE_REFERENCE") == "1")
        {
            File.WriteAllText(_file, Text);
        }

        Assert.True(File.ReadAllText(_file) == Text, $"docs/reference/{name} is stale: run scripts/reference.sh.");
        Assert.False(
            Text.Contains(Unexplained, StringComparison.Ordinal),
            $"docs/reference/{name} has a new row: write what it means in the place of '{Unexplained}'.");
    }

    private Group Table(string heading) => Regex.Match(
        Text, $@"^## {Regex.Escape(heading)}\n(?:(?!## |\|).*\n)*(?<table>(?:\|.*\n)+)", RegexOptions.Multiline)
        .Groups["table"];

    [GeneratedRegex(@"(?<!\\)\|")]
    private static partial Regex Border();
}
