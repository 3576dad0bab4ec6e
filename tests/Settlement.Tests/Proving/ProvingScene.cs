using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>A rollup on anvil with two of three provers, whose chain is really executed.</summary>
internal sealed class ProvingScene : IDisposable
{
    public const uint EpochSlots = 4;
    public const ulong Period = 20_000;
    public const uint ShortPeriod = 600;
    public const ulong CloseDelay = 400_000;

    // Time for the proofs of a checkpoint's blobs on a busy machine.
    public const uint SlotDuration = 360;

    private static readonly TimeSpan L1BlockTime = TimeSpan.FromSeconds(12);

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, IDisposable[]> _running = [];
    private readonly FakeTimeProvider _time = new();
    private readonly BlockHeader _block0;
    private readonly ulong _firstBlock;

    private ProvingScene(TestRollup rollup, ulong firstBlock)
    {
        (Rollup, _firstBlock) = (rollup, firstBlock);
        Genesis = GenesisOf(rollup.Parameters, rollup.Address);
        _block0 = GenesisBlock.HeaderOf(Genesis, GenesisWorld.RootOf(Genesis));
        BlockRules rules = new(Genesis, ConsensusTimetable.Create(Genesis.Timing).OrThrow());
        Chain = new TestChain(rules, _block0, GenesisBlock.ChangesOf(Genesis));
        Reader = new ProofReader(L1.Client, rollup.Address);
    }

    public TestRollup Rollup { get; }

    public Anvil L1 => Rollup.Anvil;

    public GenesisConfig Genesis { get; set; }

    public TestChain Chain { get; }

    public ProofReader Reader { get; }

    public bool WithholdsBlobs { get; set; }

    /// <summary>Whether the provers that are opened next give up at once on a transaction that is not mined.</summary>
    public bool IsImpatient { get; set; }

    /// <summary>The last L1 block whose blobs <see cref="WithholdsBlobs"/> spares.</summary>
    public ulong LastBlockWithBlobs { get; set; }

    /// <summary>Of the newest checkpoint that <see cref="PostAsync"/> has posted.</summary>
    public BlobSidecar? LastBlobs { get; private set; }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<ProvingScene> StartAsync(
        Anvil anvil,
        int version = TestRollup.Newest,
        uint proofWindow = 2,
        Func<RollupParameters, RollupParameters>? change = null)
    {
        change ??= static same => same;
        ulong before = (await anvil.HeadAsync()).Number;
        TestRollup rollup = await TestRollup.DeployAsync(
            anvil,
            version: version,
            change: usual => change(usual with
            {
                SlotDuration = SlotDuration,
                EpochSlots = EpochSlots,
                ProofWindow = proofWindow,
                RingSize = 512,
                ExitDelay = 2 * CloseDelay,
                WithdrawalDelay = ShortPeriod,
                ChallengePeriod = Period,
                CloseDelay = CloseDelay,
                MaxPause = 1,
            }),
            genesisHash: static (parameters, address) => GenesisWorld.HashOf(GenesisOf(parameters, address)));
        rollup.Records[0] = CheckpointRecord.Genesis(default);
        await rollup.SetUpAtAsync(0);
        for (int prover = 0; prover < 5; prover++)
        {
            await anvil.AskAsync("anvil_setBalance", AddressOf(prover).ToString(), "0x56bc75e2d63100000");
        }

        return new ProvingScene(rollup, before);
    }

    public static Address AddressOf(int prover) => TestKeys.Signer($"prover {prover}").Address;

    /// <summary>Deploys a verifier of this release.</summary>
    public static async Task<Address> DeployVerifierAsync(Anvil anvil, ulong threshold, params int[] provers)
    {
        Bytes creation = new ProverSet([.. provers.Select(AddressOf)], threshold).CodeOf(ContractVersions.Newest);
        return (await anvil.SendAsync(null, creation)).ContractAddress!.Value;
    }

    /// <summary>What a step has sent, all of which must be on L1.</summary>
    public static ProverAction[] Mined(ProverStep step)
    {
        Assert.All(step.Sent, static sent => Assert.True(sent.IsMined, sent.ToString()));
        return [.. step.Sent.Select(static sent => sent.Action)];
    }

