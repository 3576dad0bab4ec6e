using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Support;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Journaling;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Replica.Production;
using Cloud.Replica.Recovery;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;
using Cloud.Storage;
using Cloud.Storage.Journals;
using Cloud.Storage.Lmdb;

namespace Cloud.Replica.Tests.Node;

public sealed class RecoveryTests : IDisposable
{
    private static readonly ReplicaOptions Options =
        new() { Chain = new ChainOptions { SettleDepth = 1 }, RequiresJournal = true };

    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time = new(NodeRollup.Start);
    private readonly TemporaryFolder _folder = new();

    private string PromiseFile => Path.Combine(_folder.Path, "promises");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_node_builds_nothing_until_it_has_read_L1_up_to_its_head() => VirtualRun.Run(_time, async () =>
    {
        await using ReplicaNode node = (await OpenAsync()).Node;
        Task sync = node.SyncAsync(101, [], TimeSpan.Zero);
        await node.L1MovedAsync(NodeRollup.L1(100, 0));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.IsType<ParentChoice.NotSynced>(await node.ChooseParentAsync(1));

        await node.L1MovedAsync(NodeRollup.L1(101, 2));
        await sync;
        Assert.IsType<ParentChoice.Chosen>(await node.ChooseParentAsync(1));
    });

    [Fact]
    public void Wherever_the_journal_is_cut_each_lost_promise_is_reported_once() => VirtualRun.Run(_time, async () =>
    {
        TestNode first = await OpenAsync();
        Hash256[] hashes = new Hash256[3];
        for (uint i = 0; i < hashes.Length; i++)
        {
            hashes[i] = await first.SubmitAsync(_rollup.Send(_rollup.Accounts[0], i));
            await first.BuildAsync(1, i);
        }

        await first.Node.DisposeAsync();
        byte[] promises = File.ReadAllBytes(PromiseFile);
        HashSet<int> counts = [];
        for (long length = 1; length <= first.Journal.NextSequence; length++)
        {
            File.WriteAllBytes(PromiseFile, promises);
            TestNode node = await OpenAsync(await CutAsync(first.Journal, length));
            Hash256[] lost =
                [.. hashes.Where(hash => node.Node.FindReport(hash)?.Status is not TransactionStatus.Proposed)];
            await node.Node.L1MovedAsync(NodeRollup.L1(100, 2));
            Assert.Equal(lost.Length, await node.Node.SyncAsync(100, [], TimeSpan.Zero));
            Assert.Equal(lost, hashes.Where(hash => Breaks(node, hash) == 1));
            counts.Add(lost.Length);

            // The reports outlive a restart, and are not made again.
            await node.Node.DisposeAsync();
            node = await OpenAsync(node.Journal);
            Assert.Equal(0, await node.Node.SyncAsync(100, [], TimeSpan.Zero));
            Assert.Equal(lost, hashes.Where(hash => Breaks(node, hash) == 1));
            await node.Node.DisposeAsync();
        }

        Assert.Equal([0, 1, 2, 3], counts.Order());

        static int Breaks(TestNode node, Hash256 hash) =>
            node.HistoryOf(hash).Count(static step => step.Broken is BreakReason.DataLost);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lost_promise_is_reported_once_although_a_later_slot_gives_the_same_block_number(bool restarts) =>
        VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenAsync();
        Hash256 hash = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        long accepted = node.Journal.NextSequence;
        await node.BuildAsync(1, 0);
        await node.Node.DisposeAsync();

        node = await OpenAsync(await CutAsync(node.Journal, accepted));
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 2));
        ChunkHeader later = (await node.BuildAsync(3, 0)).Header;
        Assert.Equal((1UL, hash), (later.Block.Number, Assert.Single(later.Transactions)));
        await node.Node.CertificateArrivedAsync(_rollup.Certify(later));
        node = restarts ? await RestartAsync(node) : node;
        Assert.Equal(1, await node.Node.SyncAsync(100, [], TimeSpan.Zero));
        Assert.IsType<BreakReason.DataLost>(node.HistoryOf(hash)[^1].Broken);

