using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

public sealed partial class DutyTests
{
    [Fact]
    public void The_duty_runner_knows_neither_orleans_nor_the_rest_of_grains()
    {
        Assert.Contains("Duties/DutyRunner.cs", Sources(static _ => true, "Duties/"));
        Assert.Empty(Sources(Runtime().IsMatch, "Duties/"));
        Assert.Empty(Sources(Runtime().IsMatch, "Consensus/Duties/"));
    }

    [Fact]
    public void Only_the_runner_has_a_background_service() => Assert.Equal(
        ["Duties/HostedDuties.cs"],
        Sources(static text => text.Contains("BackgroundService", StringComparison.Ordinal), ""));

    [Fact]
    public void Only_gossip_is_sent_and_forgotten() => Assert.Equal(
        [
            "Consensus/Cluster/GossipQueues.cs",
            "Consensus/Cluster/ProposalRelay.cs",
            "Consensus/Cluster/TransactionGossip.cs",
            "Consensus/Feed/AnchoredTransaction.cs",
            "Silo/Transports/FeedSender.cs",
        ],
        Sources(Forgotten().IsMatch, ""));

    private static string[] Sources(Func<string, bool> matches, string folder) =>
    [
        .. Repository.ProductProjects.Keys.SelectMany(Repository.SourceFiles)
            .Where(source => matches(File.ReadAllText(source)))
            .Select(Repository.Relative)
            .Where(path => path.StartsWith(folder, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal),
    ];

    [GeneratedRegex(@"Orleans|Grain|Silo(?!Turns)")]
    private static partial Regex Runtime();

    [GeneratedRegex(@"\.Forget\([\w.]*[dD]uties\)")]
    private static partial Regex Forgotten();
}
