using Cloud.Ethereum.Crypto;
using Cloud.L1.Sending;
using Cloud.Protocol.Locks;
using Cloud.Settlement.Costs;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.LatePublishing;

/// <summary>Locked checkpoints on their way to a real L1, counted in its blocks and transactions.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class BacklogPosterTests
{
    private static readonly Earnings Plenty = Earnings.Of(21_000, 50_000_000_000_000UL);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_backlog_of_mixed_sizes_drains_as_fast_as_L1_takes_blobs_and_the_proposer_takes_over()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync(committee: 48);
        await scene.LockAllAsync(1, 1, 1, 10, 1, 1, 4, 1);

        // 17 blobs, 9 to a block, in transactions of 1, 1, 3, 6, 1, 4 and 1. The last waits for more to join it.
        Assert.InRange(await scene.DrainAsync(8), 2, 4);
        Assert.Equal([3, 1, 2, 1, 1], scene.Steps.OfType<BacklogStep.Posted>().Select(static one => one.Checkpoints));
        Assert.Equal(Enumerable.Repeat(true, 7), scene.Mined);

        // Batches share their cost, and a checkpoint of several transactions bears all of them.
        L1CostReader costs = new(scene.Anvil.Client, scene.Rollup.Address);
        List<L1Cost> shares = [];
        foreach (PostedCheckpoint posted in scene.View.State.Checkpoints.Skip(1))
        {
            shares.Add((await costs.ReadAsync(posted, Cancel)).ShareOf(posted.Number));
        }

        Assert.Equal(
            [43_690UL, 43_690UL, 43_692UL, 1_310_720UL, 65_536UL, 65_536UL, 524_288UL, 131_072UL],
            shares.Select(static share => share.BlobGas));

        await scene.ProposeAsync(scene.Lock(scene.Build(9)));
        Assert.Equal(1, await scene.DrainAsync(9));
        Assert.Equal(5, scene.Steps.OfType<BacklogStep.Queued>().Count());
        Assert.Empty(scene.Alarms);
    }

    [Fact]
    public async Task A_checkpoint_that_skips_a_slot_goes_alone_between_batches()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        Array.ForEach<ulong>([0, 1, 3, 4, 5], slot => scene.Lock(scene.Build(slot)));
        await scene.GoToSlotAsync(7);
        await scene.DrainAsync(5);
        Assert.Equal([2, 1, 2], scene.Steps.OfType<BacklogStep.Posted>().Select(static one => one.Checkpoints));
        Assert.Equal([true, true, true], scene.Mined);
    }

    [Fact]
    public async Task A_fee_ceiling_a_restart_and_a_reorganisation_cost_no_transaction()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        scene.Restart(maxFee: 10_000_000_000);
        await scene.Anvil.AskAsync("anvil_setNextBlockBaseFeePerGas", "0x174876e800");
        await scene.LockAllAsync(1, 1, 4);
        await scene.WorkAsync();
        await scene.MineAsync();
        Assert.Empty(scene.Mined);
        Assert.Contains(scene.Alarms, static alarm => alarm is LaneAlarm.FeeCeiling);

        scene.Restart();
        await scene.WorkAsync();
        scene.Restart();
        Assert.Equal(1, await scene.DrainAsync(3));
        await scene.Anvil.AskAsync("anvil_rollback", 1);
        await scene.MineAsync();
        Assert.Equal(0UL, scene.View.State.Pending.Number);
        await scene.DrainAsync(3);

        Assert.Equal(2, scene.Steps.OfType<BacklogStep.Queued>().Count());
        Assert.Equal([0UL, 1UL], (await scene.LedgerAsync()).Lanes.Single().Items.Select(static item => item.Nonce));
        Assert.DoesNotContain(false, scene.Mined);
    }

    [Fact]
    public async Task A_lost_race_and_a_silo_without_the_blobs_each_cost_a_cancel()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        LockedCheckpoint[] locked = await scene.LockAllAsync(1, 1, 1);
        await scene.WorkAsync();
        await scene.PostAsStrangerAsync(locked[0]);
        await scene.GoToSlotAsync(5);
        await scene.WorkAsync();

        await scene.AsStrangerAsync(static _ => Task.CompletedTask);
        scene.Restart(losesBlobs: true);
        await scene.MineAsync();
        await scene.DrainAsync(3);

        Assert.Equal([3, 2, 2], scene.Steps.OfType<BacklogStep.Queued>().Select(static one => one.Checkpoints));
        Assert.Equal([true, true, true], scene.Mined);
    }

    [Fact]
    [Trait("Contract", "3")]
    public async Task A_replacement_does_not_wait_for_a_child_that_has_its_nonce()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync(version: 3);
        LockedCheckpoint right = scene.Lock(scene.Build(1));
        await scene.GoToSlotAsync(1);
        await scene.AsStrangerAsync(_ => scene.Rollup.ProposeAsync(right.Header, Sidecars.One));
        await scene.GoToSlotAsync(2);
        await scene.ProposeAsync(scene.Build(2));
        await scene.WorkAsync();
        Assert.Single(Assert.Single((await scene.LedgerAsync()).Lanes).Items);

        await scene.ReplaceTipAsync(right.Lock);
        await scene.DrainAsync(2);

        Assert.Equal(right.Lock.Data!.Blobs.Hash, scene.View.State.At(1)!.Record.BlobsHash);
    }

    [Fact]
    public async Task A_checkpoint_whose_blobs_could_not_be_written_is_stored_again_and_posted()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        scene.StoresBlobs = false;
        await scene.LockAllAsync(1);

        await scene.DrainAsync(1);

        Assert.Equal([true], scene.Mined);
    }

    [Fact]
    public async Task Without_a_quorum_for_a_batch_its_checkpoints_go_singly_and_the_refusals_are_named()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        LockedCheckpoint[] locked = await scene.LockAllAsync(1, 1, 1);
        (Hash256 first, Hash256 last) = (locked[0].Header.Hash, locked[2].Header.Hash);
        Hash256 unlocked = scene.Build(4).Header.Hash;
        Assert.Equal(LockedBatchFault.NotLocked, await FaultAsync(first, unlocked));
        Assert.Equal(LockedBatchFault.NotLocked, await FaultAsync(last, first));
        Assert.Equal(LockedBatchFault.NotLocked, await FaultAsync(first, first));
        Assert.Equal(LockedBatchFault.OtherBlobs, await FaultAsync(first, last));
        Assert.Same(await scene.Packer.PackAsync(first, last), await scene.Packer.PackAsync(first, last));

        scene.Answers[0] = new BatchVote.Refused(LockedBatchFault.OtherBlobs);
        scene.Answers[3] = new BatchVote.Signed(Secp256k1.Sign(Anvil.RichKey, first));
        await scene.DrainAsync(3);

        Assert.Equal(
            "2 of the 3 members of a quorum have signed its batch; the others: OtherBlobs (1), SignerFailed (1)",
            Assert.Single(scene.Steps.OfType<BacklogStep.Unbatched>()).Reason);
        Assert.Equal([true, true, true], scene.Mined);
        Assert.Single(scene.View.State.Checkpoints.Skip(1).DistinctBy(static posted => posted.Block));

        async Task<LockedBatchFault> FaultAsync(Hash256 from, Hash256 to) =>
            Assert.IsType<BatchPacking.Refused>(await scene.Packer.VerifyAsync(from, to, default)).Fault;
    }

    [Fact]
    public async Task Checkpoints_wait_until_they_are_old_have_paid_or_hold_up_one_without_a_lock()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        scene.Restart(maxDelay: 9 * BacklogScene.Slot / 2);
        for (ulong slot = 0; slot <= 3; slot++)
        {
            LockedCheckpoint quiet = scene.Build(slot);
            await scene.ProposeAsync(quiet);
            await (slot > 0 ? scene.GoToSlotAsync(slot) : scene.MineAsync());
            await scene.WorkAsync();
            scene.Lock(quiet);
            await scene.WorkAsync();
            Assert.Empty((await scene.LedgerAsync()).Queue);
        }

        // The first began to be built a slot ahead, and the delay ends in the middle of slot 3.
        Assert.Equal(3, await scene.DrainAsync(4));
        Assert.Equal([true], scene.Mined);

        scene.Lock(scene.Build(4));
        await scene.ProposeAsync(scene.Build(5));
        scene.FirstUnlockedSlot = 5;
        await scene.GoToSlotAsync(5);
        Assert.Equal(4, await scene.DrainAsync(6));

        (scene.FirstUnlockedSlot, scene.Earned) = (null, Plenty);
        await scene.ProposeAsync(scene.Lock(scene.Build(6)));
        await scene.GoToSlotAsync(6);
        Assert.Equal(1, await scene.DrainAsync(7));
        Assert.Equal([4, 1], scene.Steps.OfType<BacklogStep.Posted>().Select(static one => one.Checkpoints));
        Assert.Empty(scene.Alarms);
    }

    [Theory]
    [InlineData("waited")]
    [InlineData("paid")]
    [InlineData("unlocked")]
    public async Task Another_operator_leaves_the_proposer_half_a_slot_whatever_has_ended_the_wait(string cause)
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        scene.Restart(maxDelay: (cause == "waited" ? 4 : 20U) * BacklogScene.Slot, proposesFrom: 1);
        scene.Lock(scene.Build(0));
        await scene.GoToSlotAsync(2);
        await scene.WorkAsync();
        await scene.GoToSlotAsync(3);

        scene.Earned = cause == "paid" ? Plenty : default;
        scene.FirstUnlockedSlot = cause == "unlocked" ? 2 : null;
        scene.Lock(scene.Build(1));

        Assert.Equal(3 + 1, await scene.DrainAsync(2));
    }

    [Fact]
    public async Task An_operator_that_has_just_posted_goes_on_before_the_next_proposer()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        scene.Restart(proposesFrom: 2);
        await scene.LockAllAsync(1);
        await scene.DrainAsync(1);

        scene.Lock(scene.Build(1));

        Assert.Equal(1, await scene.DrainAsync(2));
    }

    [Fact]
    public async Task The_proposer_leaves_half_a_slot_to_an_operator_that_may_be_draining_the_backlog()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        LockedCheckpoint[] locked = await scene.LockAllAsync(1, 1);
        await scene.PostAsStrangerAsync(locked[0]);

        Assert.Equal(3 + 1, await scene.DrainAsync(2));
    }

    [Fact]
    public async Task Blobs_that_went_ahead_of_a_missed_window_are_not_paid_for_again_and_none_go_ahead_of_a_backlog()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        await scene.ProposeAsync(scene.Lock(scene.Build(1, blobs: 9)));
        await scene.ProposeAsync(scene.Lock(scene.Build(2, blobs: 8)));
        await scene.WorkAsync();
        await scene.GoToSlotAsync(4);
        Assert.Equal([true], scene.Mined);

        await scene.DrainAsync(2);
        Assert.Equal([true, true, true, true], scene.Mined);
        Assert.Empty(scene.Alarms);
    }

    [Fact]
    public async Task Nobody_calls_for_a_checkpoint_that_waits_on_purpose_and_a_call_is_answered_at_once()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        scene.Restart(maxDelay: 20 * BacklogScene.Slot, proposesFrom: ulong.MaxValue);
        scene.Lock(scene.Build(1));
        await scene.GoToSlotAsync(6);
        await scene.WorkAsync();
        Assert.Empty(scene.Steps);

        EvidenceSenderOptions options = new() { Rollup = scene.Rollup.Address };
        await scene.AsStrangerAsync(async caller =>
        {
            WithholdingSender own = new(caller, scene.Clock, options, TimeProvider.System) { PostDelaySlots = 20 };
            Assert.Null(await own.TickAsync(scene.View, scene, Cancel));
            WithholdingSender other = new(caller, scene.Clock, options, TimeProvider.System);
            Assert.IsType<WithholdingStep.Called>(await other.TickAsync(scene.View, scene, Cancel));
        });
        Assert.Equal(1, await scene.DrainAsync(1));
        Assert.Null(scene.View.State.Reservation);
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task On_version_2_late_checkpoints_go_one_by_one_and_a_timely_one_follows_them()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync(version: 2);
        await scene.LockAllAsync(1, 7, 1);
        await scene.ProposeAsync(scene.Build(4));

        await scene.DrainAsync(4);

        Assert.Equal([1, 1, 1], scene.Steps.OfType<BacklogStep.Posted>().Select(static one => one.Checkpoints));
        Assert.Equal(Enumerable.Repeat(true, 5), scene.Mined);
    }

    [Fact]
    public async Task A_flush_posts_what_waits_for_a_batch_and_lets_later_checkpoints_wait_again()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        scene.Restart(maxDelay: 30 * BacklogScene.Slot);
        await scene.LockAllAsync(1, 1);
        await scene.WorkAsync();
        Assert.Equal((0, 0), (scene.Steps.Count, scene.Poster.Unflushed));

        scene.Poster.Flush();
        Assert.Equal(2, scene.Poster.Unflushed);
        await scene.DrainAsync(2);

        scene.Lock(scene.Build(2));
        await scene.WorkAsync();
        Assert.Equal(0, scene.Poster.Unflushed);
        Assert.Single(scene.Steps.OfType<BacklogStep.Queued>());
    }

    [Fact]
    public async Task A_flush_does_not_wait_for_what_another_installation_has_to_post()
    {
        await using BacklogScene scene = await BacklogScene.StartAsync();
        scene.Restart(maxDelay: 30 * BacklogScene.Slot, proposesFrom: 1);
        await scene.LockAllAsync(1, 1);

        scene.Poster.Flush();

        Assert.Equal(0, scene.Poster.Unflushed);
    }
}
