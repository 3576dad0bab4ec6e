using System.Net;
using System.Text.Json;
using Cloud.Harness;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.L1;
using Cloud.Silo;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;

namespace Cloud.Host.Tests.Fleet;

[Trait("Category", "EndToEnd")]
public sealed class InterruptedCreationTests : IDisposable
{
    private static readonly UInt256 Ether = 1_000_000_000_000_000_000UL;

    private readonly string _folder = Directory.CreateTempSubdirectory("interrupted-creation-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private readonly int _port = SiloPorts.FindFree();
    private HostProcess? _host;

    public void Dispose()
    {
        _host?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Two_creations_survive_a_kill_at_every_step_pay_once_and_get_chain_ids_of_their_own()
    {
        await using LocalL1 l1 =
            await Realistic.StartL1Async(Path.Combine(_folder, "l1"), DateTimeOffset.UtcNow, _token);
        await l1.RunAsync(TimeSpan.Zero, _token);
        UInt256 before = await BalanceAsync();
        ulong first = await NonceAsync();
        await RestartAsync();
        using HostApi api = new(_host!.Address);
        TestAccount user = TestAccount.Of(40);
        Dictionary<string, object> alloc = new() { [user.Address.ToString()] = new { balance = Ether.ToString() } };
        string file = Path.Combine(_folder, "alloc.json");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(alloc), _token);

        object bakery = new { name = "bakery", committee = 1, alloc, budgetEther = 3 };
        Assert.Equal(HttpStatusCode.Accepted, (await api.BeginAsync(bakery)).Status);
        Task<string> command = Command.OutputAsync(
            _folder,
            new Dictionary<string, string?> { ["PRECONF_API_KEY"] = HostApi.Key },
            "dotnet",
            Path.Combine(AppContext.BaseDirectory, "cloud.dll"),
            "rollup", "create", "brewery", "--committee", "1", "--alloc", file, "--no-predeploys", "--budget", "2.5",
            "--url", _host.Address.ToString());
        JsonElement all = default;
        await HostApi.UntilAsync(async () => command.IsFaulted || ((all = await api.GetAsync(HostApi.Rollups))
            .GetArrayLength() == 2 && all[0].GetProperty("progress").GetProperty("steps").GetInt32() > 0));
        Assert.False(command.IsFaulted, command.Exception?.Message);
        ulong steps = all[0].GetProperty("progress").GetProperty("steps").GetUInt64();

        // Each kill finds a transaction in the mempool, or just mined.
        await l1.RunAsync(TimeSpan.FromSeconds(1), _token);
        for (ulong sent = first; sent < first + steps;)
        {
            await HostApi.UntilAsync(async () => await NonceAsync() > sent);
            _host.KillNow();
            sent = await NonceAsync();
            await RestartAsync();
        }

        string output = await command;
        Assert.Contains("waiting for the creation of bakery", output, StringComparison.Ordinal);
        Assert.Contains($" of {steps})", output, StringComparison.Ordinal);
        Assert.Contains($"{_host.Address}brewery/rpc", output, StringComparison.Ordinal);
        Assert.Equal(first + (2 * steps), await NonceAsync());
        UInt256 spent = before - await BalanceAsync();
        Assert.True(spent > Ether * 4UL && spent <= Ether * 11UL / 2UL, $"{spent} wei");

        await HostApi.UntilAsync(async () => (all = await api.GetAsync(HostApi.Rollups)).EnumerateArray()
            .All(rollup => rollup.GetProperty("state").ValueEquals("running")));
        string key = output.Trim().Split('\n')[^1].Trim();
        string forBakery = HostApi.Transfer(user, all[0].GetProperty("chainId").GetUInt64()).Raw.ToString();
        JsonElement replayed = await api.CallAsync("brewery/rpc", key, "eth_sendRawTransaction", forBakery);
        Assert.Contains("chain", replayed.GetProperty("error").ToString(), StringComparison.OrdinalIgnoreCase);
        JsonElement taken = await api.CallAsync("bakery/rpc", null, "eth_sendRawTransaction", forBakery);
        Assert.True(taken.TryGetProperty("result", out _), taken.ToString());
        string multicall = Settlement.Deployment.Predeploys.Multicall3.Address.ToString();
        JsonElement code = await api.CallAsync("brewery/rpc", key, "eth_getCode", multicall, "latest");
        Assert.Equal("0x", code.GetProperty("result").GetString());
        _host.KillNow();

        async Task<ulong> NonceAsync() =>
            (await l1.Client.GetNonceAsync(LocalL1.Rich.Address, BlockTag.Pending, _token)).Require();

        async Task<UInt256> BalanceAsync() =>
            (await l1.Client.GetBalanceAsync(LocalL1.Rich.Address, BlockTag.Latest, _token)).Require();

        async Task RestartAsync()
        {
            _host?.Dispose();
            string rollups = Path.Combine(_folder, "rollups");
            _host = new HostProcess(
                _folder,
                _port,
                new Dictionary<string, string> { ["Gateway__Keys__OperatorKey"] = HostApi.Key },
                "--rollups", rollups, "--l1", l1.Address.ToString(), "--l1-block", "1s",
                "--slot", "4s", "--chunk", "1s");
            await _host.SaidAsync("Create one");
        }
    }
}