        await using ReplicaNode last = (await RestartAsync(node)).Node;
        Assert.Equal(0, await last.SyncAsync(100, [], TimeSpan.Zero));
    });

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_certificate_that_the_journal_has_lost_is_reported_unless_it_comes_back(bool comesBack, int broken) =>
        VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenAsync();
        Hash256 hash = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        ChunkHeader chunk = (await node.BuildAsync(1, 0)).Header;
        long built = node.Journal.NextSequence;
        await node.Node.CertificateArrivedAsync(_rollup.Certify(chunk));
        await node.Node.DisposeAsync();

        node = await OpenAsync(await CutAsync(node.Journal, built));
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 2));
        Task<int> sync = node.Node.SyncAsync(100, [], TimeSpan.Zero);
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.False(node.Node.Synced.IsCompleted);
        await (comesBack ? node.Node.CertificateArrivedAsync(_rollup.Certify(chunk)) : Task.CompletedTask);
        Assert.Equal(broken, await sync);
        Assert.Equal(comesBack, node.StatusOf(hash) is TransactionStatus.Attested);

        await using ReplicaNode last = (await RestartAsync(node)).Node;
        Assert.Equal(0, await last.SyncAsync(100, [], TimeSpan.Zero));
    });

    [Fact]
    public void The_report_of_one_broken_promise_does_not_cover_the_next_one() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await OpenAsync();
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 0));
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        for (ulong slot = 1; slot <= 2; slot++)
        {
            long before = node.Journal.NextSequence;
            Assert.Single((await node.BuildAsync(slot, 0)).Header.Transactions);
            await node.Node.DisposeAsync();
            node = await OpenAsync(await CutAsync(node.Journal, before));
            Assert.Equal(1, await node.Node.SyncAsync(100, [], TimeSpan.Zero));
        }

        await node.Node.DisposeAsync();
    });

    [Fact]
    public void A_preconfirmation_is_broken_if_L1_brings_its_transaction_in_a_later_slot() =>
        VirtualRun.Run(_time, async () =>
    {
        (TestNode gone, TestNode next, TestNode node) =
            (await TestNode.OpenAsync(_rollup, _time), await TestNode.OpenAsync(_rollup, _time), await OpenAsync());
        Transaction sent = _rollup.Send(_rollup.Accounts[0], 0);
        await Task.WhenAll(gone.SubmitAsync(sent), next.SubmitAsync(sent));
        await gone.BuildAsync(1, 0);
        await node.Node.FlashblockArrivedAsync(NodeRollup.Valid(gone.Emitted[0]));
        ChunkHeader later = (await next.BuildAsync(2, 0, isLast: true)).Header;
        Assert.IsType<TransactionStatus.Preconfirmed>(node.StatusOf(sent.Hash));

        byte[] promises = File.ReadAllBytes(PromiseFile);
        node.Node.Connect(new FixedSource(_rollup.Propose(later, [sent.Raw])));
        RollupChange landed = new RollupChange.CheckpointLanded(1, next.Checkpoint(2), AttestationVerdict.Valid);
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 26, "", landed));
        await Task.Delay(TimeSpan.FromMilliseconds(1), _time);
        Assert.IsType<TransactionStatus.Checkpointed>(node.StatusOf(sent.Hash));
        Assert.Single(node.HistoryOf(sent.Hash), static step => step.Broken is BreakReason.FlashblockAbandoned);

        // A power cut can take the newest entries of the log, and the report is not made again.
        await node.Node.DisposeAsync();
        File.WriteAllBytes(PromiseFile, promises);
        await using ReplicaNode restarted = (await OpenAsync(node.Journal, node.Storage)).Node;
        Assert.Equal(0, await restarted.SyncAsync(100, [], TimeSpan.Zero));
    });

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void An_order_that_the_journal_has_lost_is_reported_unless_it_comes_back(bool comesBack, int broken) =>
        VirtualRun.Run(_time, async () =>
    {
        TestBatches batches = new();
        NodeRollup rollup = new() { Genesis = _rollup.Genesis with { Batches = batches.Rules } };
        (BatchRound round, Transaction sent) = (new(3, 0), rollup.Send(rollup.Accounts[0], 0));
        ulong expiry = batches.Rules.ExpiryOf(round, rollup.Timetable.Consensus);
        Batch batch = new(batches.Rollup.Context, round, batches.Members[0], expiry, [sent.Raw], [], 21_000);
        Batch list = BatchList.Make(
            batch.Context, round, batches.Members[0], expiry, null, [batches.Certify(batch)], static _ => true).Batch;
        await Task.Delay(rollup.Timetable.Consensus.FrameStart(3) - _time.GetUtcNow(), _time);
        TestNode first = await TestNode.OpenAsync(rollup, _time, options: Options);
        await first.Node.BeginSyncAsync(PromiseFile);
        await first.Node.BatchCertifiedAsync(batch, batches.Certify(batch));
        long stored = first.Journal.NextSequence;
        await first.Node.BatchCertifiedAsync(list, batches.Certify(list));
        Assert.IsType<TransactionStatus.Ordered>(first.StatusOf(sent.Hash));
        await first.Node.DisposeAsync();

        IJournal cut = await CutAsync(first.Journal, stored);
        await using ReplicaNode node = (await TestNode.OpenAsync(rollup, _time, journal: cut, options: Options)).Node;
        await node.BeginSyncAsync(PromiseFile);
        await (comesBack ? node.BatchCertifiedAsync(list, batches.Certify(list)) : Task.CompletedTask);
        await node.L1MovedAsync(NodeRollup.L1(100, 24));
        Assert.Equal(broken, await node.SyncAsync(100, [], TimeSpan.Zero));
    });

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void A_promise_of_format_4_is_judged_by_its_block_number(ulong number, int broken) =>
        VirtualRun.Run(_time, async () =>
    {
        TestNode first = await SettleAsync(await OpenAsync());
        await first.Node.DisposeAsync();
        byte[] entry = [.. _rollup.Send(_rollup.Accounts[0], 0).Hash.ToArray(), .. BitConverter.GetBytes(number)];
        File.WriteAllBytes(PromiseFile, [.. entry, .. BitConverter.GetBytes(Crc32C.Of(entry))]);

        foreach (int expected in (int[])[broken, 0])
        {
            await using ReplicaNode node = (await OpenAsync(first.Journal, first.Storage)).Node;
            Assert.Equal(expected, await node.SyncAsync(102, [], TimeSpan.Zero));
        }
    });

    [Fact]
    public void A_settled_block_that_waits_for_the_disk_keeps_its_promises() => VirtualRun.Run(_time, async () =>
    {
        TestNode first = await OpenAsync();
        await first.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        await first.BuildAsync(1, 0, isLast: true);
        RollupChange landed = new RollupChange.CheckpointLanded(1, first.Checkpoint(1), AttestationVerdict.Valid);
        await first.Node.L1MovedAsync(NodeRollup.L1(100, 14, "", landed));
        await first.Node.DisposeAsync();

        HeldWork work = new();
        await using ReplicaNode node =
            (await TestNode.OpenAsync(_rollup, _time, journal: first.Journal, options: Options, work: work)).Node;
        await Task.Delay(TimeSpan.FromMilliseconds(1), _time);
        work.HoldSecond();
        await node.L1MovedAsync(NodeRollup.L1(101, 16));
        int missing = await node.BeginSyncAsync(PromiseFile);
        Assert.True(work.IsHolding);
        work.Release();
        Assert.Equal(0, missing);
    });

    [Fact]
    public void Reverted_blocks_come_oldest_first_and_are_not_kept_in_memory() => VirtualRun.Run(_time, async () =>
    {
        await using ReplicaNode node = (await OpenAsync()).Node;
        StoreThreeBlocks(node.View.FindHeader(0)!);

        IEnumerable<Block> reverted = Salvage.ReadRevertedBlocks(_folder.Path, node.View);
        Assert.Equal([1UL, 2, 3], reverted.Select(static block => block.Header.Number));
        using IEnumerator<WeakReference> read = reverted.Select(static one => new WeakReference(one)).GetEnumerator();
        Assert.True(read.MoveNext());
        WeakReference first = read.Current;
        Assert.True(read.MoveNext());
        GC.Collect();
        Assert.False(first.IsAlive);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_damaged_block_is_counted_and_hides_no_other(ulong damaged) => VirtualRun.Run(_time, async () =>
    {
        await using ReplicaNode node = (await OpenAsync()).Node;
        StoreThreeBlocks(node.View.FindHeader(0)!);
        string file = Path.Combine(ReplicaFolder.BlocksOf(_folder.Path), "data.mdb");
        byte[] bytes = File.ReadAllBytes(file);
        for (int at; (at = bytes.AsSpan().IndexOf(MarkOf(damaged))) >= 0;)
        {
            bytes[at] = 0;
        }

        File.WriteAllBytes(file, bytes);
        ulong lost = 0;

        IEnumerable<Block> reverted =
            Salvage.ReadRevertedBlocks(_folder.Path, node.View, unreadable: (_, count) => lost += count);

        Assert.Equal(((ulong[])[1, 2, 3]).Except([damaged]), reverted.Select(static block => block.Header.Number));
        Assert.Equal(1UL, lost);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Blocks_before_a_snapshot_count_if_they_led_to_it(bool isLinked) => VirtualRun.Run(_time, async () =>
    {
        await using ReplicaNode node = (await OpenAsync()).Node;
        BlockHeader next = StoreThreeBlocks(node.View.FindHeader(0)!);
        Directory.Move(ReplicaFolder.BlocksOf(_folder.Path), ReplicaFolder.EarlierBlocksOf(_folder.Path));
        using (BlockStore main = BlockStore.Open(ReplicaFolder.BlocksOf(_folder.Path), LmdbSyncMode.None))
        {
            main.Append(new Block(isLinked ? next : next with { ParentHash = default }, []), []);
        }

        Assert.Equal(
            isLinked ? [1UL, 2, 3, 4] : [4UL],
            Salvage.ReadRevertedBlocks(_folder.Path, node.View).Select(static block => block.Header.Number));
    });

    [Fact]
    public void A_journal_that_ends_before_the_stored_blocks_is_damaged() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await SettleAsync(await OpenAsync());
        await node.Node.DisposeAsync();
        MemoryJournal cut = await CutAsync(node.Journal, 3);
        StorageException damage = await Assert.ThrowsAsync<StorageException>(() => OpenAsync(cut, node.Storage));
        Assert.Equal(StorageFault.CorruptFile, damage.Fault);
    });

    [Fact]
    public void A_prune_of_the_checkpoint_at_which_the_chain_starts_needs_a_rebuild()
    {
        ChainTips tips = new(
            _rollup.Timetable, new ChainStart(new BlockId(6, NodeRollup.Digest("block")), Slot: 1, Checkpoint: 2));
        Assert.DoesNotContain(
            tips.Observe(NodeRollup.L1(100, 20, "", new RollupChange.ChainPruned(2))).Effects,
            static effect => effect is ChainEffect.RebuildNeeded);
        Assert.Contains(
            tips.Observe(NodeRollup.L1(101, 22, "", new RollupChange.ChainPruned(1))).Effects,
            static effect => effect is ChainEffect.RebuildNeeded);
    }

    [Fact]
    public void A_reorganisation_below_the_settled_blocks_is_a_contradiction() => VirtualRun.Run(_time, async () =>
    {
        await using ReplicaNode node = (await SettleAsync(await OpenAsync())).Node;
        Assert.False(node.Contradicted.IsCompleted);
        await node.L1MovedAsync(new L1Update.Reorged(NodeRollup.L1(100, 12).Id));
        Assert.False((await node.Contradicted).IsDivergence);
    });

    [Fact]
    public void An_orphaned_L1_block_in_the_journal_is_no_contradiction() => VirtualRun.Run(_time, async () =>
    {
        TestNode first = await OpenAsync();
        await first.Node.L1MovedAsync(NodeRollup.L1(100, 2));
        await first.Node.DisposeAsync();
        NodeRecord orphan = new NodeRecord.L1Moved(_time.GetUtcNow(), NodeRollup.L1(101, 4, "other"));
        await first.Journal.AppendAsync(NodeRecordCodec.Encode(orphan, static _ => 0));

        await using ReplicaNode node = (await OpenAsync(first.Journal, first.Storage)).Node;
        Assert.False(node.Contradicted.IsCompleted);
        Assert.Equal(100UL, node.View.L1Head?.Number);
    });

    [Fact]
    public void A_checkpoint_on_L1_that_gives_another_state_root_is_a_divergence() => VirtualRun.Run(_time, async () =>
    {
        TestNode honest = await TestNode.OpenAsync(_rollup, _time);
        ChunkHeader built = (await honest.BuildAsync(1, 0, isLast: true)).Header;
        BlockHeader block = built.Block with { StateRoot = NodeRollup.Digest("another root") };
        ChunkHeader wrong = new(1, built.Producer, 0, true, built.InHash, block, []);
        CandidateChunk[] chunks = [new(wrong, block.ComputeHash())];
        CheckpointHeader posted =
            CheckpointAssembly.HeaderOf(_rollup.Timetable.Consensus, Hash256.Zero, chunks, default);

        await using ReplicaNode node = (await OpenAsync()).Node;
        node.Connect(new FixedSource(_rollup.Propose(wrong, [])));
        await node.L1MovedAsync(
            NodeRollup.L1(100, 14, "", new RollupChange.CheckpointLanded(1, posted, AttestationVerdict.Valid)));
        Assert.True((await node.Diverged).IsDivergence);
        Assert.False(node.Contradicted.IsCompleted);
    });

    [Fact]
    public void A_locked_block_comes_back_from_the_journal_that_was_set_aside() => VirtualRun.Run(_time, async () =>
    {
        ReplicaOptions options = Options with { Chain = new ChainOptions { Late = new LateInclusion(32, 30) } };
        TestNode first = await TestNode.OpenAsync(_rollup, _time, options: options);
        await first.Node.BeginSyncAsync(PromiseFile);
        Hash256 locked = await first.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        ChunkProposal chunk = await first.BuildAsync(1, 0, isLast: true);
        await first.Node.LockArrivedAsync(
            new LockCertificate(_rollup.Genesis.Context, first.Checkpoint(1), _rollup.Certify(chunk.Header).Signers));
        Hash256 waiting = await first.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 1));
        await first.Node.DisposeAsync();
        await Task.Delay(TimeSpan.FromMinutes(5), _time);

        string aside = Path.Combine(_folder.Path, "aside");
        first.CopyJournalTo(aside);
        TestNode second = await TestNode.OpenAsync(_rollup, _time, options: options);
        await using ReplicaNode node = second.Node;
        await node.BeginSyncAsync(PromiseFile);
        await node.L1MovedAsync(NodeRollup.L1(100, 300));
        Assert.Equal(0, await node.SyncAsync(100, [aside], TimeSpan.Zero));
        Assert.IsType<TransactionStatus.Locked>(second.StatusOf(locked));
        Assert.IsType<TransactionStatus.Pending>(second.StatusOf(waiting));
    });

    [Fact]
    public void A_dropped_transaction_keeps_its_reason_across_a_repair_and_a_restart() =>
        VirtualRun.Run(_time, async () =>
    {
        TestNode first = await OpenAsync();
        Transaction sent = _rollup.Send(_rollup.Accounts[0], 0);
        (Hash256 dropped, TransactionStatus.Dropped replaced) = (sent.Hash, new("it was replaced"));
        await first.Node.ReportDroppedAsync(sent.Raw.Memory, default, replaced.Reason);
        await first.Node.DisposeAsync();

        string aside = Path.Combine(_folder.Path, "aside");
        first.CopyJournalTo(aside);
        TestNode second = await OpenAsync();
        await second.Node.L1MovedAsync(NodeRollup.L1(100, 2));
        await second.Node.SyncAsync(100, [aside], TimeSpan.Zero);
        Assert.Equal(replaced, second.StatusOf(dropped));

        await second.Node.DisposeAsync();
        TestNode third = await OpenAsync(second.Journal);
        await using ReplicaNode node = third.Node;
        Assert.Equal(replaced, third.StatusOf(dropped));
    });

    [Fact]
    public void Drops_of_a_former_folder_displace_none_of_the_newer_ones() => VirtualRun.Run(_time, async () =>
    {
        TestNode test = await TestNode.OpenAsync(
            _rollup, _time, options: Options with { Statuses = new StatusOptions { MaxDropped = 2 } });
        await using ReplicaNode node = test.Node;
        Transaction own = _rollup.Send(_rollup.Accounts[0], 0);
        await node.ReportDroppedAsync(own.Raw.Memory, default, "it was replaced");
        Hash256[] former = [NodeRollup.Digest("oldest"), NodeRollup.Digest("old")];

        await node.RecallDroppedAsync(former.Select(static hash => KeyValuePair.Create(hash, "it has expired")));

        Assert.Equal([own.Hash, former[1]], former.Prepend(own.Hash).Where(hash => node.FindReport(hash) is not null));
    });

    [Fact]
    public void A_lock_comes_back_at_once_although_its_parent_on_L1_has_not_settled() =>
        VirtualRun.Run(_time, async () =>
    {
        ReplicaOptions options =
            Options with { Chain = new ChainOptions { Late = new LateInclusion(32, 30), SettleDepth = 12 } };
        TestNode first = await TestNode.OpenAsync(_rollup, _time, options: options);
        ChunkProposal chunk = await first.BuildAsync(1, 0, isLast: true);
        CheckpointHeader posted = first.Checkpoint(1);
        SignerSet signers = _rollup.Certify(chunk.Header).Signers;
        await first.Node.LockArrivedAsync(new LockCertificate(_rollup.Genesis.Context, posted, signers));
        await first.BuildAsync(2, 0, isLast: true);
        CheckpointHeader waiting = first.Checkpoint(2, posted.Hash);
        await first.Node.LockArrivedAsync(new LockCertificate(_rollup.Genesis.Context, waiting, signers));
        await first.Node.DisposeAsync();
        string aside = Path.Combine(_folder.Path, "aside");
        first.CopyJournalTo(aside);

        await using ReplicaNode node = (await TestNode.OpenAsync(_rollup, _time, options: options)).Node;
        node.Connect(new FixedSource(chunk));
        await node.BeginSyncAsync(PromiseFile);
        await node.L1MovedAsync(
            NodeRollup.L1(100, 24, "", new RollupChange.CheckpointLanded(1, posted, AttestationVerdict.Valid)));
        await node.SyncAsync(100, [aside], TimeSpan.Zero);
        Assert.Equal((2UL, 2UL), (node.View.Latest.Number, node.View.Tips.Locked.Number));
        Assert.Equal(waiting, Assert.Single(node.View.Locks).Checkpoint);
    });

    [Fact]
    public void A_journal_that_was_set_aside_supplies_the_chunks_of_a_lock_that_it_has_lost() =>
        VirtualRun.Run(_time, async () =>
    {
        ReplicaOptions options = Options with { Chain = new ChainOptions { Late = new LateInclusion(32, 30) } };
        TestNode first = await TestNode.OpenAsync(_rollup, _time, options: options);
        await first.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        ChunkProposal chunk = await first.BuildAsync(1, 0, isLast: true);
        CheckpointHeader checkpoint = first.Checkpoint(1);
        await first.Node.DisposeAsync();
        string aside = Path.Combine(_folder.Path, "aside");
        first.CopyJournalTo(aside);

        TestNode second = await TestNode.OpenAsync(_rollup, _time, options: options);
        await using ReplicaNode node = second.Node;
        await node.BeginSyncAsync(PromiseFile);
        await node.L1MovedAsync(NodeRollup.L1(100, 12));
        await node.LockArrivedAsync(
            new LockCertificate(_rollup.Genesis.Context, checkpoint, _rollup.Certify(chunk.Header).Signers));
        Assert.Equal(checkpoint, node.View.MissingLocked);
        Assert.Null(node.View.FindChunks(checkpoint));
        await node.SyncAsync(100, [aside], TimeSpan.Zero);

        // The feed's source looks here first for a locked checkpoint.
        Assert.Single(Assert.Single(node.View.FindChunks(checkpoint)!.Value).Bodies!.Value);
    });

    [Fact]
    public void A_flipped_bit_in_the_transaction_index_is_reported_and_gives_no_answer() =>
        VirtualRun.Run(_time, async () =>
    {
        string folder = Path.Combine(_folder.Path, "chain");
        WorldStateOptions state = new() { SyncMode = LmdbSyncMode.None };
        Hash256 hash = _rollup.Send(_rollup.Accounts[0], 0).Hash;
        using (DiskChainStorage storage = DiskChainStorage.Open(folder, state))
        {
            await (await SettleAsync(await OpenAsync(storage: storage))).Node.DisposeAsync();
        }

        string blocks = Path.Combine(folder, "blocks", "data.mdb");
        byte[] file = File.ReadAllBytes(blocks);
        for (int at = 0, found; (found = file.AsSpan(at).IndexOf(hash.ToArray())) >= 0; at += found + 1)
        {
            file[at + found + Hash256.Length] ^= 1;
        }

        File.WriteAllBytes(blocks, file);
        StorageException damage = Assert.Throws<StorageException>(() =>
        {
            using DiskChainStorage storage = DiskChainStorage.Open(folder, state);
            _ = storage.TryFindTransaction(hash, out _);
        });
        Assert.Equal(StorageFault.CorruptFile, damage.Fault);
    });

    private static byte[] MarkOf(ulong block) => System.Text.Encoding.ASCII.GetBytes($"block {block}");

    /// <returns>The header of the next block.</returns>
    private BlockHeader StoreThreeBlocks(BlockHeader header)
    {
        using BlockStore store = BlockStore.Open(ReplicaFolder.BlocksOf(_folder.Path), LmdbSyncMode.None);
        while (header.Number <= 3)
        {
            store.Append(new Block(header, []), []);
            header = header with
            {
                Number = header.Number + 1,
                ParentHash = header.ComputeHash(),
                ExtraData = new Bytes(MarkOf(header.Number + 1)),
            };
        }

        return header;
    }

    private static async Task<MemoryJournal> CutAsync(IJournal journal, long length)
    {
        MemoryJournal cut = new();
        foreach (JournalRecord record in journal.Read().Take((int)length))
        {
            await cut.AppendAsync(record.Content);
        }

        return cut;
    }

    private async Task<TestNode> OpenAsync(IJournal? journal = null, IChainStorage? storage = null)
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time, storage, journal, options: Options);
        await node.Node.BeginSyncAsync(PromiseFile);
        return node;
    }

    private async Task<TestNode> RestartAsync(TestNode node)
    {
        await node.Node.DisposeAsync();
        return await OpenAsync(node.Journal, node.Storage);
    }

    private async Task<TestNode> SettleAsync(TestNode node)
    {
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 1));
        await node.BuildAsync(1, 0, isLast: true);
        CheckpointHeader checkpoint = node.Checkpoint(1);
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 12));
        await node.Node.L1MovedAsync(
            NodeRollup.L1(101, 14, "", new RollupChange.CheckpointLanded(1, checkpoint, AttestationVerdict.Valid)));
        await node.Node.L1MovedAsync(NodeRollup.L1(102, 16));
        Assert.Equal(1UL, node.Storage.Head!.Number);
        return node;
    }
}
