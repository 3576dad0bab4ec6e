using System.Collections.Immutable;
using Cloud.Execution.State;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Journaling;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Replica.Production;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Replica.Tests.Node;

/// <summary>A node that runs ahead of L1 keeps its backlog on disk.</summary>
public sealed class BacklogStorageTests : IDisposable
{
    private const int ChunksPerSlot = 2;

    private static readonly ReplicaOptions Options = new()
    {
        Chain = new ChainOptions { Late = new LateInclusion(32, 30), BacklogSlots = 100, SettleDepth = 12 },
        Feed = new FeedOptions { SealedPatience = TimeSpan.Zero },
        RequiresJournal = true,
        CompactAfter = 64,
        MaxEvents = 16,
    };

    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time = new(NodeRollup.Start.AddSeconds(-20));
    private readonly TemporaryFolder _folder = new();
    private readonly List<LockCertificate> _locks = [];
    private readonly List<Hash256> _sent = [];
    private readonly List<WeakReference> _executed = [];
    private ulong _l1 = 99;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Memory_is_flat_at_ten_times_the_backlog() => VirtualRun.Run(_time, async () =>
    {
        using DiskChainStorage storage = OpenDisk();
        TestNode node = await OpenAsync(storage);
        await GrowAsync(node, 6);
        (int Blocks, int Transactions, int Statuses) small = InMemory(node);
        int reachable = CountReachable(node);

        await GrowAsync(node, 54);

        Assert.Equal(60, node.Node.View.Locks.Length);
        Assert.Equal(small, InMemory(node));
        Assert.InRange(CountReachable(node), 1, 2 * reachable);

        // The node also holds the journal's records since its base.
        Assert.InRange(
            new StoredRecords(node.Journal, "").Records.Count(static kept => kept.Record is NodeRecord.Executed),
            1,
            _sent.Count / 4);
        Assert.Equal(small, InMemory(await node.RestartAsync(Options)));
    });

    [Theory]
    [InlineData(64)]
    [InlineData(50_000)]
    public void A_restart_without_L1_has_every_lock_and_block_and_builds_on(int compactAfter) =>
        VirtualRun.Run(_time, async () =>
    {
        ReplicaOptions options = Options with { CompactAfter = compactAfter };
        using DiskChainStorage storage = OpenDisk(keptBlocks: 1);
        TestNode node = await TestNode.OpenAsync(_rollup, _time, storage, options: options);
        await GrowAsync(node, 1);
        ImmutableArray<ChunkProposal> first = node.Node.View.FindChunks(_locks[0].Checkpoint)!.Value;

        for (int restart = 0; restart < 2; restart++)
        {
            await GrowAsync(node, 20);
            ReplicaView before = node.Node.View;
            node = await node.RestartAsync(options);

            ReplicaView view = node.Node.View;
            Assert.Equal(before.Tips, view.Tips);
            Assert.Equal(before.Parked.AsEnumerable(), view.Parked);
            Assert.Equal(_locks, view.Locks);
            Assert.Equal(first.AsEnumerable(), view.FindChunks(_locks[0].Checkpoint)!.Value);
            Assert.All(_sent, hash => Assert.IsType<TransactionStatus.Locked>(node.StatusOf(hash)));
            Assert.Equal(0UL, view.NumberOf(BlockTag.Safe));
        }
    });

    [Fact]
    public void A_parked_transaction_climbs_every_status_with_an_event() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenAsync();
        await GrowAsync(node, 10);
        Hash256 parked = _sent[2];
        Assert.False(node.Node.FollowsStatus(parked));
        TransactionPlace place = Assert.IsType<TransactionStatus.Locked>(node.StatusOf(parked)).Place;
        ChunkHeader chunk = node.Node.View.FindChunks(_locks[1].Checkpoint)!.Value[0].Header;
        Assert.Equal(new TransactionPlace(1, 0, chunk.Hash, new BlockId(3, chunk.Block.ComputeHash())), place);
        node.Events();

        L1BlockRef landed = await MineAsync(node, Landings());
        Assert.IsType<TransactionStatus.Checkpointed>(node.StatusOf(parked));
        L1BlockRef proven = await MineAsync(node, new RollupChange.EpochProven(10));
        await node.Node.L1MovedAsync(new L1Update.Finalized(proven));

