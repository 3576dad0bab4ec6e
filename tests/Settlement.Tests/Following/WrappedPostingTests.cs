using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Following;

/// <summary>A publication of three blobs is posted through a contract whose calldata shows nothing of it.</summary>
/// <remarks>The contract is of version 3, whose events do not name the blobs.</remarks>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
[Trait("Contract", "3")]
public sealed class WrappedPostingTests(Anvil anvil) : IClassFixture<Anvil>, IAsyncLifetime
{
    // Two epochs of 32 blocks, and one to spare.
    private const int BlocksToFinality = 65;

    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(6));
    private readonly BeaconBlobSource _beacon =
        new(new BeaconOptions { Endpoint = anvil.Address, BlockId = BeaconBlockId.Number }, TimeProvider.System);

    private TestRollup _rollup = null!;
    private CheckpointData _data = null!;
    private ImmutableArray<Bytes> _blobs;
    private ImmutableArray<Hash256> _hashes;

    public async ValueTask InitializeAsync() => _rollup = await TestRollup.StartAsync(anvil, version: 3);

    public ValueTask DisposeAsync()
    {
        _beacon.Dispose();
        _limit.Dispose();
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Its_blobs_are_found_by_the_events_alone_in_any_order_and_among_others()
    {
        await PackAsync(slot: 1);
        await PostAheadAsync(BlobSidecarBuilder.Build([_blobs[2]]));
        await PostAheadAsync(Sidecars.One);
        await PostAheadAsync(BlobSidecarBuilder.Build([_blobs[1]]));
        await PostAsync();

        using RollupL1 l1 = Open();
        await AssertFollowedAsync(l1);
        Assert.Equal(_hashes.AsEnumerable(), l1.Watcher.FindCheckpoint(1)!.Blobs);
    }

    [Fact]
    public async Task Its_blobs_are_found_although_the_calldata_cuts_their_list_in_the_wrong_place()
    {
        await PackAsync(slot: 1);
        await PostAheadAsync(BlobSidecarBuilder.Build([_blobs[1]]));
        await PostAheadAsync(BlobSidecarBuilder.Build([_blobs[2]]));
        await PostAsync(RollupCalls.ProposeWith(default, default, new byte[100], 0, [], [_hashes[1..]]));

        using RollupL1 l1 = Open();
        await PollUntilAsync(l1, () => l1.View is not null);
        Assert.NotNull(await l1.ReadAsync(1, _data.Header, _limit.Token));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_events_its_blobs_are_found_by_the_list_in_the_store_or_in_the_lock(bool byLock)
    {
        await PackAsync(slot: 0);
        await PostAsync();
        BlobArchive store = new(new FolderStore(_folder.Path), null);
        Assert.True(await store.KeepAsync(_hashes, _blobs, _limit.Token));
        Assert.True(byLock || await store.KeepListAsync(_hashes, _limit.Token));

        using RollupL1 l1 = Open(byLock ? _rollup.Lock(_data.Header, blobs: new(_blobs, [], [], _hashes)) : null);
        await AssertFollowedAsync(l1);

        // The list goes to the archive with the blobs.
        using TemporaryFolder archive = new();
        BlobPruner pruner = new(new FolderStore(_folder.Path), new FolderStore(archive.Path));
        Assert.Equal(4, (await pruner.PruneAsync(DateTimeOffset.MaxValue, _limit.Token)).Deleted);
    }

    [Fact]
    public async Task A_checkpoint_that_cannot_be_read_is_waited_for_until_L1_drops_it_for_good()
    {
        await PackAsync(slot: 0);
        await PostAsync();
        using RollupL1 l1 = Open();
        TaskCompletionSource waits = new(TaskCreationOptions.RunContinuationsAsynchronously);
        l1.Failed += _ => waits.TrySetResult();
        Task<RollupChange.ChainPruned> pruned = FirstAsync<RollupChange.ChainPruned>(l1);
        await waits.Task.WaitAsync(_limit.Token);

        await PruneAsync();
        await anvil.AskAsync("anvil_mine", BlocksToFinality);
        await PollUntilAsync(l1, () => pruned.IsCompleted);
        Assert.Equal(0UL, (await pruned).ProvenNumber);
    }

    [Fact]
    public async Task A_checkpoint_is_not_given_up_for_a_prune_that_L1_takes_back()
    {
        await PackAsync(slot: 0);
        await PostAsync();
        await PruneAsync();
        using RollupL1 l1 = Open();
        int failures = 0;
        l1.Failed += _ => Interlocked.Increment(ref failures);
        await PollUntilAsync(l1, () => l1.View is not null);
        Task<RollupChange> first = FirstAsync<RollupChange>(l1);
        await PollUntilAsync(l1, () => first.IsCompleted || Volatile.Read(ref failures) > 0);

        await anvil.AskAsync("anvil_rollback", 1);
        await anvil.AskAsync("anvil_mine", 2);
        anvil.ForgetNonce();
        BlobArchive store = new(new FolderStore(_folder.Path), null);
        Assert.True(await store.KeepAsync(_hashes, _blobs, _limit.Token));
        Assert.True(await store.KeepListAsync(_hashes, _limit.Token));
        Assert.Equal(AttestationVerdict.Valid, Assert.IsType<RollupChange.CheckpointLanded>(await first).Verdict);
    }

    private async Task PruneAsync()
    {
        await _rollup.GoToSlotAsync((_rollup.Parameters.ProofWindow + 1) * _rollup.Parameters.EpochSlots);
        await _rollup.SendAsync(RollupAbi.Prune);
    }

    private async Task PollUntilAsync(RollupL1 l1, Func<bool> isDone)
    {
        while (!isDone())
        {
            await l1.StepAsync(_limit.Token);
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, _limit.Token);
        }
    }

    private async Task PackAsync(ulong slot)
    {
        await _rollup.GoToSlotAsync(slot);
        _data = SampleCheckpoint.Of(2, 1_300, 5, slot, _rollup.Tip.PayloadHash);
        Assert.True(_data.ToFrame(_rollup.Attest(_data.Header)).Encode().TryGet(out _blobs, out _));
        _hashes = [.. _blobs.Select(static blob => KnownBlobs.HashOf(blob.Span)!.Value)];
        Assert.Equal(3, _blobs.Length);
    }

    private async Task PostAheadAsync(BlobSidecar part) =>
        await _rollup.SendAsync(RollupAbi.PostBlobs, sidecar: part);

    /// <summary>In slot 0 the contract does not check that the parts were posted, so no event shows them.</summary>
    /// <param name="decoy">What the calldata shows behind the call, where the contract ignores it.</param>
    private async Task PostAsync(Bytes decoy = default)
    {
        ulong slot = _data.Header.Slot;
        byte[] proposer = _rollup.KeyOf(_rollup.CommitteeOf(slot).ProposerAt(slot));
        _rollup.IsWrapped = true;
        Bytes call = _rollup.ProposeWith(_data.Header, _hashes, proposer, parts: [[_hashes[1]], [_hashes[2]]]);
        byte[] input = [.. call.ToArray(), .. decoy.ToArray().Select(static value => (byte)~value)];
        await _rollup.SendAsync(input, sidecar: BlobSidecarBuilder.Build([_blobs[0]]));
    }

    private async Task AssertFollowedAsync(RollupL1 l1)
    {
        RollupChange.CheckpointLanded landed = await FirstAsync<RollupChange.CheckpointLanded>(l1);
        Assert.Equal((_data.Header, AttestationVerdict.Valid), (landed.Header, landed.Verdict));
        ImmutableArray<ChunkProposal> chunks = (await l1.ReadAsync(1, _data.Header, _limit.Token))!.Value;
        Assert.Equal(_data.Chunks.Select(static one => one.Header), chunks.Select(static one => one.Header));
    }

    private async Task<T> FirstAsync<T>(RollupL1 l1)
        where T : RollupChange => await l1.FollowAsync(null, _limit.Token).OfType<L1Update.Block>()
            .SelectMany(static block => block.Changes).OfType<T>().FirstAsync(_limit.Token);

    private RollupL1 Open(LockCertificate? locked = null) => new(
        anvil.Client,
        null,
        new BlobArchive(new FolderStore(_folder.Path), _beacon),
        new RollupL1Options
        {
            FindLock = _ => Task.FromResult(locked),
            Watcher = new WatcherOptions { Rollup = _rollup.Address, GenesisHash = _rollup.Parameters.GenesisHash },
            Context = _rollup.Context,
            Clock = RollupClock.Of(_rollup.Parameters),
            PollInterval = TimeSpan.FromMilliseconds(50),
        },
        TimeProvider.System);
}
