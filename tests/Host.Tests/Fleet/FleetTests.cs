using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Cli.Clustering;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.Fleet;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.Configuration;

namespace Cloud.Host.Tests.Fleet;

/// <summary>Several rollups in one process, on one L1.</summary>
[Trait("Category", "EndToEnd")]
public sealed partial class FleetTests : IAsyncLifetime, IDisposable
{
    private const string OperatorKey = "a key of the operator of all rollups here";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(6);

    private readonly string _folder = Directory.CreateTempSubdirectory("fleet-").FullName;
    private readonly HttpClient _http = new() { Timeout = Patience };
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private readonly ConcurrentQueue<string> _said = [];
    private LocalL1 _l1 = null!;

    public async ValueTask InitializeAsync()
    {
        _l1 = await Realistic.StartL1Async(Path.Combine(_folder, "l1"), DateTimeOffset.UtcNow, _token);
        await _l1.RunAsync(TimeSpan.FromSeconds(1), _token);
    }

    public async ValueTask DisposeAsync()
    {
        await _l1.DisposeAsync();
        Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    public void Dispose() => _http.Dispose();

    [Fact]
    [Trait("Time", "Driven")]
    public async Task Rollups_come_and_go_while_others_run_and_know_nothing_of_each_other()
    {
        byte[] bakery = await DeployAsync(
            "bakery", 701, [.. new[] { User, EarlyUser }.Select(user => new GenesisAccount(user.Address, Ether))]);
        byte[] brewery = await DeployAsync("brewery", 702);
        await using RollupFleet fleet = await StartAsync(WebhookSettings);
        Assert.Equal(HttpStatusCode.Unauthorized, (await _http.GetAsync(new Uri(fleet.Address, "operator/v1/rollups"), _token)).StatusCode);
        Assert.Equal(HttpStatusCode.Created, (await AskAsync(fleet, HttpMethod.Put, "bakery", bakery)).StatusCode);
        Assert.Equal(HttpStatusCode.Created, (await AskAsync(fleet, HttpMethod.Put, "brewery", brewery)).StatusCode);
        await SendEarlyTransactionAsync(fleet);

        // Under a name that is taken, under another one, under none that can be; and what is no backup.
        Assert.Contains("There is a rollup bakery already", await RefusalOf(AskAsync(fleet, HttpMethod.Put, "bakery", brewery)), StringComparison.Ordinal);
        Assert.Contains("runs here as bakery", await RefusalOf(AskAsync(fleet, HttpMethod.Put, "other", bakery)), StringComparison.Ordinal);
        Assert.Contains("cannot be a rollup's name", await RefusalOf(AskAsync(fleet, HttpMethod.Put, "rpc", bakery)), StringComparison.Ordinal);
        Assert.Contains("cannot be read", await RefusalOf(AskAsync(fleet, HttpMethod.Put, "other", [1, 2, 3])), StringComparison.Ordinal);
        Assert.Contains("are not those with which", await RefusalOf(AskAsync(fleet, HttpMethod.Put, "other", await WithOtherAccountsAsync("dairy", 707))), StringComparison.Ordinal);
        await UntilAsync(async () => await ChainIdAsync(fleet, "bakery/rpc") == 701 && await ChainIdAsync(fleet, "brewery/rpc") == 702);
        Assert.Equal(702UL, await ChainIdAsync(fleet, "rpc", "brewery.example.org"));

        // The dashboard's files are under the rollup's path, and under none that would lead elsewhere.
        Assert.Contains("src=\"/bakery/assets/", await PageAsync(fleet, "bakery/slots/1", ""), StringComparison.Ordinal);
        Assert.Contains("src=\"/assets/", await PageAsync(fleet, "bakery", "//example.org"), StringComparison.Ordinal);
        Assert.Contains("src=\"/assets/", await PageAsync(fleet, "bakery", "/\"><b>"), StringComparison.Ordinal);

        // A customer's key is good for that customer's rollup.
        using HttpRequestMessage request = Operator(HttpMethod.Post, new Uri(fleet.Address, "bakery/operator/v1/keys"));
        request.Content = JsonContent.Create(new { id = "baker", scopes = new[] { "operator-read" } });
        JsonElement key = await (await _http.SendAsync(request, _token)).EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(_token);
        string secret = key.GetProperty("secret").GetString()!;
        Assert.Equal(HttpStatusCode.OK, await StatusOf(fleet, "bakery/operator/v1/keys", secret));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOf(fleet, "brewery/operator/v1/keys", secret));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOf(fleet, "operator/v1/rollups", secret));

