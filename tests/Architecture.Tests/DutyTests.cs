using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

public sealed partial class DutyTests
{
    [Fact]
    public void The_duty_runner_knows_neither_orleans_nor_the_rest_of_grains()
    {
        Assert.Contains("Core/Duties/DutyRunner.cs", Sources(static _ => true, "Core/Duties/"));
        Assert.Empty(Sources(Runtime().IsMatch, "Core/Duties/"));
        Assert.Empty(Sources(Runtime().IsMatch, "Core/Consensus/Duties/"));
    }

    [Fact]
    public void Only_the_runner_has_a_background_service() => Assert.Equal(
        ["Core/Duties/HostedDuties.cs"],
        Sources(static text => text.Contains("BackgroundService", StringComparison.Ordinal), ""));

    [Fact]
    public void Only_gossip_is_sent_and_forgotten() => Assert.Equal(
        [
            "Core/Consensus/Cluster/GossipQueues.cs",
            "Core/Consensus/Cluster/ProposalRelay.cs",
            "Core/Consensus/Cluster/TransactionGossip.cs",
            "Core/Consensus/Feed/AnchoredTransaction.cs",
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

    [GeneratedRegex(@"\.Forget\([\w.]*([dD]uties|Runner)\)")]
    private static partial Regex Forgotten();
}
