using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

public sealed partial class StoredFormatTests
{
    [Fact]
    public void Only_start_up_code_refers_to_the_migrations() => Assert.Equal(
        [
            "Cli/Commands/ClaimCommand.cs", "Cli/Commands/DoctorCommand.cs", "Cli/Commands/RelayCommand.cs",
            "Cli/Commands/SnapshotCommand.cs", "Cli/Proving/ProverProcess.cs", "Silo/Hosting/HostServices.cs",
            "Silo/Hosting/RollupHost.cs", "Silo/Hosting/RollupNode.cs", "Silo/Providers/ClusterHostExtensions.cs",
        ],
        OtherSources().Where(source => MigrationsUse().IsMatch(File.ReadAllText(source)))
            .Select(Repository.Relative).Order(StringComparer.Ordinal));

    /// <summary>A store's format is a name with a number. A step that writes an older one is not the last.</summary>
    [Fact]
    public void Only_the_migrations_name_an_older_format_of_a_store()
    {
        Dictionary<string, int> newest = FormatsIn(Repository.SourceFiles("Migrations"))
            .GroupBy(static one => one.Name, static one => one.Number)
            .ToDictionary(static store => store.Key, static store => store.Max());
        Assert.NotEmpty(newest);
        Assert.Equal(
            newest.Select(static store => (store.Key, store.Value)).Order(),
            FormatsIn(OtherSources()).Where(one => newest.ContainsKey(one.Name)).Distinct().Order());
    }

    private static IEnumerable<string> OtherSources() =>
        Repository.ProductProjects.Keys.Except(["Migrations"]).SelectMany(Repository.SourceFiles);

    private static IEnumerable<(string Name, int Number)> FormatsIn(IEnumerable<string> sources) => sources
        .SelectMany(static source => Format().Matches(File.ReadAllText(source)))
        .Select(static found => (found.Groups[1].Value, found.Groups[2].Value[0] - '0'));

    [GeneratedRegex(@"\bMigrations[.;]")]
    private static partial Regex MigrationsUse();

    [GeneratedRegex("\"(grains|preconf-[a-z -]+)[ /](\\d)\"")]
    private static partial Regex Format();
}