    /// <summary>A checkpoint whose last block claims another state root.</summary>
    public static CheckpointData WithRoot(CheckpointData honest, Hash256 root)
    {
        (ChunkHeader c, CheckpointHeader h) = (honest.Chunks.Single().Header, honest.Header);
        ChunkHeader lie =
            new(c.Slot, c.Producer, c.Index, c.IsLast, c.InHash, c.Block with { StateRoot = root }, c.Transactions);
        CheckpointHeader header = new(
            h.Slot, h.Parent, h.FirstBlock, h.Chunks, CheckpointHeader.HashOfChunks([lie.Hash]),
            lie.Block.ComputeHash(), root, h.InHash, h.OutHash, h.Timestamp, h.FeeRecipient, h.GasUsed);
        return new CheckpointData(header, [new ChunkData(lie, honest.Chunks[0].Transactions)]);
    }

    /// <summary>Runs the real program, <c>cloud prove</c>, with a prover's key in the variable PROVER_KEY.</summary>
    public static async Task<(int Code, string Output)> RunAsync(int prover, params string[] arguments)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "cloud.dll");
        (int code, string output, string errors) = await Command.RunAsync(
            TimeSpan.FromMinutes(4),
            Environment.CurrentDirectory,
            new Dictionary<string, string?> { ["PROVER_KEY"] = Hex.Encode(TestRollup.Key($"prover {prover}")) },
            "dotnet",
            [program, "prove", .. arguments, "--key-env", "PROVER_KEY"]);
        return (code, output + errors);
    }

    /// <summary>Steps a prover until it has seen all of L1.</summary>
    public static async Task<ProverStep> StepAsync(Prover prover)
    {
        while (true)
        {
            ProverStep step = await prover.StepAsync(Cancel);
            Assert.Null(step.Problem);
            if (prover.Follower is { View: not null } and ({ Progress.IsCaughtUp: true } or { Halt: not null }))
            {
                return step;
            }
        }
    }

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <summary>The arguments of a prover that runs until a checkpoint is proven.</summary>
    public string[] ArgumentsOf(int prover, ulong until)
    {
        string genesis = PathOf($"genesis {prover}.json");
        File.WriteAllText(genesis, GenesisFile.Write(Genesis));
        return
        [
            "--l1", $"{L1.Address}", "--beacon", $"{L1.Address}", "--beacon-by-number", "--rollup", $"{Rollup.Address}",
            "--deployment-block", $"{_firstBlock}", "--genesis", genesis, "--data", PathOf($"process {prover}"),
            "--until", $"{until}",
        ];
    }

    /// <summary>The same for a prover that can get no blobs but <see cref="LastBlobs"/>.</summary>
    public async Task<string[]> ArgumentsWithLastBlobsOfAsync(int prover, ulong until)
    {
        await new BlobArchive(new FolderStore(PathOf("blobs")), null)
            .KeepAsync(LastBlobs!.VersionedHashes, LastBlobs.Blobs, Cancel);
        List<string> arguments = [.. ArgumentsOf(prover, until), "--blobs", PathOf("blobs")];
        arguments.RemoveRange(arguments.IndexOf("--beacon"), 3);
        return [.. arguments];
    }

    /// <summary>Writes the rollup's files, and returns their folder.</summary>
    public string SaveDeployment()
    {
        string folder = Directory.CreateDirectory(PathOf("data")).FullName;
        RollupParameters made = Rollup.Parameters;
        new RollupDeployment(
            Anvil.ChainId, _firstBlock, default, made.Verifier, AddressOf(0), made.ProofWindow, _block0.StateRoot,
            Genesis).Save(folder);
        return folder;
    }

    /// <summary>Stops a prover, and gives its folders to the program of <see cref="ArgumentsOf"/>.</summary>
    public void HandToProcess(int prover)
    {
        Stop($"prover {prover}");
        string folder = Directory.CreateDirectory(PathOf($"process {prover}")).FullName;
        Directory.Move(PathOf($"prover {prover} state"), Path.Combine(folder, "state"));
        Directory.Move(PathOf($"prover {prover} watcher"), Path.Combine(folder, StoredWatcher.FolderName));
    }

    /// <summary>Starts a prover, or restarts it on its folder.</summary>
    public Prover Open(
        int prover,
        bool sharesFolder = false,
        ulong maxUnprovenBlocks = 4096,
        bool isStandby = false,
        ProofReader? reader = null,
        IVerifiedChain? replica = null,
        bool writes = true)
    {
        string name = $"prover {prover}";
        Stop(name);
        WorldState world = RebuiltRollup.OpenWorld(PathOf($"{name} state"), Genesis);
        StoredWatcher watcher = StoredWatcher.Open(
            PathOf($"{name} watcher"),
            L1.Client,
            new WatcherOptions { Rollup = Rollup.Address, GenesisHash = default, DeploymentBlock = _firstBlock });
        BeaconBlobSource beacon =
            new(new BeaconOptions { Endpoint = L1.Address, BlockId = BeaconBlockId.Number }, TimeProvider.System);
        _running[name] = [world, watcher, beacon];
        WithholdingSource blobs = new(beacon) { Withholds = WithholdsBlobs, After = LastBlockWithBlobs };
        FollowerOptions following = new()
        {
            Genesis = _block0,
            Transactions = new TransactionRules { ChainId = TestRollup.L2ChainId, AllowDeposits = true },
            MaxUnprovenBlocks = maxUnprovenBlocks,

            // Whatever a test has L1 remove must be undone on disk.
            MaxGasInMemory = 0,
            Flatten = writes,
        };
        FollowerBookmarks bookmarks = new(watcher);
        Follower follower = new(
            watcher,
            replica is null ? new FollowerDisk(world, following, bookmarks) : new SharedState(replica, bookmarks),
            new CheckpointReader(watcher, blobs, Rollup.Domains, EpochSlots),
            Chain.Rules,
            new ChunkVerifier(new SenderCache(), _time, 1),
            following,
            _time);
        L1Sender sender = SenderOf(name);
        ProverOptions options = new()
        {
            ChainId = Anvil.ChainId,
            Rollup = Rollup.Address,
            Verifier = default,
            Provers = [],
            Threshold = 0,
            Clock = RollupClock.Of(Rollup.Parameters),
        };
        ProverAccount account = new(reader ?? new ProofReader(L1.Client, Rollup.Address), sender, L1BlockTime, _time)
        {
            IsStandby = () => isStandby,
            Folder = Directory.CreateDirectory(PathOf(name)).FullName,
        };
        FolderStore? shares = sharesFolder ? new FolderStore(PathOf("shares")) : null;
        return new Prover(follower, TestKeys.Signer(name), shares, sender, options, account);
    }

    public L1Sender SenderOf(string name) => new(
        L1.Client, TestKeys.Signer(name), Anvil.ChainId, TimeSpan.FromMilliseconds(IsImpatient ? 1 : 120_000),
        TimeSpan.FromMilliseconds(2), TimeProvider.System);

    /// <summary>Gives a prover a snapshot of the newest checkpoint, which another one executes.</summary>
    public async Task InstallSnapshotAsync(int prover, int source)
    {
        if (_running.ContainsKey($"prover {prover}"))
        {
            Stop($"prover {prover}");
            Directory.Delete(PathOf($"prover {prover} state"), recursive: true);
        }

        Follower follower = Open(source).Follower;
        while (follower.Tip.Posted.Number < Rollup.TipNumber)
        {
            await follower.StepAsync(Cancel);
        }

        (FollowedCheckpoint tip, WorldState world) = (follower.Tip, (WorldState)_running[$"prover {source}"][0]);
        Assert.True(world.FlattenedHash == tip.BlockHash || world.TryFlatten(tip.State!, tip.BlockHash));
        using StateImport import = new(PathOf($"prover {prover} state"));
        import.Add(world.Export(tip.LastBlock.Number, 1 << 24).Single());
        import.SetOrigin(new FollowerOrigin(tip, [tip.BlockHash]).Encode());
        import.Finish(tip.LastBlock);
    }

    /// <summary>Stops a prover, and leaves it the newest block's state without history.</summary>
    public void DropHistory(int prover)
    {
        byte[] state = ((WorldState)_running[$"prover {prover}"][0]).Export(Chain.Head.Number, 1 << 24).Single();
        Stop($"prover {prover}");
        Directory.Delete(PathOf($"prover {prover} state"), recursive: true);
        using StateImport import = new(PathOf($"prover {prover} state"));
        import.Add(state);
        import.Finish(Chain.Head);
    }

    /// <summary>Lets the time pass for which a prover waits for another.</summary>
    public void PassTurn() => _time.Advance(L1BlockTime * 3);

    /// <summary>Builds the next checkpoint. The first one can consume a message of the inbox.</summary>
    public CheckpointData Build(ulong slot, Inbox? inbox = null) => Chain.Build(
        slot,
        Rollup.Tip.PayloadHash,
        Rollup.CommitteeOf(slot).ProposerAt(slot),
        chunks: 1,
        transfers: 2,
        inbox?.InHash ?? default,
        inbox?.Transactions(Rollup.Tip.DepositCount, inbox.Count) ?? []);

    public async Task<CheckpointHeader> PostAsync(CheckpointData data, int? signers = null, ulong deposits = 0)
    {
        Assert.True(data.ToFrame(Rollup.Attest(data.Header, signers)).Encode()
            .TryGet(out ImmutableArray<Bytes> blobs, out _));
        BlobSidecar sidecar = LastBlobs = BlobSidecarBuilder.Build(blobs);
        await Rollup.GoToSlotAsync(data.Header.Slot);
        await Rollup.ProposeAsync(data.Header, sidecar, deposits);
        return data.Header;
    }

    /// <summary>Builds checkpoints of some slots, and posts them together in the last one.</summary>
    /// <param name="slots">The slots.</param>
    /// <param name="packed">Chooses what the blobs have of them; null for all.</param>
    public async Task PostBatchAsync(ulong[] slots, Func<List<CheckpointData>, List<CheckpointData>>? packed = null)
    {
        List<CheckpointData> built = [];
        foreach (ulong slot in slots)
        {
            Hash256 parent = built.Count > 0 ? built[^1].Header.Hash : Rollup.Tip.PayloadHash;
            built.Add(Chain.Build(slot, parent, Rollup.CommitteeOf(slot).ProposerAt(slot), 1, 2, default, []));
        }

        Assert.True(CheckpointBatch.Pack(packed?.Invoke(built) ?? built, Rollup.Attest(built[^1].Header))
            .TryGet(out ImmutableArray<Bytes> blobs, out _));
        BlobSidecar sidecar = BlobSidecarBuilder.Build(blobs);
        await Rollup.GoToSlotAsync(slots[^1]);
        await Rollup.ProposeBatchAsync(
            new([.. built.Select(static one => new LockedBatch.Entry(one.Header, 0))], new(sidecar.VersionedHashes)),
            sidecar);
    }

    /// <summary>Posts one honest checkpoint in an epoch, and lets the epoch end.</summary>
    public async Task PostEpochAsync(ulong epoch = 0)
    {
        await PostAsync(Build(epoch * EpochSlots));
        await Rollup.SetUpAtAsync((epoch + 1) * EpochSlots);
    }

    /// <summary>Proves the newest checkpoint with the keys of provers 0 and 1, whatever it holds.</summary>
    public async Task ProveBlindlyAsync() => await Rollup.SendAsync(
        Rollup.SubmitProof(Rollup.TipNumber, Rollup.Tip, null, await Rollup.ProofAsync(Rollup.TipNumber)));

    public async Task<AcceptedProof> ProofOfAsync(ulong number) => (await Reader.FindProofAsync(number, Cancel))!;

    public async Task<Hash256> DropStatementAsync(ulong number) =>
        new((await Rollup.QueryAsync("dropStatement", number)).Span);

    /// <summary>Whether enough provers of a verifier, by default the first one, object to a checkpoint.</summary>
    public async Task<bool> IsBlockedAsync(ulong number, Address? verifier = null)
    {
        AbiTuple arguments = new AbiTuple().Add(await DropStatementAsync(number)).AddBytes([]);
        L1Call call = new(verifier ?? Rollup.Parameters.Verifier, ByName.Verifier("isBlocking", arguments));
        return (await L1.CallAsync(call)).Span[^1] == 1;
    }

    public async Task<ulong> NonceAsync(int prover) =>
        await L1.Client.GetNonceAsync(AddressOf(prover), BlockTag.Latest, Cancel);

    public async Task WaitAsync(ulong seconds) => await L1.GoToAsync((await L1.HeadAsync()).Timestamp + seconds);

    public void Dispose()
    {
        Array.ForEach([.. _running.Keys], Stop);
        Chain.Dispose();
        _folder.Dispose();
    }

    private static GenesisConfig GenesisOf(RollupParameters parameters, Address rollup) => new()
    {
        Chain = new ChainConfig { ChainId = TestRollup.L2ChainId },
        Rollup = rollup,
        Timing = ConsensusTiming.WithDefaults(
            TimingProfile.Sequential,
            DateTimeOffset.FromUnixTimeSeconds((long)parameters.GenesisTime),
            TimeSpan.FromSeconds(SlotDuration),
            TimeSpan.FromSeconds(12),
            TimeSpan.FromSeconds(6)),
        Fees = new FeeRules(1_000_000, 1_000, 2, 50),
        Committee = new CommitteeRules((int)EpochSlots, 1, 2, 2),
        Accounts =
        [
            .. TestChain.Rich.Select(address => new GenesisAccount(address, TestChain.Riches, 0, default)),

            // As if somebody had withdrawn, so that a state needs an output.
            new(Withdrawal.MessagePasser, 0, 1, Storage: ImmutableDictionary<UInt256, UInt256>.Empty.Add(1, 1)),
        ],
    };

    private void Stop(string name)
    {
        if (_running.Remove(name, out IDisposable[]? parts))
        {
            Array.ForEach(parts, static part => part.Dispose());
        }
    }
}
