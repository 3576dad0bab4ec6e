using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

public sealed partial class DutyTests
{
    [Fact]
    public void The_duty_runner_knows_neither_orleans_nor_the_rest_of_grains()
    {
        string[] runner = Sources(static _ => true, "Grains/Duties/");
        Assert.Contains("Grains/Duties/DutyRunner.cs", runner);
        Assert.Empty(Sources(Runtime().IsMatch, "Grains/Duties/"));
    }

    [Fact]
    public void Only_gossip_is_sent_and_forgotten() => Assert.Equal(
        [
            "Grains/Batches/CertifiedBatches.cs",
            "Grains/Feed/AnchoredTransaction.cs",
            "Grains/Feed/FeedSender.cs",
            "Grains/Feed/Peers.cs",
            "Grains/Feed/TransactionGossip.cs",
        ],
        Sources(Forgotten().IsMatch, "Grains/"));

    private static string[] Sources(Func<string, bool> matches, string folder) =>
    [
        .. Repository.SourceFiles("Grains")
            .Where(source => matches(File.ReadAllText(source)))
            .Select(Repository.Relative)
            .Where(path => path.StartsWith(folder, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal),
    ];

    [GeneratedRegex(@"Orleans|Grain(?!s\.Duties)|Silo")]
    private static partial Regex Runtime();

    [GeneratedRegex(@"\.Forget\([\w.]*[lL]ogger\)")]
    private static partial Regex Forgotten();
}
