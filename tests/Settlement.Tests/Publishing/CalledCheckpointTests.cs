using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Publishing;

/// <summary>A node that knows nothing of a locked checkpoint, as after a restore, when L1 has a call for it.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class CalledCheckpointTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nothing_that_skips_it_is_packed_while_the_call_is_open_also_after_a_restart()
    {
        await using Anvil anvil = await Anvil.StartAsync();
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { CallWindow = 2 });
        await rollup.GoToSlotAsync(2);
        await rollup.SendAsync(Call(rollup, rollup.Lock(Sample(1).Header)));
        using TemporaryFolder folder = new();
        for (int start = 0; start < 2; start++)
        {
            await anvil.AskAsync("evm_mine");
            using RollupL1 l1 = await OpenAsync(rollup, folder);
            foreach (ulong slot in (ulong[])[3, 5, 7])
            {
                string reason = Assert.IsType<PackingOutcome.Refused>(await PackAsync(rollup, l1, slot)).Reason;
                Assert.Contains("checkpoint of slot 1 until slot 8", reason, StringComparison.Ordinal);
            }

            Assert.IsType<PackingOutcome.Packed>(await PackAsync(rollup, l1, 1));
        }

        // Once the call has expired, a rival is packed for its lock.
        await rollup.GoToSlotAsync(8);
        using RollupL1 later = await OpenAsync(rollup, folder);
        Assert.IsType<PackingOutcome.Packed>(await PackAsync(rollup, later, 8, isForLock: true));
        Assert.IsType<PackingOutcome.Refused>(await PackAsync(rollup, later, 8));
    }

    [Fact]
    public async Task Nothing_that_skips_it_is_signed_while_a_reorganisation_can_bring_the_call_back()
    {
        // As on Ethereum at worst, a block is final below 94 others.
        await using Anvil anvil = await Anvil.StartAsync("--slots-in-an-epoch", "47");
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { CallWindow = 2 });
        await anvil.AskAsync("anvil_mine", 200, 0);
        await rollup.GoToSlotAsync(2);
        await rollup.SendAsync(Call(rollup, rollup.Lock(Sample(1).Header)));

        // A faulty proposer ends the call with a checkpoint that the next one would replace.
        await rollup.ProposeInAsync(5);
        await anvil.AskAsync("anvil_mine", 93, 0);
        using TemporaryFolder folder = new();
        using (RollupL1 l1 = await OpenAsync(rollup, folder))
        {
            Assert.Null(l1.View!.State.Reservation);
            string reason = Assert.IsType<PackingOutcome.Refused>(await PackAsync(rollup, l1, 6)).Reason;
            Assert.Contains("not final", reason, StringComparison.Ordinal);
            Assert.IsType<PackingOutcome.Packed>(await PackAsync(rollup, l1, 6, isForLock: true));
        }

        await anvil.AskAsync("evm_mine");
        using RollupL1 later = await OpenAsync(rollup, folder);
        Assert.IsType<PackingOutcome.Packed>(await PackAsync(rollup, later, 6));
    }

    [Fact]
    public async Task A_signed_publication_that_skips_it_is_never_sent_and_the_next_one_on_top_of_it_is()
    {
        await using PublisherWorld world = await PublisherWorld.StartAsync(7, 0, policy: new() { MaxWaitBlocks = 0 });
        TestRollup rollup = world.Rollup;
        LockCertificate locked = rollup.Lock(rollup.Header(1));
        await world.MineAsync(world.StartOf(2));
        await MineAsync(() => rollup.SendAsync(Call(rollup, locked)));

        // The call's window is over, so the contract would accept it, and its proposer would pay.
        ulong slot = 4 + rollup.Parameters.CallWindow;
        await world.MineAsync(world.StartOf(slot));
        await world.EnqueueAsync(slot, default);
        await world.TickAsync();
        Assert.Contains(world.Alarms, alarm => alarm.Message.Contains("reserved", StringComparison.Ordinal));
        Assert.All((await world.LedgerAsync()).Lanes, lane => Assert.Empty(lane.Items));

        await world.MineAsync(world.StartOf(slot + 1));
        CheckpointLock votes = CheckpointLock.Of(locked, rollup.CommitteeOf(1));
        Bytes late = rollup.ProposeWith(locked.Checkpoint, Sidecars.One.VersionedHashes, Anvil.RichKey, votes);
        await MineAsync(() => rollup.SendAsync(late, sidecar: Sidecars.One));
        CheckpointHeader next = await world.EnqueueAsync(slot + 1, locked.Checkpoint.Hash);
        await world.TickAsync();
        await world.MineAsync(world.StartOf(slot + 1) + 60);
        await world.TickAsync();
        Assert.Equal(next.Hash, world.Watcher.State.Pending.Record.PayloadHash);
        Assert.Equal(slot, Assert.Single(world.Outcomes.OfType<PublicationOutcome.Expired>()).Job.Slot);

        // The time is set, because this L1's clock would go on by itself on a slow machine.
        async Task MineAsync(Func<Task> send)
        {
            await world.Anvil.AskAsync("evm_setNextBlockTimestamp", (await world.Anvil.HeadAsync()).Timestamp + 1);
            await world.Anvil.AskAsync("evm_setAutomine", true);
            await send();
            await world.Anvil.AskAsync("evm_setAutomine", false);
        }
    }

    private static async Task<RollupL1> OpenAsync(TestRollup rollup, TemporaryFolder folder)
    {
        RollupClock clock = RollupClock.Of(rollup.Parameters);
        RollupL1Options options = new()
        {
            Watcher = new WatcherOptions { Rollup = rollup.Address, GenesisHash = default, SnapshotInterval = 1 },
            Folder = Path.Combine(folder.Path, "watcher"),
            Context = rollup.Context,
            Clock = clock,
            Calls = new CallRule(clock),
        };
        BlobArchive blobs = new(new FolderStore(Path.Combine(folder.Path, "blobs")), null);
        RollupL1 l1 = new(rollup.Anvil.Client, null, blobs, options, TimeProvider.System);
        ulong head = (await rollup.Anvil.HeadAsync()).Number;
        while (l1.View?.Head.Number != head)
        {
            await l1.StepAsync(Cancel);
        }

        return l1;
    }

    private static Task<PackingOutcome> PackAsync(TestRollup rollup, RollupL1 l1, ulong slot, bool isForLock = false)
    {
        CheckpointData data = Sample(slot);
        CheckpointCertificate? certificate = rollup.Attest(data.Header).ToCertificate(rollup.Context, data.Header);
        IEnumerable<ChunkProposal> chunks = data.Chunks.Select(
            chunk => new ChunkProposal(rollup.Context, chunk.Header, default, chunk.Transactions));
        return l1.PackAsync(
            new CheckpointPublication(data.Header, certificate, [.. chunks], default, DateTimeOffset.MaxValue)
            {
                IsForLockVote = isForLock,
            },
            Cancel);
    }

    private static CheckpointData Sample(ulong slot) => SampleCheckpoint.Of(1, 1, 0, slot, default(Hash256));

    private static Bytes Call(TestRollup rollup, LockCertificate locked) =>
        SlashingCalls.CallForCheckpoint(default, 0, locked, rollup.CommitteeOf(1));
}
