using System.Text.Json;
using Cloud.Cli.Tests;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Fleet;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Replica.Snapshots;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Proving;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Rollups;

/// <summary>
/// A chain of single postings, batches and skipped slots, some posted through a contract, with a beacon node that
/// names slots. Each checkpoint at which a proof can end is the newest proven one in turn.
/// </summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class EveryCheckpointTests : IAsyncLifetime
{
    private static readonly (ulong[] Slots, bool IsWrapped)[] Postings =
    [
        ([0], false), ([1, 2, 3], false), ([5], false), ([6, 7], true), ([8, 9], false), ([12], true),
        ([13, 14, 15, 16], false),
    ];

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(12));
    private readonly List<(ulong Number, ulong Block, UInt256 Balance)> _ends = [];
    private Anvil _anvil = null!;
    private BeaconNode _beacon = null!;
    private ProvingScene _scene = null!;
    private RollupDeployment _deployment = null!;

    private TestRollup Rollup => _scene.Rollup;

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync("--slots-in-an-epoch", "2");
        await _anvil.AskAsync("anvil_setBlockTimestampInterval", 1);
        _beacon = await BeaconNode.StartAsync(
            new BeaconNodeOptions { Execution = _anvil.Address, SecondsPerSlot = 1, RetentionSlots = 10_000_000 },
            _limit.Token);
        _scene = await ProvingScene.StartAsync(_anvil, proofWindow: 40);
        _deployment = new(
            Anvil.ChainId, 0, default, Rollup.Parameters.Verifier, ProvingScene.AddressOf(0),
            Rollup.Parameters.ProofWindow, GenesisWorld.RootOf(_scene.Genesis), _scene.Genesis)
        {
            Portal = ContractWord.ToAddress(new Hash256((await Rollup.QueryAsync("portal")).Span)),
            Governor = Anvil.Rich,
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _beacon.DisposeAsync();
        await _anvil.DisposeAsync();
        _scene.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public async Task A_node_is_restored_and_a_claim_is_paid_when_the_newest_proof_ends_a_batch()
    {
        await PostAsync(Postings[..2]);
        await ProveAsync(_ends[^1].Number);
        await RestoreAsync("restored");
        await ClaimAsync("claim", _ends[^1].Balance);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Restore_repair_move_snapshot_and_claim_work_from_every_checkpoint()
    {
        await PostAsync(Postings);
        await RestoreAsync("restored 0");
        foreach ((ulong number, ulong block, UInt256 balance) in _ends)
        {
            await ProveAsync(number);

            string restored = await RestoreAsync($"restored {number}");
            await MoveAsync(restored, $"moved {number}", block);

            // A repair begins with an empty folder, and the damaged one beside it.
            _deployment.Save(Directory.CreateDirectory(_scene.PathOf($"repaired {number}")).FullName);
            await RebuildAsync($"repaired {number}", setAside: Path.Combine(restored, ReplicaFolder.Name));

            string store = _scene.PathOf($"snapshots {number}");
            SnapshotStore snapshots = new(new FolderStore(store), Rollup.Address);
            SnapshotManifest? written = await new SnapshotWriter(
                snapshots, _deployment, _anvil.Client, TimeProvider.System).CreateAsync(restored, _limit.Token);
            Assert.Equal((number, block), (written?.Checkpoint, written?.Block));
            await RestoreAsync($"installed {number}", "--snapshot", store, "--l1", $"{_anvil.Address}");

            await ClaimAsync($"claim {number}", balance);
            await ClaimAsync($"claim from a snapshot {number}", balance, "--snapshot", store);
        }
    }

    private async Task PostAsync((ulong[] Slots, bool IsWrapped)[] postings)
    {
        ulong epoch = 0;
        foreach ((ulong[] slots, bool isWrapped) in postings)
        {
            if (slots[0] / ProvingScene.EpochSlots > epoch)
            {
                epoch = slots[0] / ProvingScene.EpochSlots;
                await Rollup.SetUpAtAsync(slots[0]);
            }

            Rollup.IsWrapped = isWrapped;
            await (slots is [var slot] ? _scene.PostAsync(_scene.Build(slot)) : _scene.PostBatchAsync(slots));
            Rollup.IsWrapped = false;
            UInt256 balance = _scene.Chain.Layer.TryProve(TestChain.Rich.First(), [])!.Account!.Value.Balance;
            _ends.Add((Rollup.TipNumber, _scene.Chain.Head.Number, balance));
        }
    }

    /// <summary>Proves a checkpoint, and lets the proof become final.</summary>
    private async Task ProveAsync(ulong number)
    {
        await Rollup.SendAsync(Rollup.SubmitProof(
            number,
            Rollup.Records[(int)number],
            Rollup.Records.ElementAtOrDefault((int)number + 1),
            await Rollup.ProofAsync(number)));
        await _anvil.AskAsync("anvil_mine", 6);
    }

    /// <summary>Makes a folder with the real commands, and runs a node on it.</summary>
    private async Task<string> RestoreAsync(string name, params string[] more)
    {
        string backup = _scene.PathOf("backup.tar.gz");
        if (!File.Exists(backup))
        {
            string founder = Directory.CreateDirectory(_scene.PathOf("founder")).FullName;
            _deployment.Save(founder);
            _ = RollupKeys.LoadOrCreate(Path.Combine(founder, RollupKeys.FileName), validators: 1);
            await CloudAsync("backup", backup, "--data", founder);
        }

        await CloudAsync(["restore", backup, "--data", _scene.PathOf(name), .. more]);
        return await RebuildAsync(name);
    }

    /// <summary>Does what the two hosts of a move do, with a transaction that waits for its nonce.</summary>
    private async Task MoveAsync(string from, string name, ulong block)
    {
        Transaction waiting = new TransactionFields
        {
            ChainId = TestRollup.L2ChainId,
            Nonce = _scene.Chain.Layer.TryProve(TestChain.Rich.First(), [])!.Account!.Value.Nonce + 1,
            GasLimit = 21_000,
            MaxFeePerGas = 100_000_000_000,
            MaxPriorityFeePerGas = 1_000_000,
            To = Anvil.Rich,
        }.Sign(TestRollup.Key("user 0"));
        HandedOverPool pool = new(block, [new PooledTransaction(waiting.Raw.ToArray(), null)]);
        string archive = _scene.PathOf($"{name}.tar.gz");
        await File.WriteAllBytesAsync(
            archive, RollupHandover.Pack(from, pool, isDrained: true, Assert.Fail), _limit.Token);
        _ = RollupHandover.Unpack(archive, _scene.PathOf(name), TimeProvider.System.GetUtcNow());
        Assert.NotNull(HandedOverPool.Load(_scene.PathOf(name)));
        await RebuildAsync(name);
    }

    /// <summary>Follows L1 with a folder's rollup until it has the chain, and takes handed-over transactions.</summary>
    private async Task<string> RebuildAsync(string name, string? setAside = null)
    {
        string folder = _scene.PathOf(name);
        RollupDeployment deployment = RollupDeployment.Load(folder)!;
        L1Block head = await _anvil.HeadAsync();
        ShiftedTime time = new(DateTimeOffset.FromUnixTimeSeconds((long)head.Timestamp) - DateTimeOffset.UtcNow);
        await using ReplicaNode replica = await ReplicaNode.OpenAsync(
            deployment.Genesis,
            new ReplicaOptions { DataFolder = Path.Combine(folder, ReplicaFolder.Name) },
            new ReplicaServices { Time = time });
        using BeaconBlobSource beacon = new(new BeaconOptions { Endpoint = _beacon.Address }, TimeProvider.System);
        using RollupL1 l1 = new(
            _anvil.Client,
            null,
            new BlobArchive(new FolderStore(Path.Combine(folder, "blobs")), beacon),
            new RollupL1Options
            {
                Watcher = RebuiltRollup.WatcherOptionsOf(deployment, replica.Disk!),
                Folder = Path.Combine(folder, StoredWatcher.FolderName),
                Context = Rollup.Context,
                Clock = RollupClock.Of(Rollup.Parameters),
                PollInterval = TimeSpan.FromMilliseconds(100),
            },
            TimeProvider.System);
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(_limit.Token);
        stop.CancelAfter(TimeSpan.FromMinutes(1));
        replica.Connect(new L1Source(l1));
        await replica.BeginSyncAsync(Path.Combine(folder, "promises"));
        Task running = Task.WhenAll(l1.RunAsync(stop.Token), FollowAsync());
        try
        {
            await replica.SyncAsync(head.Number, setAside is null ? [] : [setAside], TimeSpan.Zero, stop.Token);
            Assert.Equal(_scene.Chain.HeadHash, replica.View.Tips.Checkpointed.Hash);
            if (HandedOverPool.Load(folder) is { } pool)
            {
                Assert.Equal(1, await pool.SubmitAsync(replica, folder, null, time, stop.Token));
            }

            while (replica.Disk!.Head!.Number < replica.View.Tips.Proven.Number)
            {
                // Blocks that were executed after L1's last block settle with a later one.
                await _anvil.AskAsync("anvil_mine", 2);
                await Task.Delay(TimeSpan.FromMilliseconds(500), TimeProvider.System, stop.Token);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        return folder;

        async Task FollowAsync()
        {
            await foreach (L1Update update in l1.FollowAsync(replica.View.L1Head, stop.Token))
            {
                await replica.L1MovedAsync(update);
            }
        }
    }

    /// <summary>Ends the chain with the real command, which has no blobs of its own, and takes that back.</summary>
    private async Task ClaimAsync(string name, UInt256 balance, params string[] more)
    {
        string folder = Directory.CreateDirectory(_scene.PathOf(name)).FullName;
        _deployment.Save(folder);
        string before = (await _anvil.AskAsync("evm_snapshot")).GetString()!;
        await _anvil.AskAsync("anvil_setBalance", $"{TestChain.Rich.First()}", "0x56bc75e2d63100000");
        await _anvil.AskAsync("anvil_setBalance", $"{_deployment.Portal}", "0xffffffffffffffffffffffff");
        await _scene.WaitAsync(2 * ProvingScene.CloseDelay);
        string[] l1 = ["--l1", $"{_anvil.Address}", "--beacon", $"{_beacon.Address}"];
        using JsonDocument claimed =
            JsonDocument.Parse(await CloudAsync(["claim", "--json", "--data", folder, .. l1, .. more]));
        Assert.Equal(balance, UInt256.Parse(claimed.RootElement.GetProperty("wei").GetString()!));
        await _anvil.AskAsync("evm_revert", before);
        _anvil.ForgetNonce();
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    private static async Task<string> CloudAsync(params string[] command)
    {
        Dictionary<string, string?> variables = new() { ["PRECONF_L1_KEY"] = Hex.Encode(TestRollup.Key("user 0")) };
        (int code, string output, string errors) = await CloudProcess.RunAsync(variables, command);
        Assert.True(code == 0, $"{string.Join(' ', command)}: {errors}");
        return output;
    }
}
