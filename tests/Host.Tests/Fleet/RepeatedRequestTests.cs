using System.Net;
using System.Text.Json;
using Cloud.Protocol.Primitives;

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
        (HttpStatusCode status, JsonElement created) = await RepeatAsync(HostApi.Rollups, bakery, "creation");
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

        (status, JsonElement registered) = await RepeatAsync(Validators, "{}", "stake");
        Assert.True(status == HttpStatusCode.OK, $"{registered}");
        UInt256 spent = before - await host.BalanceAsync();
        Assert.True(spent > stake && spent < stake * 2UL, $"{spent} wei");
        Assert.Equal(nonce + 1, await host.NonceAsync());
        string?[] hosted = [.. (await api.GetAsync(Validators)).EnumerateArray().Select(static one => one.GetString())];
        Assert.Equal(2, hosted.Length);
        Assert.Contains(registered.GetProperty("validator").GetString(), hosted);

        // The host's own answer has survived too, with a secret that its file does not show.
        Assert.Equal($"{created}", $"{(await RepeatAsync(HostApi.Rollups, bakery, "creation")).Body}");
        JsonElement outcome = await api.GetAsync("operator/v1/requests/creation");
        Assert.Equal($"{created.GetProperty("key")}", $"{outcome.GetProperty("answer").GetProperty("key")}");
        Assert.DoesNotContain(
            created.GetProperty("key").GetProperty("secret").GetString()!,
            await File.ReadAllTextAsync(Path.Combine(host.Folder, "rollups", ".requests.json"), _token),
            StringComparison.Ordinal);
        host.KillNow();

        async Task<(HttpStatusCode Status, JsonElement Body)> RepeatAsync(string path, object body, string once)
        {
            (HttpStatusCode Status, JsonElement Body) reply = default;
            await HostApi.UntilAsync(
                async () => (reply = await api.SendAsync(HttpMethod.Post, path, body, once: once)).Status
                    is not (HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable),
                TimeSpan.FromMilliseconds(500));
            return reply;
        }
    }
}
