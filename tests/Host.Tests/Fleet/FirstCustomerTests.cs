using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Fleet;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;

namespace Cloud.Host.Tests.Fleet;

[Trait("Category", "EndToEnd")]
public sealed class FirstCustomerTests : IDisposable
{
    private static readonly TestAccount User = TestAccount.Of(41);
    private static readonly string Owner = TestAccount.Of(42).Address.ToString();

    private readonly string _folder = Directory.CreateTempSubdirectory("first-customer-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_empty_host_gives_a_customer_its_first_receipt_within_two_minutes()
    {
        await using LocalL1 l1 =
            await Realistic.StartL1Async(Path.Combine(_folder, "l1"), DateTimeOffset.UtcNow, _token);
        await l1.RunAsync(TimeSpan.FromSeconds(1), _token);
        Stopwatch watch = Stopwatch.StartNew();
        await using RollupFleet fleet = await HostApi.StartAsync(Path.Combine(_folder, "rollups"), l1.Address);
        using HostApi api = new(fleet.Address);

        (HttpStatusCode status, JsonElement created) = await api.SendAsync(HttpMethod.Post, HostApi.Rollups, new
        {
            name = "bakery",
            owner = Owner,
            guardian = Owner,
            provers = Enumerable.Range(50, 3).Select(static i => $"{TestAccount.Of(i).Address}"),
            threshold = 2,
            secondProvers = Enumerable.Range(53, 2).Select(static i => $"{TestAccount.Of(i).Address}"),
            secondThreshold = 1,
            perDay = 500_000,
            alloc = new Dictionary<string, object> { [$"{User.Address}"] = new { balance = "0xde0b6b3a7640000" } },
        });
        Assert.True(status == HttpStatusCode.Created, created.ToString());
        string rpc = created.GetProperty("urls").GetProperty("rpc").GetString()!;
        string key = created.GetProperty("key").GetProperty("secret").GetString()!;
        Transaction transfer = HostApi.Transfer(User, created.GetProperty("chainId").GetUInt64());
        await ResultAsync("eth_sendRawTransaction", transfer.Raw.ToString());
        JsonElement receipt = default;
        await HostApi.UntilAsync(async () => (receipt = await ResultAsync(
            "eth_getTransactionReceipt", transfer.Hash.ToString())).ValueKind == JsonValueKind.Object);

        TimeSpan took = watch.Elapsed;
        TestContext.Current.TestOutputHelper!.WriteLine($"first receipt after {took.TotalSeconds:F1} s");
        Assert.Equal("0x1", receipt.GetProperty("status").GetString());
        Assert.True(took < TimeSpan.FromMinutes(2), $"It took {took}.");

        // The owner gets the tip and the stakes. No account with a well-known key has ETH.
        await HostApi.UntilAsync(async () =>
            !(await ResultAsync("eth_getBalance", Owner, "pending")).ValueEquals("0x0"));
        string known = TestAccount.Of(0).Address.ToString();
        Assert.Equal("0x0", (await ResultAsync("eth_getBalance", known, "latest")).GetString());
        string multicall = Predeploys.Multicall3.Address.ToString();
        Assert.NotEqual("0x", (await ResultAsync("eth_getCode", multicall, "latest")).GetString());
        string validator = (await api.GetAsync("bakery/operator/v1/validators", key))[0].GetString()!;
        JsonElement registered = await api.GetAsync($"bakery/operator/v1/validators/{validator}", key);
        Assert.Equal(Address.Parse(Owner), Address.Parse(registered.GetProperty("withdrawer").GetString()!));

        Assert.Equal(3600, (await api.GetAsync("bakery/peer/genesis.json")).GetProperty("longestRest").GetInt32());

        string proving = $"{await api.GetAsync("bakery/api/v1/proving")}";
        Assert.Contains($"{TestAccount.Of(50).Address}", proving, StringComparison.OrdinalIgnoreCase);
        Assert.Equal("bakery", (await api.GetAsync("bakery/api/v1/network")).GetProperty("name").GetString());
        Assert.Equal(
            [500_000, 50_000],
            (await api.GetAsync("bakery/operator/v1/quotas", key)).EnumerateObject()
                .Select(static one => one.Value.GetProperty("day").GetProperty("quota").GetInt32()));

        // The customer's key spends none of the host's ETH.
        (status, _) = await api.SendAsync(HttpMethod.Post, "bakery/operator/v1/validators", "{}", key);
        Assert.Equal(HttpStatusCode.Forbidden, status);
        (status, _) = await api.SendAsync(HttpMethod.Post, HostApi.Rollups, new { name = "other" }, key);
        Assert.Equal(HttpStatusCode.Unauthorized, status);

        async Task<JsonElement> ResultAsync(string method, params object[] parameters)
        {
            JsonElement answer = await api.CallAsync(rpc, key, method, parameters);
            Assert.True(answer.TryGetProperty("result", out JsonElement result), answer.ToString());
            return result;
        }
    }
}
