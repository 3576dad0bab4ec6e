using Cloud.Execution.State;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Microsoft.Win32.SafeHandles;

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

    private static Dictionary<string, string?> Archive => new() { ["Silo:Archive"] = "true" };

    [Fact]
    public async Task A_repair_begins_with_a_proven_state_of_the_node_and_not_with_block_0()
    {
        string folder = chain.Copy("own-state");
        await StoppedChain.RunAsync(
            folder,
            static host => StoppedChain.UntilAsync(() => host.Replica.View is { Oldest: > 0, OldestState: > 0 }, host),
            ShortHistory);

        Action[] mishaps =
        [
            () => DamageFreeList(FileOf(folder, ReplicaFolder.BlocksOf, "data.mdb")),
            () => Lose(folder, "replica/journal", "watcher"),
        ];
        foreach ((int round, Action mishap) in mishaps.Index())
        {
            mishap();
            List<string> said =
                await StoppedChain.RunAsync(folder, host => ProvesAgainAsync(host, (ulong)round), ShortHistory);
            Assert.True(
                said.Count(line => line.StartsWith(Begins, StringComparison.Ordinal)) == 1,
                $"Mishap {round}: {string.Join('\n', said)}");
        }

        Assert.Single(Directory.GetDirectories(Path.Combine(folder, RepairLog.FolderName)));

        // The node has no second state, so the loss of this one costs the whole chain's execution.
        File.WriteAllBytes(FileOf(folder, ReplicaFolder.StateOf, "CURRENT"), [1]);
        Assert.DoesNotContain(
            await StoppedChain.RunAsync(folder, host => ProvesAgainAsync(host, (ulong)mishaps.Length), ShortHistory),
            line => line.StartsWith(Begins, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_damaged_archive_begins_at_block_0_only_if_it_has_lost_a_state(bool isStateIntact)
    {
        string folder = chain.Copy($"damaged-archive-{isStateIntact}");
        Lose(folder, "replica/journal", "watcher");
        if (!isStateIntact)
        {
            // Only the history has the first balance of the sender, which no proven state needs.
            StoppedChain.FlipInState(folder, FirstBalanceOf(folder), column: "history");
        }

        List<string> said = await StoppedChain.RunAsync(folder, HasOldStatesAsync, Archive);
        Assert.Equal(isStateIntact, said.Exists(line => line.StartsWith(Begins, StringComparison.Ordinal)));
        Assert.Equal(!isStateIntact, said.Exists(line => line.Contains("from block 0", StringComparison.Ordinal)));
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
                await HasOldStatesAsync(host);
            },
            Archive);
        Assert.Single(said, line => line.StartsWith(Begins, StringComparison.Ordinal));
    }

    private static string FileOf(string folder, Func<string, string> storeOf, string name) =>
        Path.Combine(storeOf(Path.Combine(folder, ReplicaFolder.Name)), name);

    private static byte[] FirstBalanceOf(string folder)
    {
        string state = ReplicaFolder.StateOf(Path.Combine(folder, ReplicaFolder.Name));
        using WorldState world = WorldState.Open(state, new WorldStateOptions { IsReadOnly = true });
        Assert.True(world.TryGetSnapshot(0, out IStateReader? genesis));
        Assert.True(genesis!.TryGetAccount(StoppedChain.Sender.Address, out Account sender));
        byte[] balance = new byte[32];
        sender.Balance.WriteBigEndian(balance);
        return balance[^sender.Balance.ByteLength..];
    }

    private static void Lose(string folder, params string[] names) =>
        Array.ForEach(names, name => Directory.Delete(Path.Combine(folder, name), recursive: true));

    /// <summary>Both meta pages then name a root of the free pages that the file does not have.</summary>
    private static void DamageFreeList(string file)
    {
        const int FreeRootAt = 80;
        using SafeFileHandle handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write);
        RandomAccess.Write(handle, BitConverter.GetBytes(1L << 40), FreeRootAt);
        RandomAccess.Write(handle, BitConverter.GetBytes(1L << 40), Environment.SystemPageSize + FreeRootAt);
    }

    private static async Task ProvesAgainAsync(RollupHost host, ulong nonce)
    {
        await StoppedChain.UntilAsync(() => host.Replica.Synced.IsCompleted, host);
        ulong built = host.Replica.View.Latest.Number;
        await StoppedChain.UntilAsync(() => host.Replica.View.Tips.Proven.Number > built, host);
        await StoppedChain.ProbeAsync(host, static status => status is not TransactionStatus.Pending, nonce);
        Assert.True(host.Replica.View.OldestState > 0);

        // The old folders are judged within a slot after the old blocks are back.
        await StoppedChain.UntilAsync(() => !host.Replica.View.LacksOldBlocks, host);
        ulong? slot = host.Replica.View.CheckpointedSlot;
        await StoppedChain.UntilAsync(() => host.Replica.View.CheckpointedSlot > slot + 1, host);
    }

    private async Task HasOldStatesAsync(RollupHost host)
    {
        await StoppedChain.UntilAsync(
            () => host.Replica.Synced.IsCompleted && !host.Replica.View.LacksOldBlocks, host);
        ReplicaView view = host.Replica.View;
        ulong created = view.FindTransaction(chain.First)!.Block.Number;
        Assert.Equal(
            [0UL, 1],
            new[] { created - 1, created }
                .Select(block => view.FindState(block)!.GetStorage(StoppedChain.Contract, 0).U0));
    }
}
