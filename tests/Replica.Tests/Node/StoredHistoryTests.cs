using Cloud.Ethereum.Blocks;
using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Replica.Recovery;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Simulation.Doubles;
using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Replica.Tests.Node;

public sealed class StoredHistoryTests : IDisposable
{
    private const ulong Blocks = 6;
    private static readonly ReplicaOptions Options = new() { Chain = new ChainOptions { SettleDepth = 1 } };
    private static readonly WorldStateOptions State = new() { SyncMode = LmdbSyncMode.None };
    private static readonly Replica.Statuses.TransactionStatus.Dropped Expired = new("it has expired");

    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time = new(NodeRollup.Start);
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_restarts_and_builds_on_although_its_journal_begins_in_pruned_blocks(bool keepsHeaders) =>
        VirtualRun.Run(_time, async () =>
    {
        using IChainStorage storage = keepsHeaders
            ? DiskChainStorage.Open(_folder.Path, State, keptBlocks: 1)
            : new MemoryChainStorage(historyBlocks: 2);
        TestNode node = await GrowAsync(storage);
        Assert.Equal(Blocks - 1, storage.Oldest);
        TipSet tips = node.Node.View.Tips;

        TestNode restarted = await node.RestartAsync(Options);
        Assert.Equal(tips, restarted.Node.View.Tips);
        await restarted.BuildAsync(2, 0);
        Assert.Equal(Blocks + 1, restarted.Node.View.Latest.Number);
    });

    [Fact]
    public void A_journal_without_its_blocks_is_refused_with_the_remedy_that_spares_the_keys() =>
        VirtualRun.Run(_time, async () =>
    {
        using MemoryChainStorage storage = new();
        using MemoryChainStorage empty = new();
        await GrowAsync(storage);

        // A new journal starts at the newest stored block.
        TestNode later = await TestNode.OpenAsync(_rollup, _time, storage);
        later.Node.Abort();
        StorageException refusal = await Assert.ThrowsAsync<StorageException>(
            () => TestNode.OpenAsync(_rollup, _time, empty, later.Journal));
        Assert.Equal(("The journal starts at block 6, which is not stored.", StorageRemedy.Rebuild),
            (refusal.Rule, refusal.Remedy));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_promise_below_a_snapshot_is_judged_when_the_history_is_back(int keptBlocks) =>
        VirtualRun.Run(_time, async () =>
    {
        List<BlockView> chain = await LoseOldBlocksAsync();
        (Hash256 kept, Hash256 lost) = (chain[1].Transactions[0].Hash, NodeRollup.Digest("lost"));
        Hash256 moved = chain[2].Transactions[0].Hash;
        string file = Path.Combine(_folder.Path, "promises");
        using (PromiseLog log = new(file))
        {
            Array.ForEach([kept, lost, moved], hash => log.Add(hash, PromisedBlock.Of(chain[1].Header)));
            log.Write();
        }

        using DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State, keptBlocks: keptBlocks);
        await using ReplicaNode node = (await TestNode.OpenAsync(_rollup, _time, storage)).Node;
        Assert.Equal(0, await node.BeginSyncAsync(file));
        Task<int> later = node.JudgeOldPromisesAsync([], null, CancellationToken.None);
        await node.L1MovedAsync(NodeRollup.L1(200, 20));
        Assert.Equal(0, await node.SyncAsync(200, [], TimeSpan.Zero));
        Assert.NotEqual(LostPromiseReports.Complete, node.LostPromiseReports);

        Restore(storage, [.. chain]);
        Assert.Equal(2, await later);
        Assert.Equal(LostPromiseReports.Complete, node.LostPromiseReports);
        Assert.IsNotType<Replica.Statuses.TransactionStatus.Dropped>(node.FindReport(moved)!.Status);
        Assert.IsType<BreakReason.DataLost>(Assert.Single(node.FindReport(lost)!.History).Broken);
    });

    [Fact]
    public void A_node_that_has_lost_no_promise_owes_no_report_while_its_history_is_missing() =>
        VirtualRun.Run(_time, async () =>
    {
        await LoseOldBlocksAsync();
        using DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State);
        await using ReplicaNode node = await SyncAsync(storage, Path.Combine(_folder.Path, "promises"), []);

        Assert.Equal(0, await node.JudgeOldPromisesAsync([], null, CancellationToken.None));

        Assert.Equal((true, LostPromiseReports.Complete), (node.View.LacksOldBlocks, node.LostPromiseReports));
    });