        await using RollupFleet target = await StartInAsync("target", WebhookSettings, archive: Snapshots);
        await SnapshotBakeryAsync(fleet);
        await MoveBakeryAsync(fleet, target);
        Assert.Single(_said, line => line.StartsWith("bakery: starting from the snapshot", StringComparison.Ordinal));
        HttpResponseMessage removed = await AskAsync(target, HttpMethod.Delete, "bakery");
        Assert.Equal("application/gzip", removed.Content.Headers.ContentType!.MediaType);
        Assert.Equal(HttpStatusCode.NotFound, await StatusOf(fleet, "bakery/api/v1/overview", null));
        Assert.Equal(702UL, await ChainIdAsync(fleet, "brewery/rpc"));
        Assert.Equal(HttpStatusCode.Created, (await AskAsync(fleet, HttpMethod.Put, "bakery", await removed.Content.ReadAsByteArrayAsync(_token))).StatusCode);
        await UntilAsync(async () => await ChainIdAsync(fleet, "bakery/rpc") == 701);

        // A rollup that was drained for its stop can be started, or removed as it is.
        Assert.IsType<FleetChange.Done>(await fleet.StopAsync("brewery", isForced: false, _token));
        Assert.Null(await ChainIdAsync(fleet, "brewery/rpc"));
        Assert.IsType<FleetChange.Done>(await fleet.ResumeAsync("brewery", _token));
        await UntilAsync(async () => await ChainIdAsync(fleet, "brewery/rpc") == 702);
        Assert.IsType<FleetChange.Done>(await fleet.StopAsync("brewery", isForced: false, _token));
        string[] effects = [.. StopRecord.Load(fleet.Find("brewery")!.Folder)!.Effects];
        Assert.Matches(@"end the chain for good \d+ \w+ after", effects[^1]);
        Assert.IsType<FleetChange.Removed>(await fleet.RemoveAsync("brewery", _token));
    }

    [Fact]
    [Trait("Time", "Driven")]
    public async Task A_rollup_that_cannot_start_keeps_no_other_from_running()
    {
        string folder = Path.Combine(_folder, "rollups");
        foreach ((string name, ulong chain) in new[] { ("good", 703UL), ("broken", 704UL) })
        {
            string file = Path.Combine(_folder, $"{name}.tar.gz");
            await File.WriteAllBytesAsync(file, await DeployAsync(name, chain), _token);
            RollupBackup.Restore(file, Path.Combine(folder, name), DateTimeOffset.UtcNow, []);
        }

        await File.WriteAllTextAsync(Path.Combine(folder, "broken", "keys.json"), "{", _token);
        await using RollupFleet fleet = await StartAsync();
        await UntilAsync(async () => await ChainIdAsync(fleet, "good/rpc") == 703);
        HttpResponseMessage broken = await _http.GetAsync(new Uri(fleet.Address, "broken/api/v1/overview"), _token);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, broken.StatusCode);
        Assert.DoesNotContain(_folder, await broken.Content.ReadAsStringAsync(_token), StringComparison.Ordinal);
        using HostApi api = new(fleet.Address);
        await UntilAsync(async () => (await api.GetAsync($"{HostApi.Rollups}/broken", OperatorKey)).GetRawText()
            .Contains("keys.json", StringComparison.Ordinal));

        // With a chain in its folder it may have promised what is not on L1.
        Directory.CreateDirectory(Path.Combine(folder, "broken", "replica"));
        string refusal = await RefusalOf(AskAsync(fleet, HttpMethod.Delete, "broken"));
        Assert.Contains("--force", refusal, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await AskAsync(fleet, HttpMethod.Delete, "broken?force=true")).StatusCode);
    }

    [Fact]
    public async Task In_a_shared_database_each_rollup_is_a_cluster_of_its_own()
    {
        await using PostgreSqlServer? server = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(server is null, "PostgreSQL is not installed");
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, _token));
        await using RollupFleet fleet = await StartAsync(
            new("Silo:GrainStorage", "PostgreSql"), new("Silo:StorageConnection", server.Connection), new("Silo:AdvertisedAddress", "127.0.0.1"));
        Assert.Equal(HttpStatusCode.Created, (await AskAsync(fleet, HttpMethod.Put, "bakery", await DeployAsync("bakery", 705))).StatusCode);
        Assert.Equal(HttpStatusCode.Created, (await AskAsync(fleet, HttpMethod.Put, "brewery", await DeployAsync("brewery", 706))).StatusCode);
        await UntilAsync(async () => await ChainIdAsync(fleet, "bakery/rpc") == 705 && await ChainIdAsync(fleet, "brewery/rpc") == 706);

        // By mistake: another rollup in the bakery's cluster, and the bakery in a second one.
        Assert.Contains("runs another rollup in this database", await RefusalOfStart("brewery", "local-bakery", server), StringComparison.Ordinal);
        Assert.Contains("is run by the cluster local-bakery in this database", await RefusalOfStart("bakery", "second", server), StringComparison.Ordinal);
    }

    private async Task<string> RefusalOfStart(string name, string cluster, PostgreSqlServer server) => (await Assert.ThrowsAsync<RollupStartException>(() => RollupHost.StartAsync(
        new RollupHostOptions
        {
            DataFolder = Path.Combine(_folder, "deployed", name),
            Listen = "http://127.0.0.1:0",
            Plan = Realistic.Plan,
            Payer = LocalL1.Rich,
            L1 = [_l1.Address],
            Overrides = new Dictionary<string, string?>
            {
                ["Silo:GrainStorage"] = "PostgreSql", ["Silo:StorageConnection"] = server.Connection, ["Silo:AdvertisedAddress"] = "127.0.0.1", ["Silo:ClusterId"] = cluster,
            },
        },
        _token))).What;

    private Task<RollupFleet> StartAsync(params KeyValuePair<string, string?>[] settings) =>
        StartInAsync("rollups", settings);

    private Task<RollupFleet> StartInAsync(
        string folder, KeyValuePair<string, string?>[] settings, Uri? beacon = null, string? archive = null) =>
        RollupFleet.StartAsync(
        new FleetOptions
        {
            Folder = Path.Combine(_folder, folder),
            Listen = "http://127.0.0.1:0",
            OperatorKey = OperatorKey,
            Progress = _said.Enqueue,
            Rollup = new RollupHostOptions
            {
                DataFolder = "",
                Listen = "",
                Plan = Realistic.Plan,
                Payer = LocalL1.Rich,
                L1 = [_l1.Address],
                L1Beacon = beacon,
                Blobs = archive,
                Settings = new ConfigurationBuilder().AddInMemoryCollection(Realistic.BatchesOf(Realistic.Plan))
                    .AddInMemoryCollection([new("Gateway:Keys:OperatorKey", OperatorKey), .. settings]).Build(),
            },
        },
        _token);

    private Task<byte[]> DeployAsync(string name, ulong chainId, params GenesisAccount[] accounts) => DeployAsync(
        name, Realistic.Plan with { ChainId = chainId, CommitteeSize = 1, Accounts = [.. accounts] });

    private async Task<byte[]> DeployAsync(string name, RollupPlan plan)
    {
        string folder = Path.Combine(_folder, "deployed", name);
        Directory.CreateDirectory(folder);
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(folder, RollupKeys.FileName), plan.CommitteeSize);
        RollupProvisioner provisioner = new(_l1.Client, AnvilProcess.ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(50), TimeProvider.System);
        L1Block head = (await _l1.Client.GetBlockAsync(BlockTag.Latest, _token))!;
        DateTimeOffset genesis =
            DateTimeOffset.FromUnixTimeSeconds((long)head.Timestamp) + RollupDeployer.TimeFor(plan);
        ProvisioningOutcome outcome = await provisioner.DeployAsync(plan, keys, genesis, null, null, _token);
        Assert.IsType<ProvisioningOutcome.Deployed>(outcome).Deployment.Save(folder);
        return RollupBackup.Read(folder);
    }

    /// <summary>A rollup whose genesis somebody has changed since it was deployed.</summary>
    private async Task<byte[]> WithOtherAccountsAsync(string name, ulong chainId)
    {
        await DeployAsync(name, chainId);
        string folder = Path.Combine(_folder, "deployed", name);
        RollupDeployment deployment = RollupDeployment.Load(folder)!;
        (deployment with { Genesis = deployment.Genesis with { Accounts = [.. deployment.Genesis.Accounts, new GenesisAccount(LocalL1.Rich.Address, 1)] } }).Save(folder);
        return RollupBackup.Read(folder);
    }

    private static HttpRequestMessage Operator(HttpMethod method, Uri address, string key = OperatorKey)
    {
        HttpRequestMessage request = new(method, address);
        request.Headers.Authorization = new("Bearer", key);
        return request;
    }

    private async Task<HttpResponseMessage> AskAsync(RollupFleet fleet, HttpMethod method, string name, byte[]? backup = null)
    {
        using HttpRequestMessage request = Operator(method, new Uri(fleet.Address, $"operator/v1/rollups/{name}"));
        request.Content = backup is null ? null : new ByteArrayContent(backup);
        return await _http.SendAsync(request, _token);
    }

    private async Task<string> RefusalOf(Task<HttpResponseMessage> answer)
    {
        HttpResponseMessage refused = await answer;
        Assert.Equal(HttpStatusCode.Conflict, refused.StatusCode);
        return (await refused.Content.ReadFromJsonAsync<JsonElement>(_token)).GetProperty("detail").GetString()!;
    }

    private async Task<HttpStatusCode> StatusOf(RollupFleet fleet, string path, string? key)
    {
        using HttpRequestMessage request = key is null ? new(HttpMethod.Get, new Uri(fleet.Address, path)) : Operator(HttpMethod.Get, new Uri(fleet.Address, path), key);
        return (await _http.SendAsync(request, _token)).StatusCode;
    }

    private async Task<ulong?> ChainIdAsync(RollupFleet fleet, string path, string? host = null)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, new Uri(fleet.Address, path))
        {
            Content = JsonContent.Create(new JsonObject { ["jsonrpc"] = "2.0", ["id"] = 1, ["method"] = "eth_chainId", ["params"] = new JsonArray() }),
        };
        request.Headers.Host = host;
        HttpResponseMessage response = await _http.SendAsync(request, _token);
        return response.IsSuccessStatusCode ? Convert.ToUInt64((await response.Content.ReadFromJsonAsync<JsonElement>(_token)).GetProperty("result").GetString(), 16) : null;
    }

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        DateTimeOffset end = DateTimeOffset.UtcNow + Patience;
        while (!await condition())
        {
            Assert.True(DateTimeOffset.UtcNow < end, "It did not come to it in time.");
            await Task.Delay(200, _token);
        }
    }

    private async Task<string> PageAsync(RollupFleet fleet, string path, string prefix)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, new Uri(fleet.Address, path)) { Headers = { { "Accept", "text/html" }, { "X-Forwarded-Prefix", prefix } } };
        using HttpResponseMessage response = await _http.SendAsync(request, _token);
        return await response.Content.ReadAsStringAsync(_token);
    }
}
