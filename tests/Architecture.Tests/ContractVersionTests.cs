using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

public sealed partial class ContractVersionTests
{
    [Fact]
    public void Only_start_up_code_refers_to_the_older_contracts() => Assert.Equal(
        ["Cli/Commands/CloudCommand.cs", "Host/Program.cs", "Silo/Hosting/RollupHost.cs", "Silo/Hosting/RollupNode.cs"],
        Repository.ProductProjects.Keys.Except(["Legacy"]).SelectMany(Repository.SourceFiles)
            .Where(source => LegacyUse().IsMatch(File.ReadAllText(source)))
            .Select(Repository.Relative).Order(StringComparer.Ordinal));

    [Fact]
    public void Only_legacy_embeds_released_contracts() => Assert.Equal(
        ["Legacy"],
        Repository.ProductProjects
            .Where(static project => project.Value.ToString().Contains("contracts/released", StringComparison.Ordinal))
            .Select(static project => project.Key));

    [Fact]
    public void Only_legacy_and_the_migrations_name_a_version_of_the_contracts() => Assert.Empty(
        from project in Repository.ProductProjects.Keys.Except(["Legacy", "Migrations"])
        from source in Repository.SourceFiles(project)
        from line in File.ReadLines(source)
        where NamesVersion(line)
        select $"{Repository.Relative(source)}: {line.Trim()}");

    [Theory]
    [InlineData("/// <summary>Null before contract version 3.</summary>", true)]
    [InlineData("bool _isVersion2;", true)]
    [InlineData("if (deployed.Version >= 3)", true)]
    [InlineData("contract is { Version: 2 }", true)]
    [InlineData("ContractVersions.Of(3)", true)]
    [InlineData("Load(\"Rollup.2\")", true)]
    [InlineData("ContractVersions.Of(version)", false)]
    [InlineData("a keystore of version 3", false)]
    public void A_version_is_named_by_a_word_a_comparison_or_a_file(string line, bool isNamed) =>
        Assert.Equal(isNamed, NamesVersion(line));

    private static bool NamesVersion(string line) => NumberedVersion().IsMatch(line) && !OtherSubject().IsMatch(line);

    [GeneratedRegex(@"\bCloud\.Legacy\b|\bOlderContracts\b")]
    private static partial Regex LegacyUse();

    [GeneratedRegex(@"[Vv]ersions? ?[1-9]|\bVersion(:| is| [<>=!]=| [<>]) [<>= ]*[1-9]|ContractVersions\.Of\(\d"
        + @"|""[A-Z]\w+\.\d""")]
    private static partial Regex NumberedVersion();

    /// <summary>Other things that have versions. <see cref="StoredFormatTests"/> covers the migrations.</summary>
    [GeneratedRegex("[Kk]eystore|IETF|format version|Migrations")]
    private static partial Regex OtherSubject();
}
