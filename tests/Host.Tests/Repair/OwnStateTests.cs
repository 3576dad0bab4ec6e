using Cloud.Replica.Chain;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;

namespace Cloud.Host.Tests.Repair;

/// <summary>A node without snapshots, which does not execute its chain from block 0 again.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
[Collection(nameof(StoppedChain))]
public sealed class OwnStateTests(StoppedChain chain)
{
    private const string Begins = "The node begins with its own state";

    internal static Dictionary<string, string?> ShortHistory =>
        new() { ["Silo:StateHistory"] = "64", ["Silo:BlockHistory"] = "64" };

    [Fact]
    public async Task A_repair_begins_with_a_proven_state_of_the_node_and_not_with_block_0()
    {
        string folder = chain.Copy("own-state");
        await StoppedChain.RunAsync(
            folder,
            static host => StoppedChain.UntilAsync(() => host.Replica.View is { Oldest: > 0, OldestState: > 0 }, host),
            ShortHistory);

        // The replica's state gives a new follower, and then a new replica from the folder that is set aside.
        foreach (string lost in (string[])["follower", "replica/journal", "replica/journal"])
        {
            Directory.Delete(Path.Combine(folder, lost), recursive: true);
            List<string> said = await StoppedChain.RunAsync(folder, ProvesAgainAsync, ShortHistory);
            Assert.Single(said, line => line.StartsWith(Begins, StringComparison.Ordinal));
        }

        Assert.Single(Directory.GetDirectories(Path.Combine(folder, RepairLog.FolderName)));
    }

    [Fact]
    public async Task After_a_prune_an_archive_goes_back_to_the_last_proof_and_keeps_its_old_states()
    {
        string folder = chain.Copy("own-archive");
        StoppedChain.Skip(folder, TimeSpan.FromMinutes(30));
        List<string> said = await StoppedChain.RunAsync(
            folder,
            async host =>
            {
                await StoppedChain.UntilAsync(
                    () => host.Replica.FindReport(chain.Unproven)?.History.Any(
                        static step => step.Broken is BreakReason.DataLost) == true,
                    host);
                await StoppedChain.ProbeAsync(host, static status => status is TransactionStatus.Proven);
                await StoppedChain.UntilAsync(() => !host.Replica.View.LacksOldBlocks, host);
                ReplicaView view = host.Replica.View;
                ulong created = view.FindTransaction(chain.First)!.Block.Number;
                Assert.Equal(
                    [0UL, 1],
                    new[] { created - 1, created }
                        .Select(block => view.FindState(block)!.GetStorage(StoppedChain.Contract, 0).U0));
            },
            new() { ["Silo:Archive"] = "true" });
        Assert.Single(said, line => line.StartsWith(Begins, StringComparison.Ordinal));
    }

    private static async Task ProvesAgainAsync(RollupHost host)
    {
        await StoppedChain.UntilAsync(() => host.Replica.Synced.IsCompleted, host);
        ulong built = host.Replica.View.Latest.Number;
        await StoppedChain.UntilAsync(() => host.Replica.View.Tips.Proven.Number > built, host);
        await StoppedChain.ProbeAsync(host, static status => status is not TransactionStatus.Pending);
        Assert.True(host.Replica.View.OldestState > 0);

        // The old folders are judged within a slot after the old blocks are back.
        await StoppedChain.UntilAsync(() => !host.Replica.View.LacksOldBlocks, host);
        ulong? slot = host.Replica.View.CheckpointedSlot;
        await StoppedChain.UntilAsync(() => host.Replica.View.CheckpointedSlot > slot + 1, host);
    }
}
