using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>A node's readers of L1 across restarts, against anvil.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class StoredWatcherTests : IAsyncLifetime
{
    private const int Depth = 10;
    private const int FinalityBlocks = 5;

    private readonly TemporaryFolder _folder = new();
    private Anvil _anvil = null!;
    private ExpiringRpc _rpc = null!;
    private TestRollup _rollup = null!;
    private TestChain _chain = null!;
    private FolderStore _blobs = null!;
    private WorldState? _world;
    private RollupL1 _l1 = null!;
    private Follower _follower = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string WatcherFolder => Path.Combine(_folder.Path, "watcher");

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync("--slots-in-an-epoch", "2");
        _rpc = new ExpiringRpc(_anvil.Rpc);
        _rollup = await TestRollup.StartAsync(_anvil);
        _chain = new TestChain(new TestBlockRules(_rollup.Parameters.GenesisTime, _rollup.Parameters.SlotDuration));
        _blobs = new FolderStore(Path.Combine(_folder.Path, "blobs"));
        Restart();
    }

    public async ValueTask DisposeAsync()
    {
        Stop();
        _chain.Dispose();
        _folder.Dispose();
        await _anvil.DisposeAsync();
    }

    [Fact]
    public async Task A_start_asks_as_much_at_any_age_and_needs_no_block_from_before_the_stop()
    {
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 50_000, [1, 2]), UInt256.One);
        List<int> requests = [];
        foreach (ulong[] slots in (ulong[][])[[1], [4, 5, 6]])
        {
            foreach (ulong slot in slots)
            {
                await PostAsync(slot);
            }

            await ProveAsync();
            await PostAsync(slots[^1] + 2, keepsEpoch: true);
            await _anvil.AskAsync("anvil_mine", Depth + FinalityBlocks);
            await CatchUpAsync();
            WatcherView before = _l1.View!;
            _rpc.Oldest = before.Head.Number + 1;

            int asked = _rpc.Requests;
            Restart();
            await CatchUpAsync();

            // Each committee that is drawn ahead costs one more, and the contract bounds their number.
            ulong epoch = (ulong)await _rollup.NumberAsync("currentEpoch");
            int ahead = before.State.Committees.Keys.Count(drawn => drawn >= epoch);
            Assert.InRange(ahead, 1, 3);
            requests.Add(_rpc.Requests - asked - ahead);

            // Only the checkpoint that is not proven is executed again.
            Assert.Equal((_chain.HeadHash, 1UL), (_follower.Tip.BlockHash, _follower.Progress.Chunks));
            AssertSame(before, _l1.View!);
            await ProveAsync();
        }

        Assert.Equal(requests[0], requests[1]);
        Assert.InRange(requests[0], 1, 10);

        // A replica with an empty folder is served from disk too.
        List<ulong> landed = [];
        await foreach (L1Update update in _l1.FollowAsync(null, Cancel))
        {
            foreach (var change in (update as L1Update.Block)?.Changes.OfType<RollupChange.CheckpointLanded>() ?? [])
            {
                Assert.NotNull(await _l1.ReadAsync(change.Number, change.Header, Cancel));
                landed.Add(change.Number);
            }

            if (landed.Count == (int)_rollup.TipNumber)
            {
                break;
            }
        }

        Assert.Equal([1UL, 2, 3, 4, 5, 6], landed);
    }

    [Fact]
    public async Task A_reorganisation_across_the_stored_place_reaches_a_reader_that_starts_long_after_it()
    {
        await PostAsync(1);
        L1Block ancestor = await _anvil.HeadAsync();
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 50_000, []), UInt256.One);
        await _rollup.ProposeInAsync(2);
        await WatchAsync();
        WatcherView before = _l1.View!;
        Assert.Equal((2UL, 1UL), (before.State.Pending.Number, before.State.Inbox.Count));
        Stop();

        await _anvil.AskAsync("anvil_rollback", before.Head.Number - ancestor.Number);
        await _anvil.AskAsync("anvil_mine", 3 * Depth);
        Restart();
        await WatchAsync();
        Restart();
        await CatchUpAsync();

        Assert.Equal((1UL, 0UL), (_l1.View!.State.Pending.Number, _l1.View.State.Inbox.Count));
        Assert.Equal(_chain.HeadHash, _follower.Tip.BlockHash);
        await using IAsyncEnumerator<L1Update> updates =
            _l1.FollowAsync(new L1BlockRef(before.Head.Number, before.Head.Hash), Cancel).GetAsyncEnumerator(Cancel);
        Assert.True(await updates.MoveNextAsync());
        Assert.Equal(new L1Update.Reorged(new L1BlockRef(ancestor.Number, ancestor.Hash)), updates.Current);
        Assert.True(await updates.MoveNextAsync());
        Assert.True(Assert.IsType<L1Update.Block>(updates.Current).IsAfterGap);
    }

    [Fact]
    public async Task A_damaged_record_is_reported_while_L1_lacks_its_history_and_read_again_when_L1_has_it()
    {
        await PostAsync(1);
        await CatchUpAsync();
        WatcherView before = _l1.View!;
        Stop();
        string file = Path.Combine(WatcherFolder, "data.mdb");
        byte[] bytes = await File.ReadAllBytesAsync(file, Cancel);
        byte[] hash = before.State.Pending.Record.BlobsHash.ToArray();
        for (Memory<byte> rest = bytes; rest.Span.IndexOf(hash) is >= 0 and var at; rest = rest[(at + 1)..])
        {
            rest.Span[at] ^= 1;
        }

        await File.WriteAllBytesAsync(file, bytes, Cancel);
        _rpc.Oldest = before.Head.Number;
        Restart();
        List<L1Failure> failures = [];
        _l1.Failed += failures.Add;
        await _l1.StepAsync(Cancel);
        await _l1.StepAsync(Cancel);
        Assert.Null(_l1.View);
        Assert.Contains("does not match its checksum", failures[^1].Message, StringComparison.Ordinal);
        Assert.Contains("full history", failures[^1].Message, StringComparison.Ordinal);

        _rpc.Oldest = 0;
        await WatchAsync();
        Assert.Equal(before.State.Checkpoints, _l1.View!.State.Checkpoints);
    }

    [Fact]
    public async Task After_a_prune_of_final_checkpoints_the_follower_follows_the_new_chain()
    {
        var mark = _chain.Mark();
        await PostAsync(1);
        await _anvil.AskAsync("anvil_mine", FinalityBlocks);
        await CatchUpAsync();
        Stop();

        ulong late = (_rollup.Parameters.ProofWindow + 2UL) * _rollup.Parameters.EpochSlots;
        await _rollup.GoToSlotAsync(late);
        await _rollup.SendAsync(RollupAbi.Prune);
        await _rollup.SetUpAsync();
        _rollup.Records.RemoveAt(1);
        _chain.Reset(mark);
        await PostAsync(late + 1, keepsEpoch: true);
        Restart();
        await CatchUpAsync();

        Assert.Equal((1UL, _chain.HeadHash), (_follower.Tip.Posted.Number, _follower.Tip.BlockHash));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Checkpoints_leave_the_memory_without_finality_and_a_reorganisation_undoes_them(bool isStopped)
    {
        await PostAsync(1);
        (var mark, L1Block ancestor) = (_chain.Mark(), await _anvil.HeadAsync());
        await PostAsync(2);
        Hash256 second = _chain.HeadHash;
        await PostAsync(3);
        await CatchUpAsync();
        Assert.True(_l1.View!.FinalizedNumber < _follower.Chain[2].Posted.Block.Number);
        Assert.Equal(second, _world!.FlattenedHash);

        await _anvil.AskAsync("anvil_rollback", _l1.View.Head.Number - ancestor.Number);
        _anvil.ForgetNonce();
        _rollup.Records.RemoveRange(2, 2);
        _chain.Reset(mark);
        await PostAsync(4);
        await _anvil.AskAsync("anvil_mine", FinalityBlocks);
        if (isStopped)
        {
            Restart();
        }

        await CatchUpAsync();
        Assert.Equal((2UL, _chain.HeadHash), (_follower.Tip.Posted.Number, _follower.Tip.BlockHash));
        _world.Verify();
    }

    [Fact]
    public async Task Without_finality_a_restart_resumes_at_a_deep_proof()
    {
        _rpc.HasFinality = false;
        await PostAsync(1);
        await ProveAsync();
        await _anvil.AskAsync("anvil_mine", L1Depth.Firm);
        await CatchUpAsync();
        Restart();
        await CatchUpAsync();

        Assert.Equal(0UL, _l1.View!.FinalizedNumber);
        Assert.Equal((_chain.HeadHash, 0UL), (_follower.Tip.BlockHash, _follower.Progress.Chunks));
    }

    private static void AssertSame(WatcherView expected, WatcherView actual)
    {
        Assert.Equal(expected.Blocks.AsEnumerable(), actual.Blocks);
        Assert.Equal(expected.FinalizedNumber, actual.FinalizedNumber);
        Assert.Equal(expected.State.Checkpoints, actual.State.Checkpoints);
        Assert.Equal(expected.State.Inbox[1], actual.State.Inbox[actual.State.Inbox.Count]);
        Assert.Equal(
            expected.State.Committees.Select(static each => (each.Key, each.Value.Commitment())),
            actual.State.Committees.Select(static each => (each.Key, each.Value.Commitment())));
    }

    private async Task PostAsync(ulong slot, bool keepsEpoch = false)
    {
        await _rollup.GoToSlotAsync(slot);
        if (!keepsEpoch && slot % _rollup.Parameters.EpochSlots == 0)
        {
            await _rollup.SetUpAsync();
        }

        CheckpointData data =
            _chain.Build(slot, _rollup.Tip.PayloadHash, _rollup.CommitteeOf(slot).ProposerAt(slot), 1, 1);
        BlobAttestations attestations = _rollup.Attest(data.Header);
        Assert.True(data.ToFrame(attestations).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        BlobSidecar sidecar = BlobSidecarBuilder.Build(blobs);
        await _blobs.PutAsync(sidecar.VersionedHashes[0], sidecar.Blobs[0], Cancel);
        await _rollup.ProposeAsync(data.Header, sidecar);
    }

    private async Task ProveAsync() => await _rollup.SendAsync(
        _rollup.SubmitProof(_rollup.TipNumber, _rollup.Tip, null, await _rollup.ProofAsync(_rollup.TipNumber)));

    private async Task WatchAsync()
    {
        Hash256 head = (await _anvil.HeadAsync()).Hash;
        for (int poll = 0; _l1.View?.Head.Hash != head; poll++)
        {
            Assert.True(poll < 100, $"L1 is not followed: {_l1.Watcher.Problem}");
            await _l1.StepAsync(Cancel);
        }
    }

    private async Task CatchUpAsync()
    {
        await WatchAsync();
        do
        {
            Assert.All(
                await _follower.StepAsync(Cancel),
                found => Assert.False(found is FollowerEvent.Waiting or FollowerEvent.Diverged, found.ToString()));
        }
        while (!_follower.Progress.IsCaughtUp);
    }

    private void Stop()
    {
        _l1?.Dispose();
        _world?.Dispose();
        (_l1, _world) = (null!, null);
    }

    private void Restart(ulong maxUnprovenBlocks = 100)
    {
        Stop();
        BlobArchive blobs = new(_blobs, null);
        _l1 = new RollupL1(
            new L1Client(_rpc),
            null,
            blobs,
            new RollupL1Options
            {
                Watcher = new WatcherOptions
                {
                    Rollup = _rollup.Address,
                    GenesisHash = _rollup.Parameters.GenesisHash,
                    ReorgDepth = Depth,
                    SnapshotInterval = 2,
                },
                Folder = WatcherFolder,
                Context = _rollup.Context,
                Clock = RollupClock.Of(_rollup.Parameters),
            },
            TimeProvider.System);
        _world = TestChain.NewWorld(Path.Combine(_folder.Path, "state"));
        _follower = new Follower(
            _l1.Watcher,
            new CheckpointReader(_l1.Watcher, blobs, _rollup.Domains, _rollup.Parameters.EpochSlots),
            _world,
            _chain.Rules,
            new ChunkVerifier(new SenderCache(), TimeProvider.System, 1),
            new FollowerOptions
            {
                Genesis = TestChain.Genesis,
                Transactions = new TransactionRules { ChainId = TestRollup.L2ChainId, AllowDeposits = true },
                MaxUnprovenBlocks = maxUnprovenBlocks,

                // Room for one checkpoint of these tests.
                MaxGasInMemory = 200_000,
            },
            TimeProvider.System);
    }
}