        StatusChange[] changes = Changes(node);
        L1Proof proof = new(2, _locks[1].Checkpoint.Hash, 4, landed);
        Assert.Equal(
            [
                new TransactionStatus.Checkpointed(place, proof),
                new TransactionStatus.Proven(place, proof with { Block = proven }),
                new TransactionStatus.Finalized(place, proof with { Block = proven }),
            ],
            changes.Where(change => change.Transaction == parked).Select(static change => change.Status));
        Assert.Equal(3 * _sent.Count, changes.Length);
        Assert.All(_sent, hash => Assert.IsType<TransactionStatus.Finalized>(node.StatusOf(hash)));
        Assert.DoesNotContain(_sent, hash => node.Node.FollowsStatus(hash));
        Assert.Empty(node.Node.View.Parked);
    });

    [Fact]
    public void A_reorganisation_puts_parked_transactions_back_to_locked_with_its_reason() =>
        VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenAsync();
        await GrowAsync(node, 10);
        L1BlockRef ancestor = await MineAsync(node);
        await MineAsync(node, Landings());
        node.Events();

        await node.Node.L1MovedAsync(new L1Update.Reorged(ancestor));

        Assert.Equal(
            _sent,
            Changes(node)
                .Where(static change => change is { Status: TransactionStatus.Locked, Broken: BreakReason.L1Reorged })
                .Select(static change => change.Transaction));
        Assert.IsType<TransactionStatus.Locked>(node.StatusOf(_sent[0]));
        Assert.Equal(_locks, node.Node.View.Locks);
    });

    [Fact]
    public void A_backlog_that_L1_takes_bit_by_bit_outlives_a_restart_after_each_step() =>
        VirtualRun.Run(_time, async () =>
    {
        using DiskChainStorage storage = OpenDisk(keptBlocks: 1);
        TestNode node = await OpenAsync(storage);
        await GrowAsync(node, 12);
        for (int landed = 0; landed < 18; landed += 3)
        {
            await MineAsync(node, Landings()[landed..(landed + 3)]);
            for (int i = 0; i < 7; i++)
            {
                await MineAsync(node);
            }

            await GrowAsync(node, 2);
            ReplicaView before = node.Node.View;
            node = await node.RestartAsync(Options);

            Assert.Equal((before.Tips, before.SettledSlot), (node.Node.View.Tips, node.Node.View.SettledSlot));
            Assert.Equal(_locks.Skip(landed + 3), node.Node.View.Locks);
            Assert.All(node.Node.View.Locks, held => Assert.NotNull(node.Node.View.FindChunks(held.Checkpoint)));
        }

        Assert.True(storage.Oldest > 1, "Settled blocks are still pruned.");
    });

    [Fact]
    public void Another_checkpoint_on_L1_in_the_place_of_a_parked_one_stops_the_node_for_a_repair() =>
        VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenAsync();
        await GrowAsync(node, 10);
        TestNode rival = await TestNode.OpenAsync(_rollup, _time);
        await rival.BuildAsync(10, 0, isLast: true);

        await MineAsync(node, new RollupChange.CheckpointLanded(1, rival.Checkpoint(10), AttestationVerdict.Valid));

        Assert.Contains("locked blocks", (await node.Node.Contradicted).Cause, StringComparison.Ordinal);
        Assert.IsType<ParentChoice.NotSynced>(await node.Node.ChooseParentAsync(11));
        Assert.True((await node.RestartAsync(Options)).Node.Contradicted.IsCompleted);
    });

    [Theory]
    [InlineData("settled", 1)]
    [InlineData("silent", 3)]
    [InlineData("missing", null)]
    public void A_block_with_a_deposit_is_parked_once_L1_has_settled_it_or_has_been_silent_for_as_long(
        string deposit, int? slotsBeyondWindow) => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time, options: Options);
        Address user = _rollup.Accounts[1];
        Inbox inbox = Inbox.Empty.Add(new InboxMessage(1, user, user, 5, 21_000, default));
        for (int i = 0; i < (deposit == "settled" ? 13 : 3); i++)
        {
            await node.Node.L1MovedAsync(NodeRollup.L1(++_l1, -12) with { Inbox = inbox });
        }

        await GrowAsync(node, 1);
        Assert.Equal(inbox.InHash, _locks[0].Checkpoint.InHash);
        if (deposit == "missing")
        {
            await MineAsync(node);
        }

        while (node.Node.View.Parked.IsEmpty && _locks.Count < 12)
        {
            await GrowAsync(node, 1);
        }

        int window = _rollup.Genesis.Timing.InclusionWindow;
        Assert.Equal(slotsBeyondWindow, node.Node.View.Parked.IsEmpty ? null : _locks.Count - 1 - window);
    });

    [Fact]
    public void A_rewritten_log_of_promises_still_has_those_of_the_backlog() => VirtualRun.Run(_time, async () =>
    {
        string file = Path.Combine(_folder.Path, "promises");
        TestNode node = await OpenAsync();
        await GrowAsync(node, 10);
        DurableFile.Write(file, new byte[3_000_000]);
        await node.Node.BeginSyncAsync(file);
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[1], 0));
        await node.Node.DisposeAsync();
        Assert.InRange(new FileInfo(file).Length, 1, 10_000);

        await using ReplicaNode empty = (await OpenAsync()).Node;
        Assert.Equal(_sent.Count + 1, await empty.BeginSyncAsync(file));
    });

    private static StatusChange[] Changes(TestNode node) =>
        [.. node.Events().OfType<ReplicaEvent.StatusChanged>().Select(static changed => changed.Change)];

    private DiskChainStorage OpenDisk(int keptBlocks = 0) =>
        DiskChainStorage.Open(_folder.Path, new WorldStateOptions { SyncMode = LmdbSyncMode.None }, keptBlocks);

    private async Task<TestNode> OpenAsync(IChainStorage? storage = null)
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time, storage, options: Options);
        await MineAsync(node);
        return node;
    }

    private ImmutableArray<RollupChange> Landings() =>
    [
        .. _locks.Select(static (held, i) =>
            new RollupChange.CheckpointLanded((ulong)i + 1, held.Checkpoint, AttestationVerdict.Valid)),
    ];

    /// <summary>The block's time is the start of the newest locked slot, which leaves the next one open.</summary>
    private async Task<L1BlockRef> MineAsync(TestNode node, params ImmutableArray<RollupChange> changes)
    {
        L1Update.Block block = NodeRollup.L1(++_l1, 12 * (_locks.Count - 1), "", changes);
        await node.Node.L1MovedAsync(block);
        return block.Id;
    }

    /// <summary>Builds and locks slots from slot 0 on, with one transaction in each chunk.</summary>
    private async Task GrowAsync(TestNode node, int slots)
    {
        for (int i = 0; i < slots; i++)
        {
            ulong slot = (ulong)_locks.Count;
            ChunkCertificate? certificate = null;
            for (uint index = 0; index < ChunksPerSlot; index++)
            {
                _sent.Add(await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], (ulong)_sent.Count)));
                ChunkProposal chunk = await node.BuildAsync(slot, index, isLast: index == ChunksPerSlot - 1);
                await node.Node.CertificateArrivedAsync(certificate = _rollup.Certify(chunk.Header));
                ExecutedBlock block = node.Node.View.Latest;
                _executed.AddRange([new(block), new(block.State), new(block.Transactions[^1])]);
            }

            CheckpointHeader header = node.Checkpoint(slot, _locks.LastOrDefault()?.Checkpoint.Hash ?? default);
            Assert.IsType<ChainOutcome.Accepted>(
                await node.Node.CheckpointArrivedAsync(NodeRollup.Valid(_rollup.Propose(header))));
            _locks.Add(new LockCertificate(_rollup.Genesis.Context, header, certificate!.Signers));
            Assert.IsType<ChainOutcome.Accepted>(await node.Node.LockArrivedAsync(_locks[^1]));
            await Task.Delay(TimeSpan.FromMilliseconds(1), _time);
        }
    }

    private (int Blocks, int Transactions, int Statuses) InMemory(TestNode node) => (
        node.Node.View.Recent.Length,
        node.Node.View.Recent.Sum(static block => block.Transactions.Length),
        _sent.Count(hash => node.Node.FollowsStatus(hash)));

    /// <summary>How many of the executed blocks, their states and their transactions anything still holds.</summary>
    private int CountReachable(TestNode node)
    {
        node.Events().Clear();
        GC.Collect();
        return _executed.Count(static executed => executed.IsAlive);
    }
}
