using System.Net;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Fleet;

namespace Cloud.Host.Tests.Fleet;

/// <summary>Requests with an idempotency key, at a host that is killed.</summary>
[Trait("Category", "EndToEnd")]
public sealed class RepeatedRequestTests
{
    private const string Validators = "bakery/operator/v1/validators";

    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_stake_is_paid_once_although_the_host_is_killed_between_the_payment_and_the_answer()
    {
        await using KilledHost host = await KilledHost.CreateAsync(TimeSpan.FromSeconds(1));
        await host.RestartAsync();
        using HostApi api = new(host.Address);
        object bakery = new { name = "bakery", committee = 1, predeploys = false };
        (HttpStatusCode status, JsonElement created) = await RepeatAsync(api, HostApi.Rollups, bakery, "creation");
        Assert.True(status == HttpStatusCode.Created, $"{created}");
        UInt256 stake = UInt256.Parse((await api.GetAsync($"{Validators}/price")).GetProperty("stakeWei").GetString()!);
        (UInt256 before, ulong nonce) = (await host.BalanceAsync(), await host.NonceAsync());

        // L1 makes no block until the host is dead, so the request cannot be answered.
        await host.L1.RunAsync(TimeSpan.Zero, _token);
        Task lost = api.SendAsync(HttpMethod.Post, Validators, "{}", once: "stake");
        await HostApi.UntilAsync(async () => await host.NonceAsync() > nonce);
        host.KillNow();
        await Assert.ThrowsAsync<HttpRequestException>(() => lost);
        await host.L1.RunAsync(TimeSpan.FromSeconds(1), _token);
        await host.RestartAsync();

        (status, JsonElement registered) = await RepeatAsync(api, Validators, "{}", "stake");
        Assert.True(status == HttpStatusCode.OK, $"{registered}");
        UInt256 spent = before - await host.BalanceAsync();
        Assert.True(spent > stake && spent < stake * 2UL, $"{spent} wei");
        Assert.Equal(nonce + 1, await host.NonceAsync());
        string?[] hosted = [.. (await api.GetAsync(Validators)).EnumerateArray().Select(static one => one.GetString())];
        Assert.Equal(2, hosted.Length);
        Assert.Contains(registered.GetProperty("validator").GetString(), hosted);

        // The host's own answer has survived too, with a secret that its file does not show.
        Assert.Equal($"{created}", $"{(await RepeatAsync(api, HostApi.Rollups, bakery, "creation")).Body}");
        JsonElement outcome = await api.GetAsync("operator/v1/requests/creation");
        Assert.Equal($"{created.GetProperty("key")}", $"{outcome.GetProperty("answer").GetProperty("key")}");
        Assert.DoesNotContain(
            created.GetProperty("key").GetProperty("secret").GetString()!,
            await File.ReadAllTextAsync(Path.Combine(host.Folder, "rollups", ".requests.json"), _token),
            StringComparison.Ordinal);
        host.KillNow();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Each_route_that_pays_or_removes_has_one_effect_although_the_host_is_killed_after_each_payment()
    {
        await using KilledHost host = await KilledHost.CreateAsync(TimeSpan.FromSeconds(1));
        await host.RestartAsync();
        using HostApi api = new(host.Address);

        // InterruptedCreationTests kills it after each of the other steps of a creation.
        object bakery = new { name = "bakery", committee = 2, predeploys = false, epochSlots = 2, proofWindow = 8 };
        JsonElement created = await PayAsync(HostApi.Rollups, bakery, kills: 1);
        Assert.Equal("admin", $"{created.GetProperty("key").GetProperty("id")}");
        string leaving = $"{Validators}/{(await api.GetAsync(Validators))[0]}";
        ulong nonce = await host.NonceAsync();

        Assert.Equal("exiting", $"{(await PayAsync($"{leaving}/exit", null, kills: 1)).GetProperty("status")}");
        Assert.Equal(nonce + 1, await host.NonceAsync());

        // Three keys and the stake.
        string[] peers = [$"{host.Address}bakery"];
        object guest = new { peers, rollup = created.GetProperty("rollup"), withdrawer = $"0x{new string('2', 40)}" };
        await PayAsync($"{HostApi.Rollups}/guest/join?wait=false", guest, kills: 4);
        await HostApi.UntilAsync(async () =>
            (await api.SendAsync(HttpMethod.Get, "guest/operator/v1/validators/payments")).Body
                is { ValueKind: JsonValueKind.Array } owners && owners.GetArrayLength() == 1);
        Assert.Equal(nonce + 5, await host.NonceAsync());

        await HostApi.UntilAsync(async () =>
            (await api.SendAsync(HttpMethod.Get, leaving)).Body.TryGetProperty("withdrawableAt", out JsonElement at)
            && at.ValueKind == JsonValueKind.String && at.GetDateTimeOffset() < await host.L1.HeadTimeAsync(_token));
        Assert.Equal("none", $"{(await PayAsync($"{leaving}/withdraw", null, kills: 1)).GetProperty("status")}");
        Assert.Equal(nonce + 6, await host.NonceAsync());

        // The host dies while it drains. StopAndRemovalTests has the files of a death at each later step.
        string requests = Path.Combine(host.Folder, "rollups", ".requests.json");
        long length = new FileInfo(requests).Length;
        Task lost = RepeatAsync(api, $"{HostApi.Rollups}/bakery/stop", null, "stop");
        await HostApi.UntilAsync(() => Task.FromResult(new FileInfo(requests).Length > length));
        await KillAsync(lost);
        JsonElement stopped = (await RepeatAsync(api, $"{HostApi.Rollups}/bakery/stop", null, "stop")).Body;
        Assert.True(stopped.TryGetProperty("state", out JsonElement state) && $"{state}" == "stopped", $"{stopped}");
        await KillAsync(Task.CompletedTask);

        await RemoveAsync(HttpMethod.Delete, $"{HostApi.Rollups}/bakery");
        Assert.Equal(1, (await api.GetAsync("operator/v1/removed")).GetArrayLength());

        object mill = new { name = "mill", committee = 1, predeploys = false };
        await PayAsync($"{HostApi.Rollups}?wait=false", mill, kills: 1);
        await RemoveAsync(HttpMethod.Post, $"{HostApi.Rollups}/mill/cancel");
        host.KillNow();

        // It dies once when it has stored the request, and once when it has set the folder aside.
        async Task RemoveAsync(HttpMethod method, string path)
        {
            string hosted = Path.Combine(host.Folder, "rollups");
            (string once, int before) = ($"{Guid.NewGuid()}", RemovedRollup.AllIn(hosted).Count());
            length = new FileInfo(requests).Length;
            Func<bool>[] steps =
                [() => new FileInfo(requests).Length > length, () => RemovedRollup.AllIn(hosted).Count() > before];
            foreach (Func<bool> hasPassed in steps)
            {
                Task attempt = SendAsync();
                await HostApi.UntilAsync(() => Task.FromResult(hasPassed()), TimeSpan.FromMilliseconds(1));
                await KillAsync(attempt);
            }

            await SendAsync();
            Assert.Equal(before + 1, RemovedRollup.AllIn(hosted).Count());

            async Task SendAsync()
            {
                using HttpClient http = new() { BaseAddress = host.Address };
                http.DefaultRequestHeaders.Authorization = new("Bearer", HostApi.Key);
                http.DefaultRequestHeaders.Add("Idempotency-Key", once);
                await HostApi.UntilAsync(
                    async () =>
                    {
                        using HttpRequestMessage request = new(method, path);
                        using HttpResponseMessage answer = await http.SendAsync(request, _token);
                        return answer.IsSuccessStatusCode;
                    },
                    TimeSpan.FromMilliseconds(500));
            }
        }

        async Task<JsonElement> PayAsync(string path, object? body, int kills)
        {
            string once = $"{Guid.NewGuid()}";
            for (ulong sent = await host.NonceAsync(), last = sent + (ulong)kills; sent < last; sent++)
            {
                Task attempt = RepeatAsync(api, path, body, once);
                await HostApi.UntilAsync(async () => await host.NonceAsync() > sent);
                await KillAsync(attempt);
            }

            (HttpStatusCode status, JsonElement answer) = await RepeatAsync(api, path, body, once);
            Assert.True(status < HttpStatusCode.Ambiguous, $"{path}: {answer}");
            return answer;
        }

        async Task KillAsync(Task attempt)
        {
            host.KillNow();
            await attempt.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await host.RestartAsync();
        }
    }

    private static async Task<(HttpStatusCode Status, JsonElement Body)> RepeatAsync(
        HostApi api, string path, object? body, string once)
    {
        (HttpStatusCode Status, JsonElement Body) reply = default;
        await HostApi.UntilAsync(
            async () => (reply = await api.SendAsync(HttpMethod.Post, path, body, once: once)).Status
                is not HttpStatusCode.ServiceUnavailable && !$"{reply.Body}".Contains("/problems/in-progress"),
            TimeSpan.FromMilliseconds(500));
        return reply;
    }
}
