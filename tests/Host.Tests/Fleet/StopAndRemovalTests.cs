using System.Net;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Fleet;
using Cloud.Gateway.Operators;
using Cloud.Silo.Tenants;
using Cloud.Tenants;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests.Fleet;

/// <summary>These rollups are on no L1 and never run, so each restart of the host takes a moment.</summary>
[Trait("Category", "EndToEnd")]
public sealed class StopAndRemovalTests : IAsyncLifetime
{
    private const string Bakery = $"{HostApi.Rollups}/bakery";

    private readonly string _folder = Directory.CreateTempSubdirectory("stop-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private AnvilProcess _l1 = null!;
    private RollupFleet _fleet = null!;
    private HostApi _api = null!;

    private string Hosted => Path.Combine(_folder, "hosted");

    public async ValueTask InitializeAsync()
    {
        _l1 = await AnvilProcess.StartAsync([], _token);
        string folder = FleetListTests.Store(Path.Combine(Hosted, "bakery"), 1, 7357);
        TenantUsage usage = TenantUsage.Empty.Plus([], [new MonthUsage("2026-12", new(77, 7, 0), 1, 5)]);
        await File.WriteAllTextAsync(
            Path.Combine(folder, RollupBackup.TenantsFile),
            JsonSerializer.Serialize(
                TenantArchive.Of(TenantConfig.Empty) with { Usage = new(1, usage) }, TenantArchive.Json),
            _token);
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await EndAsync();
        await _l1.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_stop_says_what_it_means_and_lasts_across_a_restart_until_a_start()
    {
        Assert.Contains("end the chain for good", await CloudAsync("stop", "bakery", "--dry-run"));
        Assert.NotEqual("stopped", await StateAsync());
        Assert.Matches("(?s)cannot send.*is rolled back.*bakery is stopped", await CloudAsync("stop", "bakery"));

        await RestartAsync();
        Assert.Equal("stopped", await StateAsync());
        Assert.Contains("is rolled back", $"{await _api.GetAsync(Bakery)}");
        (HttpStatusCode status, JsonElement refusal) = await _api.SendAsync(HttpMethod.Get, "bakery/api/v1/tips");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("its host has stopped it", $"{refusal}");
        Assert.Equal(["bakery 77"], await UsageAsync());

        Assert.Equal(HttpStatusCode.OK, (await _api.SendAsync(HttpMethod.Post, $"{Bakery}/start")).Status);
        await RestartAsync();
        Assert.NotEqual("stopped", await StateAsync());
    }

    [Fact]
    public async Task A_rollup_that_was_stopped_by_force_is_removed_only_by_force()
    {
        Assert.IsType<FleetChange.Done>(await _fleet.StopAsync("bakery", isForced: true, _token));
        Assert.IsType<FleetChange.Refused>(await _fleet.RemoveAsync("bakery", _token));
        Assert.IsType<FleetChange.Removed>(await _fleet.ForceRemoveAsync("bakery", _token));
    }

    [Fact]
    public async Task A_removed_rollup_keeps_its_backup_and_its_months_which_count_once_when_it_is_back()
    {
        await CloudAsync("remove", "bakery");
        await RestartAsync();
        Assert.Equal(["bakery 77"], await UsageAsync());
        Assert.Matches(@"^bakery-\d{17} ", await CloudAsync("removed"));
        string file = Path.Combine(_folder, "bakery.tar.gz");
        await CloudAsync("removed", "bakery", "--backup", file);

        byte[] backup = await File.ReadAllBytesAsync(file, _token);
        Assert.IsType<FleetChange.Done>(await _fleet.AddAsync("mill", backup, isCurrent: true, _token));
        Assert.IsType<FleetChange.Done>(await _fleet.StopAsync("mill", isForced: true, _token));
        Assert.Equal(["mill 77"], await UsageAsync());
        Assert.Equal(HttpStatusCode.NotFound, (await _api.SendAsync(HttpMethod.Get, "operator/v1/removed/..x")).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removal_that_a_crash_has_ended_after_either_step_is_finished_once(bool isMoved)
    {
        await SendTwiceAsync(HttpMethod.Delete, Bakery, [], HttpStatusCode.OK, () =>
        {
            // Either only the stop is stored, or the name is another rollup's by now.
            if (isMoved)
            {
                FleetListTests.Store(Path.Combine(Hosted, "bakery"), 2, 7358);
            }
            else
            {
                Directory.Move(Assert.Single(RemovedRollup.AllIn(Hosted)).Folder, Path.Combine(Hosted, "bakery"));
            }
        });

        Assert.Single(_fleet.Removed);
        Assert.Equal(isMoved ? ["bakery"] : [], _fleet.Names);
    }

    [Fact]
    public async Task An_addition_a_creation_and_its_cancellation_that_a_crash_left_unanswered_find_their_effect()
    {
        byte[] backup = RollupBackup.Read(FleetListTests.Store(Path.Combine(_folder, "dairy"), 2, 7358));
        await SendTwiceAsync(HttpMethod.Put, $"{HostApi.Rollups}/dairy", backup, HttpStatusCode.Created);
        Assert.Equal(["bakery", "dairy"], _fleet.Names);

        // Without blocks the creation stays at its first step.
        await _l1.AskAsync("evm_setAutomine", [false], _token);
        byte[] mill = JsonSerializer.SerializeToUtf8Bytes(new { name = "mill", committee = 1 });
        await SendTwiceAsync(HttpMethod.Post, $"{HostApi.Rollups}?wait=false", mill, HttpStatusCode.Accepted);
        string tenants = Path.Combine(Assert.Single(_fleet.Creations).Folder, RollupBackup.TenantsFile);

        // Its callers without a key have no quota in common, which a few of them could use up.
        Assert.True(TenantBackup.Load(tenants)!.Config.State is { KeylessQuota: null, KeylessPerAddress: 100_000 });

        // A cancellation waits until its pending step is replaced.
        await _l1.AskAsync("evm_setIntervalMining", [1], _token);
        await SendTwiceAsync(HttpMethod.Post, $"{HostApi.Rollups}/mill/cancel", [], HttpStatusCode.OK);
        Assert.Single(RemovedRollup.AllIn(Hosted));
    }

    /// <summary>Sends a request, and again to a host with the files of one that died before it answered.</summary>
    private async Task SendTwiceAsync(
        HttpMethod method, string path, byte[] body, HttpStatusCode expected, Action? meanwhile = null)
    {
        string once = $"{Guid.NewGuid()}";
        RequestSecrets secrets = new(HostApi.Key, once);
        StoredRequest begun = new(secrets.Id, "", secrets.FingerprintOf($"{method} /{path}", body), [1], false);
        using HttpClient http = new();
        foreach (Action? change in (Action?[])[null, meanwhile])
        {
            await EndAsync();
            File.Delete(Path.Combine(Hosted, ".requests.json"));
            await new RequestFile(Hosted, TimeProvider.System).ExecuteAsync(new BeginRequest(begun, Guid.NewGuid()));
            change?.Invoke();
            await StartAsync();
            using HttpRequestMessage request = new(method, new Uri(_fleet.Address, path))
            {
                Headers = { { "Idempotency-Key", once }, { "Authorization", $"Bearer {HostApi.Key}" } },
                Content = new ByteArrayContent(body),
            };
            using HttpResponseMessage answer = await http.SendAsync(request, _token);
            Assert.Equal(expected, answer.StatusCode);
        }
    }

    private async Task StartAsync()
    {
        _fleet = await HostApi.StartAsync(Hosted, _l1.Address);
        _api = new HostApi(_fleet.Address);
    }

    private async Task EndAsync()
    {
        _api.Dispose();
        await _fleet.DisposeAsync();
    }

    private async Task RestartAsync()
    {
        await EndAsync();
        await StartAsync();
    }

    private Task<string> CloudAsync(params string[] words) =>
        HostApi.CloudAsync(["rollup", .. words, "--url", $"{_fleet.Address}"]);

    private async Task<string?> StateAsync() => (await _api.GetAsync(Bakery)).GetProperty("state").GetString();

    private async Task<IEnumerable<string>> UsageAsync() => (await _api.GetAsync("operator/v1/usage")).EnumerateArray()
        .Select(static month => $"{month.GetProperty("rollup")} {month.GetProperty("units")}");
}
