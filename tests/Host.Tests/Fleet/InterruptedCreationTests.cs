using System.Net;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.Testing;

namespace Cloud.Host.Tests.Fleet;

[Trait("Category", "EndToEnd")]
public sealed class InterruptedCreationTests
{
    private static readonly UInt256 Ether = 1_000_000_000_000_000_000UL;

    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Long")]
    public async Task Two_creations_survive_a_kill_at_every_step_pay_once_and_get_chain_ids_of_their_own()
    {
        await using KilledHost host = await KilledHost.CreateAsync(TimeSpan.Zero);
        UInt256 before = await host.BalanceAsync();
        ulong first = await host.NonceAsync();
        await host.RestartAsync();
        using HostApi api = new(host.Address);
        TestAccount user = TestAccount.Of(40);
        Dictionary<string, object> alloc = new() { [user.Address.ToString()] = new { balance = Ether.ToString() } };
        string file = Path.Combine(host.Folder, "alloc.json");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(alloc), _token);

        object bakery = new { name = "bakery", committee = 1, alloc, budgetEther = 3 };
        Assert.Equal(HttpStatusCode.Accepted, (await api.BeginAsync(bakery)).Status);
        Task<string> command = Command.OutputAsync(
            host.Folder,
            new Dictionary<string, string?> { ["PRECONF_API_KEY"] = HostApi.Key },
            "dotnet",
            Path.Combine(AppContext.BaseDirectory, "cloud.dll"),
            "rollup", "create", "brewery", "--committee", "1", "--alloc", file, "--no-predeploys", "--budget", "2.5",
            "--url", host.Address.ToString());
        JsonElement all = default;
        await HostApi.UntilAsync(async () => command.IsFaulted || ((all = await api.GetAsync(HostApi.Rollups))
            .GetArrayLength() == 2 && all[0].GetProperty("progress").GetProperty("steps").GetInt32() > 0));
        Assert.False(command.IsFaulted, command.Exception?.Message);
        ulong steps = all[0].GetProperty("progress").GetProperty("steps").GetUInt64();

        // Each kill finds a transaction in the mempool, or just mined.
        await host.L1.RunAsync(TimeSpan.FromSeconds(1), _token);
        for (ulong sent = first; sent < first + steps;)
        {
            await HostApi.UntilAsync(async () => await host.NonceAsync() > sent);
            host.KillNow();
            sent = await host.NonceAsync();
            await host.RestartAsync();
        }

        string output = await command;
        Assert.Contains("waiting for the creation of bakery", output, StringComparison.Ordinal);
        Assert.Contains($" of {steps})", output, StringComparison.Ordinal);
        Assert.Contains($"{host.Address}brewery/rpc", output, StringComparison.Ordinal);
        Assert.Equal(first + (2 * steps), await host.NonceAsync());
        UInt256 spent = before - await host.BalanceAsync();
        Assert.True(spent > Ether * 4UL && spent <= Ether * 11UL / 2UL, $"{spent} wei");

        await HostApi.UntilAsync(async () => (all = await api.GetAsync(HostApi.Rollups)).EnumerateArray()
            .All(rollup => rollup.GetProperty("state").ValueEquals("running")));
        string key = output.Trim().Split('\n')[^1].Trim();
        string forBakery = HostApi.Transfer(user, all[0].GetProperty("chainId").GetUInt64()).Raw.ToString();
        JsonElement replayed = await api.CallAsync("brewery/rpc", key, "eth_sendRawTransaction", forBakery);
        Assert.Contains("chain", replayed.GetProperty("error").ToString(), StringComparison.OrdinalIgnoreCase);
        JsonElement taken = await api.CallAsync("bakery/rpc", null, "eth_sendRawTransaction", forBakery);
        Assert.True(taken.TryGetProperty("result", out _), taken.ToString());
        string multicall = Predeploys.Multicall3.Address.ToString();
        JsonElement code = await api.CallAsync("brewery/rpc", key, "eth_getCode", multicall, "latest");
        Assert.Equal("0x", code.GetProperty("result").GetString());
        host.KillNow();
    }
}