    [Fact]
    public void An_accepted_transaction_is_not_lost_while_a_block_below_a_snapshot_may_have_it() =>
        VirtualRun.Run(_time, async () =>
    {
        List<BlockView> chain = await LoseOldBlocksAsync();
        (Hash256 included, Hash256 lost) = (chain[1].Transactions[0].Hash, NodeRollup.Digest("lost"));
        string file = Path.Combine(_folder.Path, "promises");
        using (PromiseLog log = new(file))
        {
            Array.ForEach([included, lost], hash => log.Add(hash, PromisedBlock.Accepted));
            log.Write();
        }

        using DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State);
        await using ReplicaNode node = await SyncAsync(storage, file, []);
        Restore(storage, [.. chain]);
        Assert.Equal(1, await node.JudgeOldPromisesAsync([], null, CancellationToken.None));
        Assert.IsNotType<Replica.Statuses.TransactionStatus.Dropped>(node.FindReport(included)!.Status);
        Assert.IsType<Replica.Statuses.TransactionStatus.Dropped>(node.FindReport(lost)!.Status);
    });

    [Fact]
    public void A_node_that_prunes_recalls_an_old_drop_unless_a_pruned_block_has_the_transaction() =>
        VirtualRun.Run(_time, async () =>
    {
        Transaction included = _rollup.Send(_rollup.Accounts[0], 0);
        Transaction expired = _rollup.Send(_rollup.Accounts[1], 0);
        string aside = await DropInFormerFolderAsync(included, expired);
        using DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State, keptBlocks: 1);
        (await GrowAsync(storage)).Node.Abort();

        await using ReplicaNode node = await SyncAsync(storage, Path.Combine(_folder.Path, "promises"), [aside]);

        Assert.Equal(1UL, node.View.FindPrunedTransaction(included.Hash));
        Assert.Null(node.FindReport(included.Hash));
        Assert.Equal(Expired, node.FindReport(expired.Hash)?.Status);
    });

    [Fact]
    public void A_handed_over_transaction_of_a_pruned_block_is_not_dropped() => VirtualRun.Run(_time, async () =>
    {
        using DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State, keptBlocks: 1);
        await using ReplicaNode node = (await GrowAsync(storage)).Node;
        Transaction included = _rollup.Send(_rollup.Accounts[0], 0);
        Assert.Equal(1UL, node.View.FindPrunedTransaction(included.Hash));

        await node.ReportDroppedAsync(included.Raw.Memory, default, "nonce too low");

        Assert.Null(node.FindReport(included.Hash));
    });

    [Fact]
    public void A_drop_below_a_snapshot_is_recalled_when_the_history_shows_that_no_block_has_the_transaction() =>
        VirtualRun.Run(_time, async () =>
    {
        Transaction included = _rollup.Send(_rollup.Accounts[0], 0);
        Transaction expired = _rollup.Send(_rollup.Accounts[1], 0);
        string aside = await DropInFormerFolderAsync(included, expired);
        List<BlockView> chain = await LoseOldBlocksAsync();
        using DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State);
        ulong missing = storage.MissingBlocks;
        await using ReplicaNode node = await SyncAsync(storage, Path.Combine(_folder.Path, "promises"), [aside]);
        Assert.All([included, expired], one => Assert.Null(node.FindReport(one.Hash)));

        Restore(storage, [.. chain]);
        Assert.Equal(0, await node.JudgeOldPromisesAsync([(aside, missing)], null, CancellationToken.None));

        Assert.IsNotType<Replica.Statuses.TransactionStatus.Dropped>(node.FindReport(included.Hash)!.Status);
        Assert.Equal(Expired, node.FindReport(expired.Hash)?.Status);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Each_block_of_a_former_chain_is_reported_once_also_below_a_snapshot(int keptBlocks) =>
        VirtualRun.Run(_time, async () =>
    {
        List<BlockView> chain = await LoseOldBlocksAsync();
        string aside = Path.Combine(_folder.Path, "aside");
        Transaction[] former = [.. Enumerable.Range(0, 3).Select(i => _rollup.Send(_rollup.Accounts[1], (ulong)i))];
        using (BlockStore store = BlockStore.Open(ReplicaFolder.BlocksOf(aside), LmdbSyncMode.None))
        {
            // It leaves the present chain after block 1, and ends above the snapshot.
            chain[..2].ForEach(block => store.Append(new Block(block.Header, block.Transactions), block.Receipts));
            BlockHeader header = chain[1].Header;
            foreach (Transaction transaction in former)
            {
                header = header with
                {
                    Number = header.Number + 1,
                    ParentHash = header.ComputeHash(),
                    TransactionsRoot = Block.TransactionsRootOf([transaction]),
                };
                store.Append(new Block(header, [transaction]), chain[1].Receipts);
            }
        }

        using DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State, keptBlocks: keptBlocks);
        ulong missing = storage.MissingBlocks;
        await using ReplicaNode node = await SyncAsync(storage, Path.Combine(_folder.Path, "promises"), [aside], 2);
        Restore(storage, [.. chain]);
        Assert.Equal(1, await node.JudgeOldPromisesAsync([(aside, missing)], null, CancellationToken.None));
        Assert.All(former, one => Assert.Single(node.FindReport(one.Hash)!.History, step => step.Broken is not null));
    });

    [Fact]
    public void Blocks_that_an_earlier_release_deleted_are_read_again_once_they_lead_to_the_kept_ones() =>
        VirtualRun.Run(_time, async () =>
    {
        List<BlockView> chain = await LoseOldBlocksAsync();
        using (DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State))
        {
            // The third is of a fork that L1 dropped later.
            Restore(storage, chain[0], chain[1], chain[2] with { Header = chain[2].Header with { Timestamp = 1 } });
            Assert.Equal((3UL, 3UL), (storage.MissingBlocks, storage.Oldest));
            Assert.Null(storage.TryGetBlock(1));
        }

        for (int run = 0; run < 2; run++)
        {
            using DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State);
            Restore(storage, run == 0 ? [.. chain] : []);
            Assert.Equal((0UL, 0UL), (storage.MissingBlocks, storage.Oldest));
            foreach (BlockView block in chain[1..])
            {
                Assert.Equal(block.Hash, storage.TryGetBlock(block.Number)!.Hash);
                Assert.Equal(block.Receipts.AsEnumerable(), storage.TryGetReceipts(block.Number));
                Assert.True(storage.TryFindBlock(block.Hash, out ulong number) && number == block.Number);
                Assert.True(storage.TryFindTransaction(block.Transactions[0].Hash, out TransactionPlace place));
                Assert.Equal(new TransactionPlace(block.Number, 0), place);
            }
        }
    });

    [Fact]
    public void A_node_that_prunes_does_so_while_it_restores_and_still_replaces_a_fork() =>
        VirtualRun.Run(_time, async () =>
    {
        BlockView[] chain;
        using (DiskChainStorage whole = DiskChainStorage.Open(_folder.Path, State))
        {
            TestNode node = await GrowAsync(whole);
            chain = [.. Enumerable.Range(0, (int)Blocks + 1).Select(n => node.Node.View.FindBlock((ulong)n)!)];
            node.Node.Abort();
        }

        Directory.Delete(Path.Combine(_folder.Path, "blocks"), recursive: true);
        Block[] blocks = [.. chain.Select(static block => new Block(block.Header, block.Transactions))];
        using (BlockStore kept = BlockStore.Open(Path.Combine(_folder.Path, "blocks"), LmdbSyncMode.None))
        {
            kept.Append(blocks[^1], chain[^1].Receipts);
        }

        using (DiskChainStorage storage = DiskChainStorage.Open(_folder.Path, State, keptBlocks: 1))
        {
            BlockHeader fork = chain[1].Header with { Timestamp = 1 };
            storage.Restore(blocks[0], []);
            storage.Restore(new Block(fork, chain[1].Transactions), chain[1].Receipts);
            storage.Restore(
                new Block(chain[2].Header with { ParentHash = fork.ComputeHash() }, chain[2].Transactions),
                chain[2].Receipts);
            Array.ForEach(chain[1..^2], block => storage.Restore(blocks[block.Number], block.Receipts));
            Assert.Equal(Blocks, storage.MissingBlocks);
        }

        using BlockStore earlier = BlockStore.Open(Path.Combine(_folder.Path, "earlier-blocks"), LmdbSyncMode.None);
        earlier.Verify(TestContext.Current.CancellationToken);
        Assert.Equal((Blocks - 2, Blocks - 2), (earlier.Oldest, earlier.Head));
        Assert.Equal(chain[1].Hash, earlier.TryGetHeader(1)!.ComputeHash());
        Assert.Null(earlier.TryGetBlock(1));
    });

    /// <summary>Builds and settles slot 1, with a transaction in each block.</summary>
    private async Task<TestNode> GrowAsync(IChainStorage storage)
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time, storage, options: Options);
        for (uint index = 0; index < Blocks; index++)
        {
            await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], index));
            await node.BuildAsync(1, index, isLast: index == Blocks - 1);
        }

        CheckpointHeader checkpoint = node.Checkpoint(1);
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 12));
        await node.Node.L1MovedAsync(
            NodeRollup.L1(101, 14, "", new RollupChange.CheckpointLanded(1, checkpoint, AttestationVerdict.Valid)));
        await node.Node.L1MovedAsync(NodeRollup.L1(102, 16));
        Assert.Equal(Blocks, storage.Head!.Number);
        return node;
    }

    /// <summary>Returns a replica's folder whose journal says that the transactions have expired.</summary>
    private async Task<string> DropInFormerFolderAsync(params Transaction[] transactions)
    {
        TestNode former = await TestNode.OpenAsync(_rollup, _time);
        foreach (Transaction transaction in transactions)
        {
            await former.Node.ReportDroppedAsync(transaction.Raw.Memory, default, Expired.Reason);
        }

        await former.Node.DisposeAsync();
        string aside = Path.Combine(_folder.Path, "aside");
        former.CopyJournalTo(aside);
        return aside;
    }

    /// <summary>Starts a node, which must report so many promises at once.</summary>
    private async Task<ReplicaNode> SyncAsync(IChainStorage storage, string promises, string[] aside, int broken = 0)
    {
        ReplicaNode node = (await TestNode.OpenAsync(_rollup, _time, storage)).Node;
        await node.BeginSyncAsync(promises);
        await node.L1MovedAsync(NodeRollup.L1(200, 20));
        Assert.Equal(broken, await node.SyncAsync(200, aside, TimeSpan.Zero));
        return node;
    }

    private static void Restore(DiskChainStorage storage, params BlockView[] blocks) =>
        Array.ForEach(blocks, block => storage.Restore(new Block(block.Header, block.Transactions), block.Receipts));

    /// <summary>Leaves a folder without the blocks below 3, and returns the whole chain.</summary>
    private async Task<List<BlockView>> LoseOldBlocksAsync()
    {
        List<BlockView> chain;
        using (DiskChainStorage whole = DiskChainStorage.Open(_folder.Path, State))
        {
            TestNode node = await GrowAsync(whole);
            chain = [.. Enumerable.Range(0, (int)Blocks + 1).Select(
                number => node.Node.View.FindBlock((ulong)number)!)];
            node.Node.Abort();
        }

        Directory.Delete(Path.Combine(_folder.Path, "blocks"), recursive: true);
        using (BlockStore kept = BlockStore.Open(Path.Combine(_folder.Path, "blocks"), LmdbSyncMode.None))
        {
            chain[3..].ForEach(block => kept.Append(new Block(block.Header, block.Transactions), block.Receipts));
        }

        return chain;
    }
}
