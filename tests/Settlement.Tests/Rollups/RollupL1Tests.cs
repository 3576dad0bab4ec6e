using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.L1;
using Cloud.Settlement.Tests.Publishing;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Rollups;

/// <summary>The pipeline's view of a real L1: publish, follow, read back.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RollupL1Tests : IAsyncLifetime
{
    private const uint SlotDuration = 1000;
    private readonly TemporaryFolder _folder = new();
    private readonly MemoryPublicationStore _store = new();
    private Anvil _anvil = null!;
    private TestRollup _rollup = null!;
    private TestChain _chain = null!;
    private BeaconBlobSource _beacon = null!;
    private Publisher _publisher = null!;
    private TestProposer _proposer = null!;
    private RollupL1 _l1 = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync("--slots-in-an-epoch", "2");
        _rollup = await TestRollup.StartAsync(_anvil);
        _chain = new TestChain(new TestBlockRules(_rollup.Parameters.GenesisTime, SlotDuration));
        await _anvil.AskAsync("anvil_setBalance", TestKeys.Signer("publisher 0").Address.ToString(), "0x56bc75e2d63100000");
        _beacon = new BeaconBlobSource(new BeaconOptions { Endpoint = _anvil.Address, BlockId = BeaconBlockId.Number }, TimeProvider.System);
        PublisherOptions options = new() { ChainId = Anvil.ChainId, Rollup = _rollup.Address, Policy = new PublishingPolicy { MaxWaitBlocks = 0 } };
        _publisher = new Publisher(_anvil.Client, [TestKeys.Signer("publisher 0")], _store, options);
        _proposer = new TestProposer(_rollup);
        _l1 = Open(_publisher);
    }

    public async ValueTask DisposeAsync()
    {
        _l1.Dispose();
        _publisher.Dispose();
        _beacon.Dispose();
        _chain.Dispose();
        _folder.Dispose();
        await _anvil.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_checkpoint_is_published_seen_by_followers_and_read_back_from_its_blobs(bool isPrefix)
    {
        await _rollup.GoToSlotAsync(1);
        CheckpointPublication publication = Publication(1, default, 2, isPrefix);
        PostedCheckpoint? posted = await PublishAsync(publication);
        Assert.Equal(1UL, posted?.Number);
        Assert.Equal(posted, await PublishAsync(publication));
        ImmutableArray<ChunkProposal> chunks = (await _l1.ReadAsync(1, publication.Header, Cancel))!.Value;
        Assert.Equal(publication.Chunks.Select(chunk => chunk.Header), chunks.Select(chunk => chunk.Header));
        Assert.Equal(publication.Chunks[0].Bodies!.Value.AsSpan(), chunks[0].Bodies!.Value.AsSpan());

        RollupChange.CheckpointLanded landed = await FirstAsync<RollupChange.CheckpointLanded>(null);
        Assert.Equal((1UL, publication.Header, AttestationVerdict.Valid), (landed.Number, landed.Header, landed.Verdict));
        Assert.Equal(isPrefix, landed.IsPrefix);
        Assert.NotEmpty(Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_checkpoint_that_the_former_publisher_queued_after_this_one_had_read_the_queue_is_posted()
    {
        await _rollup.GoToSlotAsync(1);
        await _publisher.Queue.ReadAsync(Cancel);
        CheckpointPublication publication = Publication(1, default, 1);
        PackingOutcome outcome;
        while ((outcome = await _l1.PackAsync(publication, Cancel)) is PackingOutcome.Early)
        {
            await _l1.StepAsync(Cancel);
        }

        PublicationQueue former = new(_store, _publisher.Options);
        await former.EnqueueAsync(_proposer.Sign(Assert.IsType<PackingOutcome.Packed>(outcome).Request)!, Cancel);

        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        Task running = _l1.RunAsync(stop.Token);
        RollupChange.CheckpointLanded landed =
            await FirstAsync<RollupChange.CheckpointLanded>(null).WaitAsync(TimeSpan.FromMinutes(1), Cancel);
        await stop.CancelAsync();
        await running;
        Assert.Equal(publication.Header, landed.Header);
    }

    [Fact]
    public async Task L1_is_still_followed_while_the_queue_cannot_be_read_and_the_cause_is_reported()
    {
        await _rollup.GoToSlotAsync(1);
        TaskCompletionSource<string> reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _l1.Failed += failure => reported.TrySetResult(failure.Message);
        _store.IsAway = true;
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        Task running = _l1.RunAsync(stop.Token);

        Assert.Same(reported.Task, await Task.WhenAny(running, reported.Task));
        Assert.Contains("No answer.", await reported.Task, StringComparison.Ordinal);
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 50_000, []), UInt256.One);
        await _l1.FollowAsync(null, Cancel).FirstAsync(update => update is L1Update.Block { Inbox.Count: 1 }, Cancel);
        Assert.False(running.IsCompleted);
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    public async Task A_shared_queue_is_read_once_for_a_block_although_L1_fails_the_publisher_again_and_again()
    {
        SharedL1ClientTests.CountingRpc away = new() { Failure = new L1Failure.Unavailable("L1 is away.") };
        using Publisher publisher =
            new(new L1Client(away), [TestKeys.Signer("publisher 0")], _store, _publisher.Options);
        using RollupL1 l1 = Open(publisher);
        using SemaphoreSlim failures = new(0);
        l1.Failed += _ => failures.Release();
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        Task running = l1.RunAsync(stop.Token);
        for (int i = 0; i < 3; i++)
        {
            await failures.WaitAsync(Cancel);
        }

        await stop.CancelAsync();
        await running;
        Assert.Equal(1, _store.Reads);
    }

    [Fact]
    public async Task Checkpoints_that_are_proven_and_forgotten_by_the_contract_are_read_back_by_who_starts_anew()
    {
        List<CheckpointPublication> posted = [];
        for (ulong slot = 1; slot <= 3; slot++)
        {
            await _rollup.GoToSlotAsync(slot);
            posted.Add(Publication(slot, slot == 1 ? default : posted[^1].Header.Hash, 1));
            Assert.NotNull(await PublishAsync(posted[^1]));
            _rollup.Remember(posted[^1].Header, SidecarOf(posted[^1]));
        }

        await _rollup.SendAsync(_rollup.SubmitProof(3, _rollup.Records[3], null, await _rollup.ProofAsync(3)));
        using RollupL1 restored = new(
            _anvil.Client,
            null,
            new BlobArchive(new FolderStore(Path.Combine(_folder.Path, "restored")), _beacon),
            new RollupL1Options
            {
                Watcher = new WatcherOptions { Rollup = _rollup.Address, GenesisHash = _rollup.Parameters.GenesisHash, ReorgDepth = 10 },
                Context = _rollup.Context,
                Clock = RollupClock.Of(_rollup.Parameters),
            },
            TimeProvider.System);
        while (restored.View?.State.Proven.Number != 3)
        {
            await restored.StepAsync(Cancel);
        }

        for (int i = 0; i < posted.Count; i++)
        {
            ImmutableArray<ChunkProposal>? chunks = await restored.ReadAsync((ulong)i + 1, posted[i].Header, Cancel);
            Assert.Equal(posted[i].Chunks.Select(chunk => chunk.Header), chunks!.Value.Select(chunk => chunk.Header));
        }

        Assert.Null(await restored.ReadAsync(1, posted[1].Header, Cancel));
    }

    [Fact]
    public async Task What_cannot_land_is_refused_with_the_rule_and_what_is_late_expires()
    {
        await _rollup.GoToSlotAsync(2);
        CheckpointPublication late = Publication(1, default, 1);
        Assert.Null(await PublishAsync(late));
        Assert.Equal(PublicationEnd.Expired, Assert.Single((await _publisher.Queue.ReadAsync(Cancel)).History).End);
        Assert.Contains("certificate", Assert.IsType<PackingOutcome.Refused>(await _l1.PackAsync(Publication(2, default, 1) with { Certificate = null }, Cancel)).Reason, StringComparison.Ordinal);
        CheckpointPublication first = Publication(2, default, 1);
        Assert.NotNull(await PublishAsync(first));

        // Another checkpoint of the slot: the proposer's ledger does not let it out.
        PackingOutcome second = await _l1.PackAsync(Publication(2, first.Header.Hash, 1), Cancel);
        Assert.Null(_proposer.Sign(Assert.IsType<PackingOutcome.Packed>(second).Request));
    }

    [Fact]
    public async Task A_bad_checkpoint_is_removed_in_the_transaction_that_posts_the_next_one()
    {
        await _rollup.GoToSlotAsync(1);
        CheckpointData bad = _chain.Build(1, default, Proposer(1), 1, 1);
        Assert.True(bad.ToFrame(_rollup.Attest(bad.Header, signers: 1)).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        await _rollup.ProposeAsync(bad.Header, BlobSidecarBuilder.Build(blobs));
        RollupChange.CheckpointLanded seen = await FirstAsync<RollupChange.CheckpointLanded>(null);
        Assert.Equal(AttestationVerdict.Insufficient, seen.Verdict);

        await _rollup.GoToSlotAsync(2);
        Assert.Equal(1UL, (await PublishAsync(Publication(2, default, 2) with { InvalidateFirst = 1 }))?.Number);
        RollupChange.CheckpointInvalidated removed = await FirstAsync<RollupChange.CheckpointInvalidated>(null);
        Assert.Equal((1UL, bad.Header.Hash), (removed.Number, removed.PayloadHash));
    }

    [Fact]
    public async Task A_follower_goes_on_after_the_block_that_it_knows_and_is_told_of_reorganisations()
    {
        await _rollup.GoToSlotAsync(1);
        await PublishAsync(Publication(1, default, 1));
        List<L1Update> updates = [];
        await foreach (L1Update update in _l1.FollowAsync(null, Cancel))
        {
            updates.Add(update);
            if (update is L1Update.Block { Changes.IsEmpty: false })
            {
                break;
            }
        }

        L1BlockRef known = ((L1Update.Block)updates[^1]).Id;
        await _rollup.GoToSlotAsync(2);
        await foreach (L1Update update in _l1.FollowAsync(known, Cancel))
        {
            L1Update.Block block = Assert.IsType<L1Update.Block>(update);
            Assert.Equal((known.Number + 1, known.Hash), (block.Id.Number, block.ParentHash));
            break;
        }

        // A block of that height which L1 does not have.
        await foreach (L1Update update in _l1.FollowAsync(known with { Hash = Keccak256.Hash([1]) }, Cancel))
        {
            Assert.Equal(known.Number - 1, Assert.IsType<L1Update.Reorged>(update).Ancestor.Number);
            break;
        }
    }

    [Fact]
    public async Task History_is_told_block_by_block_where_something_changed_and_says_what_it_leaves_out()
    {
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 50_000, []), UInt256.One);
        await _anvil.AskAsync("anvil_mine", 200);
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 50_000, []), UInt256.One);
        List<L1Update.Block> blocks = [];
        await foreach (L1Update update in _l1.FollowAsync(null, Cancel))
        {
            blocks.AddRange(update is L1Update.Block block ? [block] : []);
            if (blocks.Count > 0 && blocks[^1].Inbox.Count == 2)
            {
                break;
            }
        }

        Assert.Contains(blocks, block => block.IsAfterGap && block.Inbox.Count == 1);
        for (int i = 1; i < blocks.Count; i++)
        {
            Assert.True(
                blocks[i].IsAfterGap ? blocks[i].Id.Number > blocks[i - 1].Id.Number + 1 : blocks[i].Id.Number == blocks[i - 1].Id.Number + 1 && blocks[i].ParentHash == blocks[i - 1].Id.Hash,
                $"block {blocks[i].Id.Number} after {blocks[i - 1].Id.Number}");
        }

        // Who was away for longer than what is tracked goes on all the same.
        L1BlockRef known = blocks[0].Id;
        await foreach (L1Update update in _l1.FollowAsync(known, Cancel))
        {
            L1Update.Block block = Assert.IsType<L1Update.Block>(update);
            Assert.True(block.IsAfterGap || block.ParentHash == known.Hash);
            break;
        }
    }

    private static BlobSidecar SidecarOf(CheckpointPublication publication)
    {
        Assert.True(CheckpointPacker.Pack(publication).TryGet(out ImmutableArray<Bytes> blobs, out _));
        return BlobSidecarBuilder.Build(blobs);
    }

    private RollupL1 Open(Publisher publisher) =>
        new(
            _anvil.Client,
            publisher,
            new BlobArchive(new FolderStore(_folder.Path), _beacon),
            new RollupL1Options
            {
                Watcher = new WatcherOptions { Rollup = _rollup.Address, GenesisHash = _rollup.Parameters.GenesisHash, ReorgDepth = 10, LogRange = 20 },
                Context = _rollup.Context,
                Clock = RollupClock.Of(_rollup.Parameters),
                PollInterval = TimeSpan.FromMilliseconds(10),
                SharesQueue = true,
            },
            TimeProvider.System);

    private Address Proposer(ulong slot) => _rollup.CommitteeOf(slot).ProposerAt(slot);

    private CheckpointPublication Publication(ulong slot, Hash256 parent, int chunks, bool isPrefix = false)
    {
        CheckpointData data = _chain.Build(slot, parent, Proposer(slot), chunks, 2);
        Committee committee = _rollup.CommitteeOf(slot);
        AttestationKind kind = isPrefix ? PrefixKinds.EndingWith((uint)chunks - 1) : AttestationKind.Executed;
        Statement statement = new(Duty.CheckpointAttestation(slot, kind), data.Header.Hash);
        SignerSet signers = SignerSet.Of([.. Enumerable.Range(0, committee.Quorum)
            .Select(i => new KeyValuePair<int, Signature>(i, Secp256k1.Sign(_rollup.KeyOf(committee.Members[i]), _rollup.Domains.Digest(statement))))]);
        CheckpointCertificate certificate = new(_rollup.Context, slot, kind, data.Header.Hash, signers);
        return new CheckpointPublication(
            data.Header,
            certificate,
            [.. data.Chunks.Select(chunk => new ChunkProposal(_rollup.Context, chunk.Header, default, chunk.Transactions))],
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.FromUnixTimeSeconds((long)RollupClock.Of(_rollup.Parameters).DeadlineOf(slot)));
    }

    /// <summary>Packs, signs and queues as a proposer does, and waits for what the contract says; null where it never has the checkpoint.</summary>
    private async Task<PostedCheckpoint?> PublishAsync(CheckpointPublication publication)
    {
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        Task running = _l1.RunAsync(stop.Token);
        PackingOutcome outcome;
        while ((outcome = await _l1.PackAsync(publication, Cancel)) is PackingOutcome.Early)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System, Cancel);
        }

        PublicationRequest signed = _proposer.Sign(Assert.IsType<PackingOutcome.Packed>(outcome).Request)!;
        await _publisher.Queue.EnqueueAsync(PublicationRequest.Decode(signed.Encode())!, Cancel);
        PostedCheckpoint? posted;
        while ((posted = _l1.View!.State.Find(publication.Header.Hash)) is null && (await _publisher.Queue.ReadAsync(Cancel)).Queue.Length > 0)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System, Cancel);
        }

        await stop.CancelAsync();
        await running;
        return posted;
    }

    private async Task<T> FirstAsync<T>(L1BlockRef? after)
        where T : RollupChange
    {
        await foreach (L1Update update in _l1.FollowAsync(after, Cancel))
        {
            if (update is L1Update.Block block && block.Changes.OfType<T>().FirstOrDefault() is { } found)
            {
                return found;
            }
        }

        throw new InvalidOperationException("The stream ended.");
    }
}
