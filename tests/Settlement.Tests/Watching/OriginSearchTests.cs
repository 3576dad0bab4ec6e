using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>A watcher that begins at a snapshot's checkpoint, against anvil.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class OriginSearchTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_watcher_that_begins_late_needs_no_old_block_and_sees_what_one_from_the_deployment_sees()
    {
        await using Anvil anvil = await Anvil.StartAsync("--slots-in-an-epoch", "2");
        using TemporaryFolder folder = new();
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        List<(ulong SetUp, ulong Posted)> blocks = [];
        for (ulong epoch = 1; epoch <= 6; epoch++)
        {
            // Each checkpoint leaves the newest message behind.
            ulong slot = epoch * rollup.Parameters.EpochSlots;
            L1Receipt setUp = await rollup.SetUpAtAsync(slot);
            await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 50_000, []), UInt256.One);
            Hash256 inHash = new((await rollup.QueryAsync("inHashOf", epoch - 1)).Span);
            L1Receipt posted = await rollup.ProposeAsync(rollup.Header(slot, inHash: inHash), Sidecars.One, epoch - 1);
            await rollup.SendAsync(rollup.SubmitProof(epoch, rollup.Tip, null, await rollup.ProofAsync(epoch)));
            blocks.Add((setUp.BlockNumber, posted.BlockNumber));
        }

        ExpiringRpc rpc = new(anvil.Rpc);
        WatcherOptions options = new() { Rollup = rollup.Address, GenesisHash = default, LogRange = 1 };
        RollupState whole = await WatchAsync("whole", null, 0);

        // After the fifth checkpoint comes another message, and none after the sixth. The first has no proof before it.
        foreach (int index in (int[])[0, 4, 5])
        {
            // The committee of the checkpoint before was drawn two epochs earlier.
            rpc.Oldest = index < 3 ? 0 : blocks[index - 3].SetUp;
            AssertSame(await WatchAsync($"{index}", blocks[index].Posted, blocks[index].Posted));
        }

        // Events below the stored ones come from L1, such as those of blobs that were posted ahead.
        LogFilter across = new(rollup.Address, blocks[4].Posted, blocks[5].Posted);
        using (StoredWatcher late = Open("5", null))
        {
            Assert.False(late.HasDeployment);
            Assert.Equal(
                (await anvil.Client.GetLogsAsync(across, Cancel)).Select(static log => log.TransactionHash),
                (await late.Client.GetLogsAsync(across, Cancel)).Select(static log => log.TransactionHash));
        }

        // A reader that needs expired blocks waits with the remedy, and what is stored stays.
        rpc.Oldest = (await anvil.HeadAsync()).Number;
        using (StoredWatcher late = Open("5", 0))
        {
            WatchReader reader = new(late, null);
            Assert.Empty(await reader.PollAsync(Cancel));
            Assert.Contains("start from a snapshot", reader.Problem!.Message, StringComparison.Ordinal);
        }

        // A restart reads no old block. A reader that needs more than is stored has it read again.
        AssertSame(await WatchAsync("5", blocks[5].Posted, blocks[5].Posted));
        AssertSame(await WatchAsync("5", null, blocks[5].Posted));
        rpc.Oldest = 0;
        AssertSame(await WatchAsync("5", 0, 0));

        // The events before the snapshot are filled in as far as L1 has them, and a restart resumes there.
        rpc.Oldest = blocks[2].Posted;
        using (StoredWatcher late = Open("4", blocks[4].Posted))
        {
            Assert.Null(late.FindCheckpoint(3));
            await Assert.ThrowsAsync<L1Exception>(() => FillAsync(late));
            Assert.Equal(blocks[2].Posted, late.FindCheckpoint(3)!.Posted.Block.Number);
            Assert.Null(late.FindCheckpoint(2));
            Assert.Empty(await new HistoryReader(late).PollAsync(Cancel));
        }

        rpc.Oldest = 0;
        using (StoredWatcher late = Open("4", blocks[4].Posted))
        {
            Assert.Equal(new LogGap(blocks[2].Posted, 2), late.Find(static log => log.Gap));
            Assert.False(await FillAsync(late));
        }

        // From then on L1 may forget them.
        await anvil.AskAsync("anvil_mine", 6);
        AssertSame(await WatchAsync("4", blocks[4].Posted, blocks[4].Posted));
        rpc.Oldest = (await anvil.HeadAsync()).Number;
        using (StoredWatcher late = Open("4", blocks[4].Posted))
        using (StoredWatcher early = Open("whole", null))
        {
            Assert.False(await late.ReadEarlierAsync(null, null, Cancel));
            for (ulong number = 1; number <= 4; number++)
            {
                (CheckpointTrace expected, CheckpointTrace found) =
                    (early.FindCheckpoint(number)!, late.FindCheckpoint(number)!);
                Assert.Equal((expected.Posted, expected.ProvenIn), (found.Posted, found.ProvenIn));
                Assert.Equal(found.Posted.Record.BlobsHash, CheckpointRecord.HashOfBlobs(found.Blobs.AsSpan()));
            }

            AssertSame((await new HistoryReader(late).PollAsync(Cancel))
                .OfType<WatchStep.Added>().Last().Block.After);
        }

        static async Task<bool> FillAsync(StoredWatcher watcher)
        {
            bool result;
            do
            {
                result = await watcher.ReadEarlierAsync(null, null, Cancel);
            }
            while (result);
            return result;
        }

        void AssertSame(RollupState state)
        {
            Assert.Equal(whole.Checkpoints, state.Checkpoints);
            Assert.Equal((6UL, whole.Inbox.InHash), (state.Inbox.Count, state.Inbox.InHash));
            Assert.Equal(whole.Inbox[6], state.Inbox[6]);
            Assert.All(
                (ulong[])[5, 6, 7, 8],
                epoch => Assert.Equal(whole.Committees[epoch].Commitment(), state.Committees[epoch].Commitment()));
        }

        StoredWatcher Open(string name, ulong? first) =>
            StoredWatcher.Open(Path.Combine(folder.Path, name), new L1Client(rpc), options with { FirstBlock = first });

        async Task<RollupState> WatchAsync(string name, ulong? first, ulong stored)
        {
            using StoredWatcher watcher = Open(name, first);
            WatchReader reader = new(watcher, null);
            List<WatchStep> steps = [];
            for (int poll = 0; reader.View is null; poll++)
            {
                Assert.True(poll < 100, $"L1 is not followed: {reader.Problem}");
                steps.AddRange(await reader.PollAsync(Cancel));
            }

            Assert.Equal(
                blocks.Select(static each => each.Posted).Where(number => number >= stored),
                steps.OfType<WatchStep.Added>().Select(static added => added.Block)
                    .Where(static block => block.After.Pending != block.Before.Pending)
                    .Select(static block => block.Header.Number));
            return steps.OfType<WatchStep.Added>().Last().Block.After;
        }
    }
}
