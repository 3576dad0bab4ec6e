using Cloud.Execution.Blocks;
using Cloud.Migrations;
using Cloud.Replica.Views;
using Cloud.Testing;

namespace Cloud.Host.Tests.StoredData;

/// <summary>Stored folders that lack a part of their chain.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class HistoryTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private readonly string _folder = Directory.CreateTempSubdirectory("history").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Blocks_that_an_earlier_release_deleted_come_back_from_blobs_while_the_node_runs()
    {
        string data = await StoredFolder.UnpackAsync(1, _folder);
        new FolderMigration(data).Run();
        string blocks = Path.Combine(data, "replica", "chain", "blocks");
        string whole = Path.Combine(_folder, "whole");
        Directory.Move(blocks, whole);
        using BlockStore before = BlockStore.Open(whole);
        ulong head = before.Head!.Value;
        Assert.True(head > 1, $"only {head} blocks are stored");
        using (BlockStore pruned = BlockStore.Open(blocks))
        {
            pruned.Append(before.TryGetBlock(head)!, before.TryGetReceipts(head));
        }

        await using PreconfCloud cloud = await StartAsync(data);
        await UntilAsync(
            () => cloud.Replica.View.Oldest == 0 && !Directory.Exists(Path.Combine(data, "replica", "backfill")));
        ReplicaView view = cloud.Replica.View;
        for (ulong number = 0; number < head; number++)
        {
            BlockView block = view.FindBlock(number)!;
            Assert.Equal(before.TryGetBlock(number)!.Hash, block.Hash);
            Assert.Equal(before.TryGetReceipts(number).AsEnumerable(), block.Receipts);
            Assert.All(block.Transactions,
                included => Assert.Equal(number, view.FindTransaction(included.Hash)!.Block.Number));
        }
    }

    [Fact]
    public async Task Blocks_without_their_journal_are_set_aside_and_the_chain_comes_back_from_L1()
    {
        string data = await StoredFolder.UnpackAsync(1, _folder);
        Directory.Delete(Path.Combine(data, "replica", "journal"), recursive: true);
        await using PreconfCloud cloud = await StartAsync(data);

        // The folder's validators had signed up to slot 5.
        await UntilAsync(() => cloud.Replica.View is { Latest.Slot: > 5, Tips.Checkpointed.Number: >= 2 });
        Hash256 second = Hash256.Parse(StoredFolder.ExpectedOf(1).GetProperty("blocks")[2].GetString()!);
        Assert.Equal(second, cloud.Replica.View.FindBlock(2)!.Hash);
        string aside = Assert.Single(Directory.GetDirectories(Path.Combine(data, "set-aside")));
        Assert.True(File.Exists(Path.Combine(aside, "replica", "chain", "blocks", "data.mdb")));
    }

    private static Task<PreconfCloud> StartAsync(string data) =>
        PreconfCloud.StartAsync(new PreconfCloudOptions { DataFolder = data, Accounts = 0 }, Token);

    private static async Task UntilAsync(Func<bool> holds)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(Limit);
        using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(50));
        while (!holds())
        {
            await timer.WaitForNextTickAsync(limit.Token);
        }
    }
}
