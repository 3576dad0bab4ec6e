using System.Collections.Immutable;
using System.Diagnostics;
using System.Numerics;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Rollups;

/// <summary>
/// What an empty folder gets back from L1 and a store of blobs, when L1 has forgotten them. <c>RESTORE_CHECKPOINTS</c> adds a longer chain, such as 1000: posting it takes many times as long as its rebuild.
/// </summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RestoreTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const uint EpochSlots = 4;

    public static TheoryData<int> Lengths { get; } = [10, 100, .. int.TryParse(Environment.GetEnvironmentVariable("RESTORE_CHECKPOINTS"), out int more) ? (int[])[more] : []];

    private readonly TemporaryFolder _folder = new();
    private Anvil _anvil = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _anvil = await Anvil.StartAsync("--slots-in-an-epoch", "2");

    public async ValueTask DisposeAsync()
    {
        await _anvil.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [MemberData(nameof(Lengths))]
    [Trait("Category", "Long")]
    public async Task An_empty_folder_is_rebuilt_to_the_same_tip_and_root_with_none_some_and_all_checkpoints_proven(int checkpoints)
    {
        // L1's clock goes on by a second with each step, and has to stay in the slot.
        uint slotDuration = 12 * (uint)Math.Max(50, checkpoints / 4);

        // All may be unproven at the end, and some time passes meanwhile.
        uint proofWindow = ((uint)checkpoints / EpochSlots) + 35;
        TestRollup rollup = await TestRollup.StartAsync(_anvil, change: p => p with
        {
            SlotDuration = slotDuration,
            EpochSlots = EpochSlots,
            ProofWindow = proofWindow,
            RingSize = BitOperations.RoundUpToPowerOf2((EpochSlots * (proofWindow + 2)) + 1),
            ExitDelay = RollupParameters.MinExitDelay(slotDuration, EpochSlots, 2, proofWindow),
            CloseDelay = Math.Max(p.CloseDelay, RollupParameters.MinExitDelay(slotDuration, EpochSlots, 2, proofWindow)),
        });
        GenesisConfig genesis = new()
        {
            Chain = new ChainConfig { ChainId = TestRollup.L2ChainId },
            Rollup = rollup.Address,
            Timing = ConsensusTiming.WithDefaults(
                TimingProfile.Sequential, DateTimeOffset.FromUnixTimeSeconds((long)rollup.Parameters.GenesisTime), TimeSpan.FromSeconds(slotDuration), TimeSpan.FromSeconds(12), TimeSpan.FromSeconds(12)),
            Fees = new FeeRules(1_000_000, 1_000, 2, 50),
            Accounts = [.. TestChain.Rich.Select(address => new GenesisAccount(address, TestChain.Riches, 0, default))],
        };
        Assert.Empty(genesis.Validate());
        BlockHeader block0 = GenesisBlock.HeaderOf(genesis, RootOf(genesis));
        using TestChain chain = new(new BlockRules(genesis, ConsensusTimetable.Create(genesis.Timing).OrThrow()), block0, GenesisBlock.ChangesOf(genesis));
        FolderStore store = new(Path.Combine(_folder.Path, "store"));
        BlobArchive publisher = new(store, null);
        for (ulong slot = 0; slot < (ulong)checkpoints; slot++)
        {
            if (slot > 0 && slot % EpochSlots == 0)
            {
                await rollup.SetUpAtAsync(slot);
            }

            CheckpointData data = chain.Build(slot, rollup.Tip.PayloadHash, rollup.CommitteeOf(slot).ProposerAt(slot), 2, 3);
            Assert.True(data.ToFrame(rollup.Attest(data.Header)).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
            BlobSidecar sidecar = BlobSidecarBuilder.Build(blobs);
            Assert.True(await publisher.KeepAsync(sidecar.VersionedHashes, sidecar.Blobs, Cancel));
            await rollup.GoToSlotAsync(slot);
            await rollup.ProposeAsync(data.Header, sidecar);
        }

        await RebuildAsync("none", checkpoints, rollup, genesis, chain, store);
        await ProveAsync(rollup, 0, checkpoints * 6 / 10);
        await RebuildAsync("some", checkpoints, rollup, genesis, chain, store);
        await ProveAsync(rollup, checkpoints * 6 / 10, checkpoints);
        await RebuildAsync("all", checkpoints, rollup, genesis, chain, store);
    }

    private static Hash256 RootOf(GenesisConfig genesis)
    {
        using TemporaryFolder folder = new();
        using WorldState world = WorldState.Open(folder.Path, new WorldStateOptions());
        return world.Flattened.TryExtend(GenesisBlock.ChangesOf(genesis), 0)!.StateRoot;
    }

    private static async Task ProveAsync(TestRollup rollup, int from, int to)
    {
        while (from < to)
        {
            // A proof stays inside an epoch; checkpoint n is of slot n - 1.
            int end = Math.Min(to, ((from / (int)EpochSlots) + 1) * (int)EpochSlots);
            await rollup.SendAsync(rollup.SubmitProof((ulong)end, rollup.Records[end], end + 1 < rollup.Records.Count ? rollup.Records[end + 1] : null, await rollup.ProofAsync((ulong)end)));
            from = end;
        }
    }

    private async Task RebuildAsync(string name, int checkpoints, TestRollup rollup, GenesisConfig genesis, TestChain chain, FolderStore store)
    {
        TimeSpan shift = DateTimeOffset.FromUnixTimeSeconds((long)(await _anvil.HeadAsync()).Timestamp) - DateTimeOffset.UtcNow;
        ShiftedTime time = new(shift);
        List<string> failures = [];
        using RollupL1 l1 = new(
            _anvil.Client,
            null,
            new BlobArchive(store, null),
            new RollupL1Options
            {
                Watcher = new WatcherOptions { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash, ReorgDepth = 20 },
                Context = genesis.Context,
                Clock = RollupClock.Of(rollup.Parameters),
                PollInterval = TimeSpan.FromMilliseconds(20),
            },
            TimeProvider.System);
        l1.Failed += failure => failures.Add(failure.Message);
        await using ReplicaNode replica = await ReplicaNode.OpenAsync(genesis, new ReplicaOptions { DataFolder = Path.Combine(_folder.Path, name) }, new ReplicaServices { Time = time });
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        Stopwatch watch = Stopwatch.StartNew();
        Task running = l1.RunAsync(stop.Token);
        replica.Connect(new L1Source(l1));
        Task following = FollowAsync(l1, replica, stop.Token);
        while (replica.View.Tips.Checkpointed.Number < chain.Head.Number)
        {
            Assert.True(watch.Elapsed < TimeSpan.FromSeconds(30 + checkpoints), $"{name}: at block {replica.View.Tips.Checkpointed.Number} of {chain.Head.Number}; {string.Join("; ", failures.TakeLast(3))}");
            Assert.False(following.IsFaulted, following.Exception?.ToString());
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, Cancel);
        }

        output.WriteLine($"{name} proven: {rollup.TipNumber} checkpoints in {watch.Elapsed.TotalSeconds:F1} s");
        Assert.Equal(chain.HeadHash, replica.View.Tips.Checkpointed.Hash);
        Assert.Equal(chain.Head.StateRoot, replica.View.Recent.Single(block => block.Hash == chain.HeadHash).Header.StateRoot);
        Assert.Empty(failures);
        await stop.CancelAsync();
        await running;
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task FollowAsync(RollupL1 l1, ReplicaNode replica, CancellationToken cancellationToken)
    {
        await foreach (L1Update update in l1.FollowAsync(replica.View.L1Head, cancellationToken))
        {
            await replica.L1MovedAsync(update);
        }
    }
}
