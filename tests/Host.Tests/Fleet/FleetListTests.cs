using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Duties.Alarms;
using Cloud.Execution.Processing;
using Cloud.Fleet;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Status;
using Cloud.Host.Tests.Repair;
using Cloud.Protocol.Batches;
using Cloud.Silo;
using Cloud.Silo.Health;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;
using Cloud.Testing;
using Cloud.Testing.L1;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Host.Tests.Fleet;

/// <summary>What a host says of its rollups. These are on no L1, so they are listed and never run.</summary>
[Trait("Category", "EndToEnd")]
public sealed class FleetListTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("fleet-list-").FullName;
    private AnvilProcess _l1 = null!;

    private string Hosted => Path.Combine(_folder, "hosted");

    public async ValueTask InitializeAsync() =>
        _l1 = await AnvilProcess.StartAsync([], TestContext.Current.CancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _l1.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Readiness_names_customers_only_to_the_host()
    {
        Store(Path.Combine(Hosted, "bakery"), 1, 7357);
        await using RollupFleet fleet = await HostApi.StartAsync(Hosted, _l1.Address);
        using HostApi api = new(fleet.Address);

        Assert.Equal("{}", (await api.GetAsync("health/ready", null)).GetRawText());
        Assert.Equal("{}", (await api.GetAsync("health/ready", "another key")).GetRawText());
        Assert.Equal("bakery", Assert.Single((await api.GetAsync("health/ready")).EnumerateObject()).Name);
    }

    [Fact]
    public async Task Each_rollup_has_its_own_otlp_namespace()
    {
        Store(Path.Combine(Hosted, "bakery"), 1, 7357);
        Store(Path.Combine(Hosted, "dairy"), 2, 7358);
        await using RollupFleet fleet = await HostApi.StartAsync(Hosted, _l1.Address);

        Assert.Equal(["bakery", "dairy"], fleet.All.Select(static one => new ConfigurationBuilder()
            .AddInMemoryCollection(one.Options.Overrides).Build()
            .GetSection(OtlpOptions.Section).Get<OtlpOptions>()!.ServiceNamespace));
    }

    [Fact]
    public void The_list_warns_of_a_key_that_runs_dry_on_a_running_node()
    {
        AlarmRegistry alarms = new(TimeProvider.System);
        alarms.Raise(NodeAlarms.KeyUnderfunded, "The keeper has 1 wei.");
        Dictionary<string, object> data = new() { ["alarms"] = alarms.Active };
        Dictionary<string, HealthReportEntry> checks =
            new() { ["alarms"] = new(HealthStatus.Degraded, null, default, null, data) };

        HostedCondition condition = HostedCondition.Of(new HealthReport(checks, default));

        Assert.Equal("running", condition.State);
        Assert.Equal(["The keeper has 1 wei. Send ETH to the key on L1."], condition.Warnings);
    }

    [Fact]
    public async Task A_rollup_with_certified_batches_gets_no_builder()
    {
        string folder = Store(Path.Combine(Hosted, "bakery"), 1, 7357, new BatchRules());
        await using RollupFleet fleet = await HostApi.StartAsync(Hosted, _l1.Address);
        using HostApi api = new(fleet.Address);

        (HttpStatusCode status, JsonElement refusal) = await api.SendAsync(
            HttpMethod.Put, $"{HostApi.Rollups}/bakery/builder", new { url = _l1.Address, secret = $"{1:x64}" });

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("certified batches", $"{refusal}", StringComparison.Ordinal);
        Assert.Null(HostedTerms.Load(folder).Builder);
    }

    [Fact]
    public async Task A_long_reason_leaves_a_rollups_line_in_the_list_whole()
    {
        Store(Path.Combine(Hosted, "bakery"), 1, 7357);
        await using RollupFleet fleet = await HostApi.StartAsync(Hosted, _l1.Address);
        await HostApi.UntilAsync(() => Task.FromResult(fleet.Find("bakery")!.State is HostedState.Failed));

        string list = await HostApi.CloudAsync(["rollup", "list", "--url", $"{fleet.Address}"]);
        Assert.Matches(@"^bakery +failed +founder +chain 7357\n  \S", list);
    }

    [Fact]
    public async Task Two_rollups_with_one_chain_id_are_warned_of_when_added_listed_and_started()
    {
        const string Warning = "has the same chain id, 7357, as";
        Store(Path.Combine(Hosted, "bakery"), 1, 7357);
        Store(Path.Combine(Hosted, "dairy"), 2, 7358);
        byte[] backup = RollupBackup.Read(Store(Path.Combine(_folder, "brewery"), 3, 7357));
        await using (RollupFleet fleet = await HostApi.StartAsync(Hosted, _l1.Address))
        {
            using HostApi api = new(fleet.Address);
            (_, JsonElement added) = await api.SendAsync(HttpMethod.Put, $"{HostApi.Rollups}/brewery", backup);
            Assert.Contains($"{Warning} bakery", added.GetProperty("warnings").ToString(), StringComparison.Ordinal);
            JsonElement all = await api.GetAsync(HostApi.Rollups);
            Assert.Equal([1, 1, 0], all.EnumerateArray().Select(one => one.GetProperty("warnings").GetArrayLength()));

            // The chain id of a rollup that does not run is taken too.
            (HttpStatusCode status, JsonElement refusal) = await api.BeginAsync(new { name = "mill", chainId = 7358 });
            Assert.Equal(HttpStatusCode.Conflict, status);
            Assert.Contains("is taken by dairy", refusal.ToString(), StringComparison.Ordinal);
            (_, refusal) = await api.BeginAsync(new { name = "dairy" });
            Assert.Contains("There is a rollup dairy already", refusal.ToString(), StringComparison.Ordinal);
        }

        ConcurrentQueue<string> log = [];
        await using RollupFleet restarted = await HostApi.StartAsync(Hosted, _l1.Address, log.Enqueue);
        Assert.Single(log, line => line.Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_request_during_the_start_finds_the_rollups_of_the_folder()
    {
        Store(Path.Combine(Hosted, "bakery"), 1, 7357);
        Store(Path.Combine(Hosted, "brewery"), 2, 7357);
        string damaged = Directory.CreateDirectory(Path.Combine(Hosted, RollupFleet.CreatingFolder, "dairy")).FullName;
        File.WriteAllText(Path.Combine(damaged, CreationRecord.FileName), "{");
        int port = SiloPorts.FindFree();
        using HostApi api = new(new Uri($"http://127.0.0.1:{port}"));
        Task<JsonElement>? early = null;
        bool wasAnswered = false;

        // The damaged record is reported while the host listens, and still reads its folder.
        await using RollupFleet fleet = await HostApi.StartAsync(Hosted, _l1.Address, OnProgress, port);

        Assert.False(wasAnswered);
        Assert.Equal(2, (await early!).GetArrayLength());

        void OnProgress(string line)
        {
            if (line.Contains("The record of the creation is damaged", StringComparison.Ordinal))
            {
                early = api.GetAsync(HostApi.Rollups);
                wasAnswered = SpinWait.SpinUntil(() => early.IsCompleted, TimeSpan.FromSeconds(1));
            }
        }
    }

    [Fact]
    public async Task Incidents_come_along_in_a_backup_and_in_a_move()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        (string original, string backup) = (Store(Path.Combine(_folder, "old"), 1, 7357), Path.Combine(_folder, "b"));
        (string restored, string moved) = (Path.Combine(Hosted, "bakery"), Path.Combine(Hosted, "moved"));

        // Table 2 has the reorganisations.
        (byte[] key, byte[] reorg) = (RecordKey.Of(2, 7), """{"id":"r7"}"""u8.ToArray());
        using (RecordStore running = OpenStatus(original))
        {
            running.Write([(key, reorg)]);
            Assert.Equal(0, (await RepairTests.CloudAsync(_folder, "backup", backup, "--data", original)).Code);
        }

        Assert.Equal(0, (await RepairTests.CloudAsync(_folder, "restore", backup, "--data", restored)).Code);
        Assert.Equal(reorg, ReorgIn(restored));

        await using (RollupFleet fleet = await HostApi.StartAsync(Hosted, _l1.Address))
        {
            byte[] archive = Assert.IsType<FleetChange.Removed>(await fleet.ForceRemoveAsync("bakery", token)).Backup;
            Assert.IsType<FleetChange.Done>(await fleet.AddAsync("moved", archive, isCurrent: true, token));
        }

        Assert.Equal(reorg, ReorgIn(moved));

        // Damage there does not keep anybody from saving the keys.
        File.WriteAllText(Path.Combine(original, StatusFolder.Name, "data.mdb"), "damaged");
        (int code, _, string errors) = await RepairTests.CloudAsync(_folder, "backup", backup, "--data", original);
        Assert.Equal(0, code);
        Assert.Contains("incidents are left out", errors, StringComparison.Ordinal);

        static RecordStore OpenStatus(string folder) => RecordStore.Open(
            Path.Combine(folder, StatusFolder.Name), new LmdbOptions { Format = "preconf-cloud status 1" });

        byte[]? ReorgIn(string folder)
        {
            using RecordStore status = OpenStatus(folder);
            return status.Find(key);
        }
    }

    internal static string Store(string folder, int contract, ulong chainId, BatchRules? batches = null)
    {
        Directory.CreateDirectory(folder);
        _ = RollupKeys.LoadOrCreate(Path.Combine(folder, RollupKeys.FileName), 1);
        GenesisConfig genesis = new()
        {
            Chain = new ChainConfig { ChainId = chainId, PragueTime = 0, OsakaTime = 0 },
            Rollup = TestAccount.Of(contract).Address,
            Batches = batches,
            Timing = PreconfCloudOptions.Quick.TimingFrom(DateTimeOffset.UnixEpoch.AddYears(50)),
        };
        new RollupDeployment(
            AnvilProcess.ChainId, 1, default, default, default, 30, GenesisWorld.RootOf(genesis), genesis).Save(folder);
        return folder;
    }
}
