using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Following;

/// <summary>Readers of contract version 4 that have only L1 and its beacon node.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class MendedCheckpointTests(Anvil anvil) : IClassFixture<Anvil>, IAsyncLifetime, ILockedCheckpoints
{
    private static readonly IL1Signer Key = TestKeys.Signer("mender");

    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(6));
    private readonly BeaconBlobSource _beacon =
        new(new BeaconOptions { Endpoint = anvil.Address, BlockId = BeaconBlockId.Number }, TimeProvider.System);
    private TestRollup _rollup = null!;
    private RollupL1 _l1 = null!;
    private ImmutableArray<Bytes> _right;

    private RollupClock Clock => RollupClock.Of(_rollup.Parameters);

    public async ValueTask InitializeAsync()
    {
        _rollup = await TestRollup.StartAsync(anvil);
        _l1 = new RollupL1(
            anvil.Client,
            null,
            new BlobArchive(new FolderStore(_folder.Path), _beacon),
            new RollupL1Options
            {
                Watcher = new() { Rollup = _rollup.Address, GenesisHash = _rollup.Parameters.GenesisHash },
                Context = _rollup.Context,
                Clock = RollupClock.Of(_rollup.Parameters),
                PollInterval = TimeSpan.FromMilliseconds(50),
            },
            TimeProvider.System);
    }

    public ValueTask DisposeAsync()
    {
        _l1.Dispose();
        _beacon.Dispose();
        _limit.Dispose();
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    Task<LockCertificate?> ILockedCheckpoints.FindLockAfterAsync(Hash256 tip, CancellationToken cancellationToken) =>
        Task.FromResult<LockCertificate?>(null);

    Task<LockedCheckpoint?> ILockedCheckpoints.CompleteAsync(
        LockCertificate locked, CancellationToken cancellationToken) =>
        Task.FromResult<LockedCheckpoint?>(new LockedCheckpoint(locked, _right));

    [Fact]
    public async Task A_buried_wrong_body_is_told_again_with_its_child_once_and_only_for_a_mend_that_fits()
    {
        CheckpointData wrong = await PostWrongAsync(transfers: 4_300);
        CheckpointData child = await PackAsync(2, transfers: 1);
        await _rollup.ProposeAsync(child.Header, Sidecars.Of([.. BlobsOf(child)]));
        await using IAsyncEnumerator<RollupChange> changes = _l1.FollowAsync(null, _limit.Token)
            .OfType<L1Update.Block>().SelectMany(static block => block.Changes).GetAsyncEnumerator(_limit.Token);
        Assert.Equal((1UL, AttestationVerdict.Unreadable), await NextAsync());
        Assert.Equal((2UL, AttestationVerdict.Valid), await NextAsync());

        // Noise, another checkpoint's data, and a mend of a checkpoint that needs none.
        await _rollup.SendAsync(RepairCalls.Mend(1, []), sidecar: Sidecars.One);
        await _rollup.SendAsync(RepairCalls.Mend(1, []), sidecar: Sidecars.Of([.. BlobsOf(child)]));
        await _rollup.SendAsync(RepairCalls.Mend(2, []), sidecar: Sidecars.Of([.. BlobsOf(child)]));
        Assert.True(_right.Length > BlobSidecar.MaxBlobs, $"{_right.Length} blobs need no second transaction");
        await _rollup.GoToSlotAsync(3);
        ContractCaller caller = await OpenCallerAsync();
        CheckpointRepairer mender = new(new(caller, Key), caller, this, new() { Clock = Clock }, TimeProvider.System);
        Assert.IsType<LateStep.Posted>(await MendAsync());
        Assert.Null(await MendAsync());

        Assert.Equal((1UL, AttestationVerdict.Valid), await NextAsync());
        Assert.Equal((2UL, AttestationVerdict.Valid), await NextAsync());
        ImmutableArray<ChunkProposal> chunks = (await _l1.ReadAsync(1, wrong.Header, _limit.Token))!.Value;
        Assert.Equal(wrong.Chunks.Select(static one => one.Header), chunks.Select(static one => one.Header));

        await _rollup.SendAsync(RepairCalls.Mend(1, []), sidecar: Sidecars.One);
        CheckpointData next = await PackAsync(4, transfers: 1);
        await _rollup.ProposeAsync(next.Header, Sidecars.Of([.. BlobsOf(next)]));
        Assert.Equal((3UL, AttestationVerdict.Valid), await NextAsync());

        async Task<(ulong, AttestationVerdict)> NextAsync()
        {
            Assert.True(await changes.MoveNextAsync());
            RollupChange.CheckpointLanded landed = Assert.IsType<RollupChange.CheckpointLanded>(changes.Current);
            return (landed.Number, landed.Verdict);
        }

        async Task<LateStep?> MendAsync()
        {
            WatcherView view = await ViewAsync();
            return await mender.TickAsync(view, new(view.State.At(1)!, Lock(wrong).Lock, true), _limit.Token);
        }
    }

    [Fact]
    public async Task A_reader_does_not_list_firm_false_mends_again_and_finds_the_right_one_after_them()
    {
        const int Flood = 8;
        await PostWrongAsync(transfers: 1);
        RollupState state = (await ViewAsync()).State;
        for (int i = 0; i < Flood; i++)
        {
            await _rollup.SendAsync(RepairCalls.Mend(1, []), sidecar: Sidecars.One);
        }

        await anvil.AskAsync("anvil_mine", L1Depth.Firm + 1);
        int listed = 0;
        LyingRpc counting = new(anvil.Rpc)
        {
            Lie = (method, answer) =>
            {
                listed += method == "eth_getLogs" ? answer.AsArray().Count : 0;
                return null;
            },
        };
        CheckpointReader reader = new(new L1Client(counting), _beacon, _rollup.Domains, _rollup.Parameters.EpochSlots);
        Assert.IsType<CheckpointReading.Unreadable>(await ReadAsync());
        Assert.True(listed >= Flood);

        listed = 0;
        Assert.IsType<CheckpointReading.Unreadable>(await ReadAsync());
        Assert.Equal(1, listed);

        await _rollup.SendAsync(RepairCalls.Mend(1, []), sidecar: Sidecars.Of([.. _right]));
        Assert.IsType<CheckpointReading.Readable>(await ReadAsync());

        Task<CheckpointReading> ReadAsync() => reader.ReadAsync(state.Pending, state.Proven, state, _limit.Token);
    }

    [Fact]
    public async Task A_command_posts_blobs_ahead_once_although_its_first_attempt_is_too_early()
    {
        LockedCheckpointPoster poster = new(await OpenCallerAsync(), Key);
        await _rollup.GoToSlotAsync(1);
        LockedCheckpoint locked = Lock(SampleCheckpoint.Of(2, 4_300, 5, 2, _rollup.Tip.PayloadHash));
        LatePublication late = new(locked, _rollup.CommitteeOf(2), default, 0);
        ulong nonce = await NonceAsync();

        Assert.Equal("SlotNotOpen", Assert.IsType<ContractCallOutcome.Refused>(await SendAsync()).Rule);
        await _rollup.GoToSlotAsync(2);
        Assert.IsType<ContractCallOutcome.Mined>(await SendAsync());

        Assert.Equal(nonce + 2, await NonceAsync());

        Task<ContractCallOutcome> SendAsync() => poster.PostAsync(late, _limit.Token);
    }

    [Fact]
    public async Task A_mend_is_found_for_a_checkpoint_that_its_block_has_posted_removed_and_posted_again()
    {
        await _rollup.GoToSlotAsync(1);
        CheckpointHeader header = _rollup.Header(1);
        BlobSidecar unsigned = Sidecars.With(_rollup.Attest(header, signers: 1));
        Bytes posting = _rollup.ProposeData(header, unsigned);
        _rollup.Remember(header, unsigned);
        Bytes removal = RollupCalls.Invalidate(_rollup.Accuse(1, unsigned));
        await _rollup.SendAsync(RollupAbi.Multicall([posting, removal, posting]), sidecar: unsigned);
        await _rollup.SendAsync(RepairCalls.Mend(1, []), sidecar: Sidecars.One);
        WatcherView view = await ViewAsync();

        PostedCheckpoint posted = view.State.Pending;
        Assert.Single(await PostedMends
            .ListAsync(anvil.Client, _rollup.Address, posted, posted.Block.Number, view.Head.Number, _limit.Token)
            .ToListAsync(_limit.Token));
    }

    [Fact]
    public async Task A_mend_with_other_blobs_than_its_lock_names_is_refused_before_it_costs_anything()
    {
        LockedCheckpoint locked = Lock(await PostWrongAsync(transfers: 1));
        LockedCheckpoint other = locked with { Blobs = BlobsOf(await PackAsync(2, transfers: 1)) };
        LockedCheckpointPoster poster = new(await OpenCallerAsync(), Key);
        ulong nonce = await NonceAsync();

        Assert.Equal(
            new ContractCallOutcome.Refused("", "its blobs are not those that its lock names"),
            await poster.MendAsync(1, other, _limit.Token));
        Assert.Equal(nonce, await NonceAsync());
    }

    [Fact]
    public async Task A_mend_cannot_change_the_attestations_that_a_proof_needs()
    {
        CheckpointData wrong = await PostWrongAsync(transfers: 1);
        Assert.True(wrong.ToFrame(_rollup.Attest(wrong.Header, signers: 1)).Encode()
            .TryGet(out ImmutableArray<Bytes> unsigned, out _));
        await _rollup.SendAsync(RepairCalls.Mend(1, []), sidecar: Sidecars.Of([.. unsigned]));
        RollupState state = (await ViewAsync()).State;

        CheckpointReader reader = new(anvil.Client, _beacon, _rollup.Domains, _rollup.Parameters.EpochSlots);
        CheckpointReading.Readable read = Assert.IsType<CheckpointReading.Readable>(
            await reader.ReadAsync(state.Pending, state.Proven, state, _limit.Token));

        Assert.Equal((wrong.Header, _rollup.Attest(wrong.Header)), (read.Data.Header, read.Attestations));
    }

    [Theory]
    [InlineData(3, false, Traits = ["Contract", "3"])]
    [InlineData(4, true)]
    public async Task A_list_of_blobs_that_only_its_sender_knows_is_in_an_event_from_version_4(int version, bool isRead)
    {
        const int Parts = PartOrder.AlwaysFound + 2;
        _rollup = await TestRollup.StartAsync(anvil, version: version);
        CheckpointData data = await PackAsync(1, transfers: 6_400);
        ImmutableArray<Bytes> blobs = BlobsOf(data);
        Hash256[] hashes = [.. blobs.Select(static blob => KnownBlobs.HashOf(blob.Span)!.Value)];
        Assert.True(blobs.Length > Parts, $"the order of {blobs.Length} blobs can be guessed");
        Bytes[] ahead = [.. blobs[1..]];
        new Random(1).Shuffle(ahead);
        foreach (Bytes blob in ahead)
        {
            await _rollup.SendAsync(RollupAbi.PostBlobs, sidecar: Sidecars.Of(blob));
        }

        _rollup.IsWrapped = true;
        byte[] proposer = _rollup.KeyOf(_rollup.CommitteeOf(1).ProposerAt(1));
        IReadOnlyList<Hash256>[] parts = [.. hashes[1..].Select(static hash => new[] { hash })];
        await _rollup.SendAsync(
            _rollup.ProposeWith(data.Header, [.. hashes], proposer, parts: parts), sidecar: Sidecars.Of(blobs[0]));

        RollupWatcher watcher =
            new(anvil.Client, new() { Rollup = _rollup.Address, GenesisHash = _rollup.Parameters.GenesisHash });
        while (watcher.View is null || watcher.Behind > 0)
        {
            await watcher.PollAsync(_limit.Token);
        }

        RollupState state = watcher.View.State;
        CheckpointReader reader = new(anvil.Client, _beacon, _rollup.Domains, _rollup.Parameters.EpochSlots);
        Assert.IsType(
            isRead ? typeof(CheckpointReading.Readable) : typeof(CheckpointReading.Unavailable),
            await reader.ReadAsync(state.Pending, state.Proven, state, _limit.Token));
    }

    /// <summary>Posts checkpoint 1 with its header and attestations, and without its body.</summary>
    private async Task<CheckpointData> PostWrongAsync(int transfers)
    {
        CheckpointData data = await PackAsync(1, transfers);
        _right = BlobsOf(data);
        await _rollup.ProposeAsync(data.Header, Sidecars.With(_rollup.Attest(data.Header)));
        return data;
    }

    private async Task<CheckpointData> PackAsync(ulong slot, int transfers)
    {
        await _rollup.GoToSlotAsync(slot);
        return SampleCheckpoint.Of(2, transfers, 5, slot, _rollup.Tip.PayloadHash);
    }

    private ImmutableArray<Bytes> BlobsOf(CheckpointData data)
    {
        Assert.True(data.ToFrame(_rollup.Attest(data.Header)).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        return blobs;
    }

    private LockedCheckpoint Lock(CheckpointData data)
    {
        ImmutableArray<Bytes> blobs = BlobsOf(data);
        BlobSidecar named = new(blobs, [], [], [.. blobs.Select(static blob => KnownBlobs.HashOf(blob.Span)!.Value)]);
        return new LockedCheckpoint(_rollup.Lock(data.Header, blobs: named), blobs);
    }

    private async Task<ContractCaller> OpenCallerAsync()
    {
        await anvil.AskAsync("anvil_setBalance", $"{Key.Address}", "0x56bc75e2d63100000");
        (TimeSpan timeout, TimeSpan poll) = (TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(2));
        L1Sender sender = new(anvil.Client, Key, Anvil.ChainId, timeout, poll, TimeProvider.System);
        return new ContractCaller(sender, anvil.Client, _rollup.Address);
    }

    private async Task<ulong> NonceAsync() =>
        await anvil.Client.GetNonceAsync(Key.Address, BlockTag.Pending, _limit.Token);

    private async Task<WatcherView> ViewAsync()
    {
        ulong head = (await anvil.HeadAsync()).Number;
        while (!(_l1.View?.Head.Number >= head))
        {
            await _l1.StepAsync(_limit.Token);
        }

        return _l1.View;
    }
}
