using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

/// <summary>Links between pages, and the pages that programs, scripts and alerts name.</summary>
public sealed partial class LinkTests
{
    private static readonly string[] Unsearched = ["node_modules", "artifacts", "dist", "data", "builder-data", ".git"];

    private static readonly string[] Sources =
        [".cs", ".sh", ".mjs", ".ts", ".sol", ".json", ".yaml", ".yml", ".service", ".bicep", ".html", ".md"];

    [Fact]
    public void Every_link_of_a_page_leads_to_a_file_and_its_heading() => Assert.Empty(
        from page in Files(Repository.Root)
        where page.EndsWith(".md", StringComparison.Ordinal)
        from Match link in Link().Matches(Prose(page))
        where !Leads(page, link.Groups[1].Value)
        select $"{Repository.Relative(page)}: {link.Groups[1].Value}");

    [Fact]
    public void Every_page_that_a_program_a_script_or_an_alert_names_exists() => Assert.Empty(
        from file in Files(Repository.Root)
        where Sources.Contains(Path.GetExtension(file))
        from Match named in NamedPage().Matches(File.ReadAllText(file))
        where !Leads(Path.Combine(Repository.Root, "README.md"), named.Value)
        select $"{Repository.Relative(file)}: {named.Value}");

    [Fact]
    public void The_table_of_contents_has_every_page()
    {
        string docs = Path.Combine(Repository.Root, "docs");
        string contents = File.ReadAllText(Path.Combine(docs, "README.md"));
        Assert.Empty(
            from file in Files(docs)
            let page = Path.GetRelativePath(docs, file)
            where page.EndsWith(".md", StringComparison.Ordinal) && page != "README.md"
            where !contents.Contains($"]({page})", StringComparison.Ordinal)
            select page);
    }

    private static IEnumerable<string> Files(string folder) => Directory.EnumerateFiles(folder).Concat(
        Directory.EnumerateDirectories(folder)
            .Where(static inner => !Unsearched.Contains(Path.GetFileName(inner)))
            .SelectMany(Files));

    private static string Prose(string page) => Code().Replace(File.ReadAllText(page), "");

    private static bool Leads(string page, string link)
    {
        string[] parts = link.Split('#');
        string target = parts[0].Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, parts[0]);
        return Path.Exists(target) && (parts.Length == 1 || Heading().Matches(Prose(target)).Any(heading =>
            Punctuation().Replace(heading.Groups[1].Value, "").Replace(' ', '-')
                .Equals(parts[1], StringComparison.OrdinalIgnoreCase)));
    }

    [GeneratedRegex(@"\]\((?![a-z]+:)([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\bdocs/[\w/-]+\.md(#[\w-]+)?")]
    private static partial Regex NamedPage();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Code();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
