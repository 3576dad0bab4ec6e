using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

/// <summary>What a C# file declares and names, read from its text.</summary>
/// <param name="Path">Its path in its project, with forward slashes.</param>
/// <param name="Text">Its content.</param>
internal sealed partial record SourceFile(string Path, string Text)
{
    /// <summary>The project's top folder that holds the file; a dot for the project's own folder.</summary>
    /// <remarks>Nothing uses a program's entry point, so it counts as a folder of its own.</remarks>
    public string Folder => Path.Split('/') is [var folder, _, ..] ? folder : Path == "Program.cs" ? Path : ".";

    /// <summary>Its namespace; empty where it has none.</summary>
    public string Namespace { get; } = NamespaceLine().Match(Text).Groups[1].Value;

    /// <summary>The names of its top-level types.</summary>
    public IEnumerable<string> Types => Declaration().Matches(Text).Select(static type => type.Groups[2].Value);

    /// <summary>The full names of its public top-level types.</summary>
    public IEnumerable<string> PublicTypes => Declaration().Matches(Text)
        .Where(static type => type.Groups[1].Value == "public")
        .Select(type => $"{Namespace}.{type.Groups[2].Value}");

    /// <summary>The names in its code that can be types.</summary>
    public IEnumerable<string> Names =>
        UnqualifiedName().Matches(NoCode().Replace(Text, " ")).Select(static name => name.Value).Distinct();

    /// <summary>The files of a project.</summary>
    public static SourceFile[] Of(string project) =>
    [
        .. Repository.SourceFiles(project).Select(file => new SourceFile(
            System.IO.Path.GetRelativePath(Repository.FolderOf(project), file).Replace('\\', '/'),
            File.ReadAllText(file))),
    ];

    /// <summary>Whether this file can name the types of another one without their namespace.</summary>
    public bool Sees(SourceFile other) =>
        $"{Namespace}.".StartsWith($"{other.Namespace}.", StringComparison.Ordinal)
        || other.Namespace is "Cloud.Protocol.Primitives" or "Cloud.Protocol.Transactions" // Imported everywhere.
        || Text.Contains($"using {other.Namespace};", StringComparison.Ordinal);

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();

    // Top-level types start in the first column.
    [GeneratedRegex(
        @"^(public|internal) [a-z ]*(?:class|struct|record|interface|enum|delegate .+?) ([A-Z]\w*)",
        RegexOptions.Multiline)]
    private static partial Regex Declaration();

    // Interpolated strings stay, since they hold code.
    [GeneratedRegex(
        @"^(?:using|namespace) [\w.]+;|""""""[\s\S]*?""""""|//.*|(?<!\$)""(?:[^""\\\n]|\\.)*""",
        RegexOptions.Multiline)]
    private static partial Regex NoCode();

    // A name after a single dot is a member; two dots are a range or a spread.
    [GeneratedRegex(@"(?<!(?<!\.)\.)\b[A-Z]\w*")]
    private static partial Regex UnqualifiedName();
}
