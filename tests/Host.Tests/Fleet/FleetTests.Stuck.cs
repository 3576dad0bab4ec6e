using System.Net;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Fleet;
using Cloud.Gateway.Http;
using Cloud.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Cloud.Host.Tests.Fleet;

public sealed partial class FleetTests
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_move_to_a_host_that_cannot_read_the_blobs_fails_and_nothing_there_says_that_all_is_well()
    {
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using WebApplication emptyBeacon = builder.Build();
        await emptyBeacon.StartAsync(_token);

        byte[] bakery = await DeployAsync("bakery", 701, new GenesisAccount(User.Address, Ether));
        await using RollupFleet source = await StartAsync();
        await using RollupFleet target = await StartInAsync("target", [], new Uri(emptyBeacon.Urls.First()));
        await source.AddAsync("bakery", bakery, isCurrent: true, _token);
        await UntilAsync(async () => await ChainIdAsync(source, "bakery/rpc") == 701);
        await CallAsync(source, "", "eth_sendRawTransaction", Transfer(0).Raw.ToString());

        (int code, _, string errors) = await MoveAsync(source, target);
        using HostApi api = new(target.Address);
        await UntilAsync(() => Task.FromResult(target.Find("bakery")!.Address is not null));
        (HttpStatusCode ready, _) = await api.SendAsync(HttpMethod.Get, "bakery/health/ready", null, null);
        JsonElement balance = await api.CallAsync("bakery/rpc", null, "eth_getBalance", $"{Loader.Address}", "latest");
        (HttpStatusCode account, _) =
            await api.SendAsync(HttpMethod.Get, $"bakery/api/v1/addresses/{Loader.Address}", null, null);
        JsonElement listed = await api.GetAsync($"{HostApi.Rollups}/bakery", OperatorKey);
        Assert.Equal(
            (1, HttpStatusCode.ServiceUnavailable, false, HttpStatusCode.ServiceUnavailable, "stuck"),
            (code, ready, balance.TryGetProperty("result", out _), account, listed.GetProperty("state").GetString()));
        Assert.Contains("blob", errors, StringComparison.OrdinalIgnoreCase);
        foreach (string url in (string[])[$"{target.Address}", $"{target.Address}bakery/"])
        {
            (_, string said, _) = await Launch.Cloud("doctor", "--json")
                .With([("PRECONF_URL", url), ("PRECONF_API_KEY", OperatorKey)])
                .RunAsync(TestContext.Current.CancellationToken);
            Assert.Contains("sync-stuck", said, StringComparison.Ordinal);
        }

        // The rollup rests, and builds a block all the same.
        ulong before = (ulong)DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        (code, _, errors) = await MoveAsync(target, source, "--force");
        Assert.True(code == 0, errors);
        Assert.InRange(source.Find("bakery")!.Replica!.View.Latest.Header.Timestamp, before, ulong.MaxValue);
        Assert.Equal(HttpStatusCode.OK, await StatusOf(source, "bakery/health/ready", null));
    }

    private Task<(int Code, string Output, string Errors)> MoveAsync(
        RollupFleet from, RollupFleet to, params string[] options) =>
        CloudAsync(["rollup", "move", "bakery", "--url", $"{from.Address}", "--to", $"{to.Address}", .. options]);

    private Task<(int Code, string Output, string Errors)> CloudAsync(params string[] words) => Command.RunAsync(
        _folder,
        new Dictionary<string, string?> { ["PRECONF_API_KEY"] = OperatorKey },
        "dotnet",
        [Path.Combine(AppContext.BaseDirectory, "cloud.dll"), .. words]);
}
