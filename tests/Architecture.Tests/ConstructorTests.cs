using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

/// <summary>A class that needs more than ten parts has more than one job.</summary>
public sealed partial class ConstructorTests
{
    private const int MaxParameters = 10;

    [Fact]
    public void No_constructor_of_consensus_or_the_replica_has_more_than_ten_parameters() => Assert.Empty(
        SourceFile.Of("Consensus").Concat(SourceFile.Of("Batches")).Concat(SourceFile.Of("Replica"))
            .SelectMany(static file => Constructors(file.Text))
            .Where(static one => one.Parameters > MaxParameters).Select(static one => one.Type));

    [Theory]
    [InlineData("internal sealed class One<T>(int a, Func<int, (int, T)> b, int[,] c) : Base(a, b);", 3)]
    [InlineData("public readonly record struct One(\n    int A, // First, and only.\n    int B = 0);", 2)]
    [InlineData("class One\n{\n    private One(int a) => Call(a, a);\n\n    internal Two Make(int a, int b);\n}", 1)]
    public void Parameters_are_counted_in_each_form_of_a_constructor(string code, int parameters) =>
        Assert.Equal([("One", parameters)], Constructors(code));

    private static IEnumerable<(string Type, int Parameters)> Constructors(string code) => Constructor()
        .Matches(Regex.Replace(code, "//.*", ""))
        .Select(static found => (found.Groups["type"].Value, found.Groups["comma"].Captures.Count + 1));

    // The group "inner" is a stack of open brackets, inside which a comma separates no parameters.
    [GeneratedRegex("""
        \b(?:class|struct|record|public|internal|protected|private)\s+(?<type>[A-Z]\w*)(?:<[\w,\s]+>)?
        \((?> (?<inner>[(<\[]) | (?<-inner>[)>\]]) | (?(inner),|(?<comma>,)) | [^(),<>\[\]]+ )*\)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Constructor();
}
