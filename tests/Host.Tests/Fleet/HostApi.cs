using System.Net;
using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Transactions;
using Cloud.Fleet;
using Cloud.Harness;
using Cloud.L1.Keys;
using Cloud.Silo.Hosting;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.Configuration;

namespace Cloud.Host.Tests.Fleet;

/// <summary>A client of a process that hosts several rollups.</summary>
/// <param name="address">Where it listens.</param>
/// <param name="hostName">The header Host, as a proxy would pass it on; null for that of the address.</param>
internal sealed class HostApi(Uri address, string? hostName = null) : IDisposable
{
    public const string Key = "the key of the host of all these rollups";
    public const string Rollups = "operator/v1/rollups";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    private readonly HttpClient _http = new() { BaseAddress = address, Timeout = Limit };

    public Uri Address => _http.BaseAddress!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Starts a host in this process. Like the program's, its own plan funds well-known accounts.</summary>
    public static Task<RollupFleet> StartAsync(
        string folder, Uri l1, Action<string>? progress = null, int port = 0, bool dialsPrivate = true,
        IL1Signer? payer = null, string storage = "Local") =>
        RollupFleet.StartAsync(
            new FleetOptions
            {
                Folder = folder,
                Listen = $"http://127.0.0.1:{port}",
                OperatorKey = Key,
                Progress = progress,
                Rollup = new RollupHostOptions
                {
                    DataFolder = "",
                    Listen = "",
                    Plan = FundedAccounts.AddTo(Realistic.Plan with { ProofWindow = 30 }, 2, false),
                    Payer = payer ?? LocalL1.Rich,
                    L1 = [l1],
                    Settings = new ConfigurationBuilder().AddInMemoryCollection(
                    [
                        new("Gateway:Keys:OperatorKey", Key), new("Gateway:Webhooks:AllowPrivateAddresses", "true"),
                        new("Silo:Peers:AllowPrivateAddresses", $"{dialsPrivate}"), new("Silo:GrainStorage", storage),
                        .. Realistic.BatchesOf(Realistic.ShortPlan),
                    ]).Build(),
                },
            },
            Token);

    /// <summary>Runs the CLI with the host's API key, and gives its output.</summary>
    public static Task<string> CloudAsync(string[] words, TestAccount? payer = null) => Command.OutputAsync(
        AppContext.BaseDirectory,
        new Dictionary<string, string?> { ["PRECONF_API_KEY"] = Key, ["PRECONF_L1_KEY"] = payer?.PrivateKey },
        "dotnet",
        ["cloud.dll", .. words]);

    public static async Task UntilAsync(Func<Task<bool>> condition, TimeSpan? pause = null)
    {
        DateTimeOffset end = DateTimeOffset.UtcNow + Limit;
        while (!await condition())
        {
            Assert.True(DateTimeOffset.UtcNow < end, $"The condition did not hold within {Limit}.");
            await Task.Delay(pause ?? TimeSpan.FromMilliseconds(50), Token);
        }
    }

    public static Transaction Transfer(TestAccount from, ulong chainId) => from.Sign(new TransactionFields
    {
        ChainId = chainId,
        To = TestAccount.Of(99).Address,
        Value = 1,
        GasLimit = 21_000,
        MaxFeePerGas = 10_000_000_000,
        MaxPriorityFeePerGas = 1_000_000_000,
    });

    /// <summary>Sends a request. A string is sent as it is, and any other body as JSON.</summary>
    public async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(
        HttpMethod method, string path, object? body = null, string? key = Key, string? once = null)
    {
        using HttpRequestMessage request = new(method, path);
        request.Headers.Host = hostName;
        request.Headers.Add("Idempotency-Key", once is null ? [] : [once]);
        request.Headers.Authorization = key is null ? null : new("Bearer", key);

        // A server that refuses a long body closes the connection while the client still writes.
        request.Headers.ExpectContinue = body is not null;
        request.Content = body switch
        {
            null => null,
            byte[] bytes => new ByteArrayContent(bytes),
            _ => new StringContent(body as string ?? JsonSerializer.Serialize(body), Encoding.UTF8, "application/json"),
        };
        using HttpResponseMessage response = await _http.SendAsync(request, Token);
        return (response.StatusCode, JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(Token)));
    }

    public async Task<JsonElement> GetAsync(string path, string? key = Key)
    {
        (HttpStatusCode status, JsonElement body) = await SendAsync(HttpMethod.Get, path, null, key);
        Assert.True(status == HttpStatusCode.OK, $"{status} {body}");
        return body;
    }

    /// <summary>Asks for a rollup, and does not wait for it.</summary>
    public Task<(HttpStatusCode Status, JsonElement Body)> BeginAsync(object body) =>
        SendAsync(HttpMethod.Post, $"{Rollups}?wait=false", body);

    /// <summary>The whole answer to a JSON-RPC call.</summary>
    public async Task<JsonElement> CallAsync(string url, string? key, string method, params object[] parameters) =>
        (await SendAsync(HttpMethod.Post, url, new { jsonrpc = "2.0", id = 1, method, @params = parameters }, key))
            .Body;

    public void Dispose() => _http.Dispose();
}
