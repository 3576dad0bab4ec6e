using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Fleet;
using Cloud.Replica.Blocks;
using Cloud.Replica.Recovery;
using Cloud.Replica.Snapshots;
using Cloud.Replica.Statuses;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Cloud.Testing.L1;
using Cloud.Tests;

namespace Cloud.Host.Tests.Repair;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
[Collection(nameof(StoppedChain))]
public sealed class SnapshotTests(StoppedChain chain) : IAsyncDisposable
{
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(8));
    private readonly List<L1FaultProxy> _proxies = [];

    // L1 itself, which has expired nothing.
    private Uri? _l1;

    private CancellationToken Token => _limit.Token;

    public async ValueTask DisposeAsync()
    {
        foreach (L1FaultProxy proxy in _proxies)
        {
            await proxy.DisposeAsync();
        }

        _limit.Dispose();
    }

    [Fact]
    public async Task A_restored_node_starts_from_a_snapshot_and_proves_transactions_whose_L1_blocks_have_expired()
    {
        string folder = chain.Copy("source");
        (string store, string backup, string restored) = ($"{folder}-store", $"{folder}.tar.gz", $"{folder}-restored");
        await StoppedChain.RunAsync(folder, async host =>
        {
            // The first transaction is then in a checkpoint before the snapshot's.
            ulong later = host.Replica.View.FindTransaction(chain.Unproven)!.Block.Number;
            await StoppedChain.UntilAsync(() => host.Replica.View.Tips.Finalized.Number >= later, host);
            string l1 = host.L1Address.ToString();
            await CloudAsync(folder, "snapshot", "create", store, "--data", folder, "--l1", l1);
            await CloudAsync(folder, "backup", backup, "--data", folder);
            await CloudAsync(folder, "restore", backup, "--data", restored, "--snapshot", store, "--l1", l1);
            await CloudAsync(folder, "doctor", "--verify", "--data", restored);
        });
        Assert.All(
            Directory.GetFiles(store, "*", SearchOption.AllDirectories),
            file => Assert.Matches(@"(\.part|index\.json|\.events|log.end)$", file));

        // The same machine with the same L1 and slashing protection, and the chain of the restored folder.
        Directory.Delete(Path.Combine(folder, "replica"), recursive: true);
        Directory.Delete(Path.Combine(folder, "watcher"), recursive: true);
        Directory.Delete(Path.Combine(folder, "status"), recursive: true);
        Directory.Move(Path.Combine(restored, "replica"), Path.Combine(folder, "replica"));
        RollupDeployment deployment = RollupDeployment.Load(folder)!;
        SnapshotStore snapshots = new(new FolderStore(store), deployment.Genesis.Rollup);
        SnapshotManifest first = (await snapshots.ListAsync(Token))[0];

        // A store without the log starts the node, which then lacks the old blocks and says so.
        string older = Directory.CreateDirectory($"{store}-older/{deployment.Genesis.Rollup}").FullName;
        foreach (string file in Directory.GetFiles(Path.Combine(store, Path.GetFileName(older))))
        {
            File.Copy(file, Path.Combine(older, Path.GetFileName(file)));
        }

        List<string> said = await StoppedChain.RunAsync(
            folder,
            async host =>
            {
                await StoppedChain.UntilAsync(
                    () => HistoryAlarmOf(host)?.Cause.Contains(".events is missing", StringComparison.Ordinal) == true,
                    host);
                Assert.Contains("cloud snapshot create", HistoryAlarmOf(host)!.Remedy, StringComparison.Ordinal);
                Assert.Null(host.Replica.View.FindTransaction(chain.First));
                await host.Replica.Synced.WaitAsync(Token);
                await RandomQuestions.AssertNoNullAsync(host, chain.First);
            },
            l1Route: ExpiringBelow(deployment.DeploymentBlock + 1),
            archive: $"{store}-older");
        await AHostKeepsARollupThatCannotJudgeAnOldPromiseAsync(StoppedChain.OptionsOf(folder) with
        {
            Blobs = $"{store}-older",
            Overrides = new Dictionary<string, string?>(),
            L1Route = ExpiringBelow(deployment.DeploymentBlock + 1),
        });

        string nodes = Path.Combine($"{deployment.Genesis.Rollup}", "nodes");
        Directory.Move(Path.Combine($"{store}-older", nodes), Path.Combine(store, nodes));

        // L1 has by now expired every checkpoint before the snapshot's.
        await StoppedChain.RunAsync(
            folder,
            async host =>
            {
                await StoppedChain.UntilAsync(() => host.Replica.View.Oldest == 0, host);
                Assert.True(host.Replica.View.FindTransaction(chain.First)!.Receipt.Succeeded);
                await chain.AssertServedAsync(host);
                await StoppedChain.UntilAsync(() => HistoryAlarmOf(host) is null, host);

                // A new folder needs the L1 events of the epochs around its snapshot.
                _proxies[^1].OldestBlock = deployment.DeploymentBlock + 1;
                await AFollowerGetsSnapshotEventsAndBlobsFromItsPeerAsync(host, $"{folder}-follower");

                // The writer asks for 1,000 L1 blocks at a time, which is more than this chain has.
                _proxies[^1].OldestBlock = 0;
                await StoppedChain.ProbeAsync(
                    host, static status => status is TransactionStatus.Proven or TransactionStatus.Finalized);
                while ((await snapshots.ListAsync(Token))[0].Checkpoint == first.Checkpoint)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, Token);
                }

                chain.AssertRoot(host);
            },
            l1Route: ExpiringBelow(first.PostedIn - 1),
            archive: store);

        // The restored replica is all that the node and its prover need.
        Assert.DoesNotContain(said, line => line.StartsWith("starting from the snapshot", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_bad_snapshot_is_refused_with_its_remedy_and_a_good_one_needs_no_older_blob()
    {
        string folder = chain.Copy("bad-input");
        RollupDeployment deployment = RollupDeployment.Load(folder)!;
        await using LocalL1 l1 =
            await Realistic.StartL1Async(Path.Combine(folder, "l1"), default, Token);
        string store = Path.Combine(folder, "store");
        SnapshotStore snapshots = new(new FolderStore(store), deployment.Genesis.Rollup);
        SnapshotManifest good = (await WriterOf(snapshots).CreateAsync(folder, Token))!;
        string[] parts = [.. Directory.GetFiles(store, "*.part", SearchOption.AllDirectories).Order()];
        string index = Path.Combine(Path.GetDirectoryName(parts[0])!, "index.json");
        Dictionary<string, byte[]> files = parts.Append(index).ToDictionary(file => file, File.ReadAllBytes);
        string target = Path.Combine(folder, "claim");
        Assert.True(parts.Length > 2);

        await RefusedAsync("is cut off or damaged", () => File.WriteAllBytes(parts[1], files[parts[1]][..100]));
        await RefusedAsync("is missing", () => File.Delete(parts[^1]));
        await RefusedAsync("index.json, is cut off", () => File.WriteAllBytes(index, files[index][..100]));
        await RefusedAsync("no snapshot of the rollup", () => File.Delete(index));
        await RefusedAsync("have the root", () => Edit(one => one["parts"]!.AsArray().RemoveAt(parts.Length - 1)));
        await RefusedAsync("another rollup", () => Edit(one => one["rollup"] = StoppedChain.Receiver.ToString()));
        await RefusedAsync("no final proof", () => Edit(one => one["provenIn"] = good.PostedIn));
        await RefusedAsync("no final proof", () => Edit(one => one["checkpoint"] = good.Checkpoint + 1));
        await RefusedAsync("have the root", () => Forge([0x11, 0x22, 0x33, 0x44, 0x56]));
        await RefusedAsync("not those that L1 has proven", () => Forge(deployment.GenesisStateRoot.ToArray()));

        // An index that an editor has saved with a byte order mark.
        await File.WriteAllBytesAsync(index, (byte[])[0xef, 0xbb, 0xbf, .. files[index]], Token);
        Assert.Equal(good.Checkpoint, Assert.Single(await snapshots.ListAsync(Token)).Checkpoint);

        // A disk that fills after the first part.
        SnapshotStore full = new(new FillingFolder(Path.Combine(folder, "full")), deployment.Genesis.Rollup);
        SnapshotException refusal =
            await Assert.ThrowsAsync<SnapshotException>(() => WriterOf(full).CreateAsync(folder, Token));
        Assert.StartsWith("Free disk space", refusal.Remedy, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(Path.Combine(folder, "full"), "*", SearchOption.AllDirectories));

        // Without a snapshot a node begins at block 0, unless L1 lacks the deployment and no watcher has stored it.
        RollupDeployment expired = deployment with { DeploymentBlock = int.MaxValue };
        FolderStore mistyped = new(Path.Combine(folder, "none"));
        string empty = Directory.CreateDirectory(Path.Combine(folder, "empty")).FullName;
        List<string> said = [];
        await new NodeSnapshots(new(), mistyped, [], deployment, l1.Client, TimeProvider.System)
            .InstallAsync(empty, [], said.Add, Token);
        Assert.EndsWith("from block 0.", Assert.Single(said), StringComparison.Ordinal);
        await Assert.ThrowsAsync<RollupStartException>(() =>
            new NodeSnapshots(new(), mistyped, [], expired, l1.Client, TimeProvider.System)
                .InstallAsync(empty, [], said.Add, Token));
        Assert.Empty(Directory.GetFileSystemEntries(empty));

        // An archive without any blob: a follower is at the snapshot, and asks for the next checkpoint's.
        await new SnapshotInstaller(snapshots, deployment, l1.Client).InstallStateAsync(target, Token);
        using WorldState world = RebuiltRollup.OpenWorld(target, deployment.Genesis);
        BlobArchive none = new(new FolderStore(Path.Combine(folder, "no-blobs")), null);
        Follower follower = RebuiltRollup.Follow(
            deployment, l1.Client, none, world, new SenderCache(), TimeProvider.System);
        FollowerEvent.Waiting? waiting = null;
        while (waiting is null)
        {
            waiting = (await follower.StepAsync(Token)).OfType<FollowerEvent.Waiting>().FirstOrDefault();
        }

        Assert.Contains("--blobs", waiting.Message, StringComparison.Ordinal);
        Assert.Equal((good.Checkpoint, good.Block), (follower.Tip.Posted.Number, follower.Tip.State!.BlockNumber));
        Assert.NotNull(follower.Tip.State.TryProve(StoppedChain.Sender.Address, [])?.Account);

        SnapshotWriter WriterOf(SnapshotStore to) =>
            new(to, deployment, l1.Client, TimeProvider.System) { PartLength = 500 };

        void Edit(Action<JsonNode> change)
        {
            JsonNode document = JsonNode.Parse(File.ReadAllText(index))!;
            change(document["snapshots"]![0]!);
            File.WriteAllText(index, document.ToJsonString());
        }

        // Changes a part, and its hash in the index as well.
        void Forge(byte[] content)
        {
            int part = Array.FindLastIndex(parts, file => files[file].AsSpan().IndexOf(content) >= 0);
            byte[] forged = [.. files[parts[part]]];
            forged[forged.AsSpan().IndexOf(content)] ^= 4;
            File.WriteAllBytes(parts[part], forged);
            Edit(one => one["parts"]![part] = Convert.ToHexStringLower(SHA256.HashData(forged)));
        }

        async Task RefusedAsync(string cause, Action damage)
        {
            damage();
            SnapshotException refused = await Assert.ThrowsAsync<SnapshotException>(
                () => new SnapshotInstaller(snapshots, deployment, l1.Client).InstallStateAsync(target, Token));
            Assert.Contains(cause, refused.What, StringComparison.Ordinal);
            Assert.Contains("cloud snapshot create", refused.Remedy, StringComparison.Ordinal);
            Assert.Empty(Directory.GetDirectories(folder, "claim*"));
            foreach ((string file, byte[] content) in files)
            {
                File.WriteAllBytes(file, content);
            }
        }
    }

    /// <summary>Its L1 has expired the old blocks, and its beacon node's address is one that has no blobs.</summary>
    private async Task AFollowerGetsSnapshotEventsAndBlobsFromItsPeerAsync(RollupHost peer, string folder)
    {
        List<string> said = [];
        RollupHostOptions options = new()
        {
            DataFolder = folder,
            Plan = new RollupPlan(),
            Payer = LocalL1.Rich,
            L1 = [_proxies[^1].Address],
            L1Beacon = peer.Address,
            Listen = "http://127.0.0.1:0",
            Participation = Participation.Follower,
            Peers = [peer.Address],
            Progress = said.Add,
        };
        await using (RollupHost follower = await RollupHost.StartAsync(options, Token))
        {
            await using RollupHost archive = await RollupHost.StartAsync(
                options with
                {
                    DataFolder = $"{folder}-archive",
                    L1 = [_l1!],
                    Overrides = new Dictionary<string, string?> { ["Silo:Archive"] = "true" },
                    Progress = null,
                },
                Token);
            await RandomQuestions.AssertAlikeAsync(peer, [follower, archive], seed: 1);
            await chain.AssertHistoryAsync(follower, archive);
            await chain.AssertHistoryAsync(archive);
            Assert.NotNull(archive.Replica.View.FindState(1));
            Assert.Null(follower.Replica.View.FindState(1));
            await RandomQuestions.AssertAlikeAsync(archive, [peer, follower], seed: 2);
        }

        await using RollupHost restarted = await RollupHost.StartAsync(options, Token);
        ulong newest = peer.Replica.View.Tips.Attested.Number;
        await StoppedChain.UntilAsync(() => restarted.Replica.View.Tips.Attested.Number >= newest, restarted);
        Assert.Equal(peer.Replica.View.FindHeader(newest), restarted.Replica.View.FindHeader(newest));
        Assert.Single(said, line => line.StartsWith("starting from the snapshot", StringComparison.Ordinal));
        Assert.False(File.Exists(Path.Combine(folder, "keys.json")));
    }

    private async Task AHostKeepsARollupThatCannotJudgeAnOldPromiseAsync(RollupHostOptions options)
    {
        using (PromiseLog log = new(Path.Combine(options.DataFolder, RollupHost.PromiseFile)))
        {
            _ = log.Read();
            log.Add(Keccak256.Hash("accepted before the snapshot"u8), PromisedBlock.Accepted);
            log.Write();
        }

        using SemaphoreSlim starts = new(1);
        await using HostedRollup hosted = new("bakery", options, starts);
        hosted.Start();
        FleetChange change =
            await hosted.DrainAsync(static _ => Task.FromResult<FleetChange>(new FleetChange.Done("bakery")), Token);
        Assert.True($"{change}".Contains("needs its old blocks", StringComparison.Ordinal), $"{hosted.State}");
    }

    private static Alarm? HistoryAlarmOf(RollupHost host) =>
        host.Alarms.Active.FirstOrDefault(static alarm => alarm.Kind.Name == "history-incomplete");

    private Func<Uri, CancellationToken, Task<Uri>> ExpiringBelow(ulong block) => async (l1, token) =>
    {
        L1FaultProxy proxy = await L1FaultProxy.StartAsync(new() { Target = l1, PoolRules = false }, token);
        (proxy.OldestBlock, _l1) = (block, l1);
        _proxies.Add(proxy);
        return proxy.Address;
    };

    private static async Task CloudAsync(string folder, params string[] words)
    {
        (int code, string output, string errors) = await RepairTests.CloudAsync(folder, words);
        Assert.True(code == 0, $"cloud {words[0]}: {output}{errors}");
    }

    private sealed class FillingFolder(string folder) : INamedStore
    {
        private const int NoSpace = 28;

        private readonly FolderStore _folder = new(folder);
        private int _writes;

        public Task WriteAsync(string name, byte[] content, CancellationToken cancellationToken) => _writes++ == 0
            ? _folder.WriteAsync(name, content, cancellationToken)
            : throw StorageException.From(name, new IOException("No space left on device", NoSpace));

        public Task<byte[]?> ReadAsync(string name, int maxLength, CancellationToken cancellationToken) =>
            _folder.ReadAsync(name, maxLength, cancellationToken);

        public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
            _folder.DeleteAsync(name, cancellationToken);
    }
}
