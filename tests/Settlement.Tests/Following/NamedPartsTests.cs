using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Following;

/// <summary>A proposer names further blobs beside the one blob that has its attested checkpoint.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
[Trait("Contract", "3")]
public sealed class NamedPartsTests(Anvil anvil) : IClassFixture<Anvil>, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(2));
    private readonly BeaconBlobSource _beacon =
        new(new BeaconOptions { Endpoint = anvil.Address, BlockId = BeaconBlockId.Number }, TimeProvider.System);

    private Address _rollup;

    public void Dispose()
    {
        _beacon.Dispose();
        _limit.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(1, 2, true)]
    [InlineData(1, 200, true)]
    [InlineData(0, 200, false)]
    public async Task A_list_that_was_posted_or_is_too_long_gets_a_verdict_at_once(ulong slot, int parts, bool isPosted)
    {
        using RollupL1 l1 = await PostAsync(slot, parts, isPosted, isWrapped: false);
        l1.Failed += failure => Assert.Fail(failure.Message);

        RollupChange first = await l1.FollowAsync(null, _limit.Token).OfType<L1Update.Block>()
            .SelectMany(static block => block.Changes).FirstAsync(_limit.Token);

        Assert.Equal(AttestationVerdict.Unreadable, Assert.IsType<RollupChange.CheckpointLanded>(first).Verdict);
    }

    [Fact]
    public async Task Parts_that_no_event_shows_are_waited_for_in_slot_0_too_and_cost_nothing()
    {
        using RollupL1 l1 = await PostAsync(slot: 0, parts: 1, isPosted: false, isWrapped: false);
        TaskCompletionSource waits = new(TaskCreationOptions.RunContinuationsAsynchronously);
        l1.Failed += _ => waits.TrySetResult();
        Task<RollupChange> verdict = l1.FollowAsync(null, _limit.Token).OfType<L1Update.Block>()
            .SelectMany(static block => block.Changes).FirstAsync(_limit.Token).AsTask();

        // A node whose store has these blobs may find the checkpoint valid.
        Assert.Same(waits.Task, await Task.WhenAny(waits.Task, verdict));
        Assert.Empty(await PostedBlobs.FindAsync(
            anvil.Client, _rollup, l1.View!.State.Pending, Sidecars.One.VersionedHashes, _limit.Token));
        await _limit.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => verdict);
    }

    [Fact]
    public async Task No_verdict_is_told_of_a_posting_whose_block_leaves_the_chain_while_it_is_waited_for()
    {
        using RollupL1 l1 = await PostAsync(slot: 0, parts: 1, isPosted: false, isWrapped: true);
        TaskCompletionSource waits = new(TaskCreationOptions.RunContinuationsAsynchronously);
        l1.Failed += _ => waits.TrySetResult();
        ulong end = (await anvil.HeadAsync()).Number + 1;
        Task<L1Update.Block[]> told = l1.FollowAsync(null, _limit.Token).OfType<L1Update.Block>()
            .TakeWhile(block => block.Id.Number < end).ToArrayAsync(_limit.Token).AsTask();
        await waits.Task.WaitAsync(_limit.Token);

        await anvil.AskAsync("anvil_rollback", 1);
        await anvil.AskAsync("anvil_mine", 2);
        anvil.ForgetNonce();
        while (!told.IsCompleted)
        {
            await l1.StepAsync(_limit.Token);
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, _limit.Token);
        }

        // The block could come back before the next read, and then nothing would take a verdict back.
        Assert.Empty((await told).SelectMany(static block => block.Changes));
        Assert.Equal(end - 1, (await told)[^1].Id.Number);
    }

    private async Task<RollupL1> PostAsync(ulong slot, int parts, bool isPosted, bool isWrapped)
    {
        ulong before = (await anvil.HeadAsync()).Number;
        TestRollup rollup = await TestRollup.StartAsync(anvil, version: 3);
        _rollup = rollup.Address;
        await rollup.GoToSlotAsync(slot);
        CheckpointData data = SampleCheckpoint.Of(1, 1, 5, slot, rollup.Tip.PayloadHash);
        Assert.True(data.ToFrame(rollup.Attest(data.Header)).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        BlobSidecar own = BlobSidecarBuilder.Build(blobs);
        if (isPosted)
        {
            await rollup.SendAsync(RollupAbi.PostBlobs, sidecar: Sidecars.One);
        }

        Hash256[] part = [.. Sidecars.One.VersionedHashes];
        Bytes call = rollup.ProposeWith(
            data.Header,
            [.. own.VersionedHashes, .. Enumerable.Repeat(part[0], parts)],
            rollup.KeyOf(rollup.CommitteeOf(slot).ProposerAt(slot)),
            parts: [.. Enumerable.Repeat(part, parts)]);
        rollup.IsWrapped = isWrapped;
        await rollup.SendAsync(call, sidecar: own);
        return new RollupL1(
            anvil.Client,
            null,
            new BlobArchive(new FolderStore(_folder.Path), _beacon),
            new RollupL1Options
            {
                Watcher = new WatcherOptions
                {
                    Rollup = rollup.Address,
                    GenesisHash = rollup.Parameters.GenesisHash,
                    DeploymentBlock = before,
                },
                Context = rollup.Context,
                Clock = RollupClock.Of(rollup.Parameters),
                PollInterval = TimeSpan.FromMilliseconds(50),
            },
            TimeProvider.System);
    }
}
