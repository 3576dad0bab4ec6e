using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Tests.Publishing;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.LatePublishing;

/// <summary>A publisher with its backlog poster on anvil, which mines only when it is told to.</summary>
internal sealed class BacklogScene : IAsyncDisposable, IBacklog, ILockedCheckpoints
{
    public const uint Slot = 72;
    private const uint Epoch = 64;
    private const ulong BlockTime = 12;

    private readonly TemporaryFolder _folder = new();
    private readonly MemoryPublicationStore _store = new();
    private readonly List<LockedCheckpoint> _locked = [];
    private readonly TestChain _chain;
    private readonly RollupWatcher _watcher;
    private Publisher? _publisher;
    private Hash256 _newest;
    private int _restarts;

    private BacklogScene(Anvil anvil, TestRollup rollup)
    {
        (Anvil, Rollup) = (anvil, rollup);
        _newest = rollup.Tip.PayloadHash;
        _chain = new TestChain(new TestBlockRules(rollup.Parameters.GenesisTime, Slot));
        _watcher = new(anvil.Client, new() { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash });
        Blobs = new BlobArchive(new FolderStore(_folder.Path), null);
    }

    public Anvil Anvil { get; }

    public TestRollup Rollup { get; }

    public BlobArchive Blobs { get; private set; }

    public BatchPacker Packer { get; private set; } = null!;

    public BacklogPoster Poster { get; private set; } = null!;

    public WatcherView View => _watcher.View!;

    public List<BacklogStep> Steps { get; } = [];

    public List<LaneAlarm> Alarms { get; } = [];

    /// <summary>Whether each of the publisher's mined transactions has succeeded.</summary>
    public List<bool> Mined { get; } = [];

    /// <summary>What each checkpoint has earned.</summary>
    public Earnings Earned { get; set; }

    /// <summary>What members answer in place of a signature, by their place in the committee.</summary>
    public Dictionary<int, BatchVote> Answers { get; } = [];

    /// <summary>False for a node that has a checkpoint in memory, after its blobs could not be written.</summary>
    public bool StoresBlobs { get; set; } = true;

    public ulong? FirstUnlockedSlot { get; set; }

    public RollupClock Clock => RollupClock.Of(Rollup.Parameters);

    public ImmutableArray<LockCertificate> Locks =>
        [.. _locked.Where(one => View.State.Find(one.Header.Hash) is null).Select(static one => one.Lock)];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<BacklogScene> StartAsync(uint committee = 4, int version = TestRollup.Newest)
    {
        Anvil anvil = await Anvil.StartAsync();
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee, version: version, change: static p => p with
        {
            SlotDuration = Slot,
            EpochSlots = Epoch,
            RingSize = 4 * Epoch,
            CallWindow = 2,
            ExitDelay = RollupParameters.MinExitDelay(Slot, Epoch, 2, 1),
        });
        foreach (string key in (string[])["publisher", "stranger"])
        {
            await anvil.AskAsync("anvil_setBalance", TestKeys.Signer(key).Address.ToString(), "0x56bc75e2d63100000");
        }

        await anvil.AskAsync("evm_setAutomine", false);
        BacklogScene scene = new(anvil, rollup);
        await scene.PollAsync();
        scene.Restart();
        return scene;
    }

    /// <summary>Starts the publisher again on its store; on another silo with an empty blob store if asked.</summary>
    public void Restart(ulong maxDelay = 0, ulong? maxFee = null, ulong proposesFrom = 0, bool losesBlobs = false)
    {
        _publisher?.Dispose();
        Blobs = losesBlobs ? new(new FolderStore(Path.Combine(_folder.Path, $"{++_restarts}")), null) : Blobs;
        PublishingPolicy policy = new() { MaxWaitBlocks = 0, MaxInFlight = 12 };
        _publisher = new(Anvil.Client, [TestKeys.Signer("publisher")], _store, new PublisherOptions
        {
            ChainId = Anvil.ChainId,
            Rollup = Rollup.Address,
            Policy = policy with { MaxFeeCap = maxFee ?? policy.MaxFeeCap },
            Backlog = this,
            Wait = new WaitRule(Clock, maxDelay, Slot / 2),
        });
        Packer = new BatchPacker(this, this, () => View);
        Poster = new BacklogPoster(
            _publisher,
            new PostingDrafter(_publisher, this, Packer, VoteAsync, TestKeys.Signer("keeper"), Rollup.Context, Clock),
            new() { Clock = Clock, Proposes = slot => slot >= proposesFrom, Patience = null, FirstRetry = default },
            TimeProvider.System);
    }

    /// <summary>The next checkpoint: a real one of one blob, or a header with so many blobs of filler.</summary>
    public LockedCheckpoint Build(ulong slot, int blobs = 1)
    {
        CheckpointHeader header = Rollup.Header(slot, _newest);
        ImmutableArray<Bytes> data = [.. Enumerable.Range(0, blobs).Select(i => Sidecars.Three.Blobs[i / 4 % 3])];
        if (blobs == 1)
        {
            CheckpointData built = _chain.Build(slot, _newest, Rollup.CommitteeOf(slot).ProposerAt(slot), 2, 1);
            Assert.True(built.ToFrame(Rollup.Attest(built.Header)).Encode().TryGet(out data, out _));
            header = built.Header;
        }

        _newest = header.Hash;
        BlobSidecar named = new(data, [], [], [.. data.Select(static blob => KnownBlobs.HashOf(blob.Span)!.Value)]);
        return new LockedCheckpoint(Rollup.Lock(header, blobs: named), data);
    }

    public LockedCheckpoint Lock(LockedCheckpoint checkpoint)
    {
        _locked.Add(checkpoint);
        return checkpoint;
    }

    /// <summary>Locks one checkpoint in each slot from 0 on, and goes to a later slot.</summary>
    public async Task<LockedCheckpoint[]> LockAllAsync(params int[] blobs)
    {
        LockedCheckpoint[] locked = [.. blobs.Select((count, i) => Lock(Build((ulong)i, count)))];
        await GoToSlotAsync((ulong)blobs.Length + 1);
        return locked;
    }

    /// <summary>Queues what the checkpoint's proposer signs for its window.</summary>
    public async Task ProposeAsync(LockedCheckpoint checkpoint)
    {
        ulong slot = checkpoint.Header.Slot;
        Committee committee = Rollup.CommitteeOf(slot);
        LockedBlobs named = checkpoint.HashBlobs();
        PublicationPayload payload =
            new(checkpoint.Header, default, new CommitteeTree(committee).ProposerProof(slot), 0, checkpoint.Blobs)
            {
                VersionedHashes = checkpoint.Blobs.Length > BlobSidecar.MaxBlobs ? named.VersionedHashes : [],
            };
        PublicationRequest request = new(payload, named.Hash, Clock.StartOf(slot), Clock.StartOf(slot + 2));
        Signature signed = Secp256k1.Sign(Rollup.KeyOf(committee.ProposerAt(slot)), request.DigestFor(Rollup.Context));
        Assert.IsType<EnqueueOutcome.Queued>(await _publisher!.Queue.EnqueueAsync(request.With(signed), Cancel));
    }

    /// <summary>Somebody else's transactions are mined, and the mempool has lost the publisher's.</summary>
    public async Task AsStrangerAsync(Func<ContractCaller, Task> send)
    {
        await Anvil.AskAsync("anvil_dropAllTransactions");
        await Anvil.AskAsync("evm_setAutomine", true);
        (TimeSpan timeout, TimeSpan poll) = (TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(2));
        L1Sender sender =
            new(Anvil.Client, TestKeys.Signer("stranger"), Anvil.ChainId, timeout, poll, TimeProvider.System);
        await send(new ContractCaller(sender, Anvil.Client, Rollup.Address));
        await Anvil.AskAsync("evm_setAutomine", false);
        await PollAsync();
    }

    public Task PostAsStrangerAsync(LockedCheckpoint checkpoint) =>
        AsStrangerAsync(async caller => Assert.IsType<ContractCallOutcome.Mined>(
            await new LockedCheckpointPoster(caller, TestKeys.Signer("stranger"))
                .PostAsync(LatePublication.Of(checkpoint, View.State, Clock)!, Cancel)));

    /// <summary>Puts a checkpoint in the place of L1's tip, as the keeper does.</summary>
    public Task ReplaceTipAsync(LockCertificate locked) => AsStrangerAsync(async caller =>
    {
        LockedCheckpointPoster poster = new(caller, TestKeys.Signer("stranger"));
        CheckpointRepairer repairer = new(poster, caller, this, new() { Clock = Clock }, TimeProvider.System);
        Assert.IsType<LateStep.Posted>(
            await repairer.TickAsync(View, new Damage(View.State.Pending, locked, IsMendable: false), Cancel));
    });

    /// <summary>What publisher and poster do between two L1 blocks.</summary>
    public async Task WorkAsync()
    {
        await TickAsync();
        Steps.AddRange(await Poster.StepAsync(View, Cancel));
        await TickAsync();

        async Task TickAsync()
        {
            PublisherTick tick = await _publisher!.TickAsync(View, Cancel);
            Assert.Null(tick.Failure);
            Alarms.AddRange(tick.Alarms);
        }
    }

    public Task MineAsync() => MineAtAsync(View.Head.Timestamp + BlockTime);

    public Task GoToSlotAsync(ulong slot) => MineAtAsync(Clock.StartOf(slot));

    /// <summary>Works and mines until L1 has so many checkpoints.</summary>
    /// <returns>The L1 blocks that it took.</returns>
    public async Task<int> DrainAsync(ulong checkpoints)
    {
        int blocks = 0;
        await WorkAsync();
        while (View.State.Pending.Number < checkpoints)
        {
            Assert.True(++blocks <= 12, string.Join("\n", Steps.Concat<object>(Alarms)));
            await MineAsync();
            await WorkAsync();
        }

        return blocks;
    }

    public Task<PublicationLedger> LedgerAsync() => _publisher!.ReadLedgerAsync(Cancel);

    public Earnings? EarningsOf(CheckpointHeader header) => Earned;

    public Task<LockCertificate?> FindLockAfterAsync(Hash256 tip, CancellationToken cancellationToken = default) =>
        Task.FromResult(Locks.FirstOrDefault(held => held.Checkpoint.Parent == tip));

    /// <summary>Stores the blobs, as a node does that packs a checkpoint again.</summary>
    public async Task<LockedCheckpoint?> CompleteAsync(
        LockCertificate locked, CancellationToken cancellationToken = default)
    {
        LockedCheckpoint found = _locked.Single(one => one.Lock == locked);
        if (StoresBlobs)
        {
            await Blobs.KeepAsync(found.HashBlobs().VersionedHashes, found.Blobs, cancellationToken);
        }

        return found;
    }

    public async ValueTask DisposeAsync()
    {
        _publisher?.Dispose();
        _chain.Dispose();
        _folder.Dispose();
        await Anvil.DisposeAsync();
    }

    private async Task MineAtAsync(ulong time)
    {
        await Anvil.GoToAsync(time);
        await PollAsync();
        JsonElement receipts = await Anvil.AskAsync("eth_getBlockReceipts", BlockTag.Of(View.Head.Number).Text);
        Mined.AddRange(receipts.EnumerateArray().Select(static one => one.GetProperty("status").GetString() == "0x1"));
    }

    private async Task PollAsync()
    {
        do
        {
            await _watcher.PollAsync(Cancel);
        }
        while (_watcher.View is null || _watcher.Behind > 0);
    }

    private Task<BatchVote> VoteAsync(Address member, LockedBatch batch) => Task.FromResult(
        Answers.GetValueOrDefault(Rollup.CommitteeOf(batch.Last.Header.Slot).IndexOf(member))
        ?? new BatchVote.Signed(Secp256k1.Sign(Rollup.KeyOf(member), batch.MessageOf(Rollup.Context).Digest)));
}
