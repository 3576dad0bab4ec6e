using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Cloud.Cli.Clustering;
using Cloud.Ethereum.Transactions;
using Cloud.Testing;
using Cloud.Testing.L1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cloud.Load;

/// <summary>A silo and two gateways as processes. Checks in real time what they promise to customers.</summary>
internal sealed class TenantsRun(SiloRunOptions options, bool isShort) : IDisposable
{
    private const string ChainId = """{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}""";
    private const string Call = """
        {"jsonrpc":"2.0","id":1,"method":"eth_call","params":[{"to":"0x0000000000000000000000000000000000000004"}]}
        """;

    private static readonly TestAccount User = TestAccount.Of(0);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly string _host = Convert.ToHexString(RandomNumberGenerator.GetBytes(24));
    private readonly string _folder = Directory.CreateTempSubdirectory("preconf-tenants-").FullName;
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };
    private readonly ConcurrentQueue<JsonElement> _events = [];
    private CancellationToken _token;
    private bool _holds = true;

    internal async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        _token = cancellationToken;
        if (await ClusterTables.CreateAsync(options.Database, _token) is { } fault)
        {
            Console.Error.WriteLine($"the database cannot be used: {fault}");
            return 2;
        }

        await using LocalL1 l1 =
            await LocalL1.StartAsync(Path.Combine(_folder, "l1"), DateTimeOffset.UtcNow, cancellationToken: _token);
        l1.StopSaving();

        // The processes inherit it. The receiver is on loopback.
        Environment.SetEnvironmentVariable("Gateway__Webhooks__AllowPrivateAddresses", "true");
        using SiloProcesses processes = new(options, _folder, _host, l1.Address);
        ulong chainId = (await processes.DeployAsync(l1, [User], _token)).Genesis.Chain.ChainId;
        int[] gateways = [0, processes.NewGateway];
        int[] all = [1, .. gateways];
        Array.ForEach(all, processes.Start);
        Console.WriteLine($"logs in {_folder}");
        foreach (int process in all)
        {
            await UntilAsync(async () => processes.AllRun() && await IsReadyAsync(process));
        }

        await CheckKeysAsync(gateways);
        await CheckQuotaAsync(gateways);
        await CheckRateAsync();
        Task webhook = CheckWebhookAsync(processes, gateways);
        await Task.WhenAll(webhook, TransferUntilAsync(webhook, gateways, chainId));
        return _holds ? 0 : 1;
    }

    public void Dispose() => _http.Dispose();

    private void Report(bool holds, string finding)
    {
        _holds &= holds;
        Console.WriteLine($"{(holds ? "ok  " : "FAIL")} {finding}");
    }

    private async Task CheckKeysAsync(int[] gateways)
    {
        (double made, double revoked) = (0, 0);
        for (int round = 0; round < 20; round++)
        {
            (int here, int there) = (gateways[round % 2], gateways[1 - (round % 2)]);
            string key = await MakeKeyAsync(here, new { id = $"key{round}", role = "application" });
            made = Math.Max(made, await TimeAsync(there, key, HttpStatusCode.OK));
            await SendAsync(here, $"DELETE /operator/v1/keys/key{round}", _host);
            revoked = Math.Max(revoked, await TimeAsync(there, key, HttpStatusCode.Unauthorized));
        }

        Report(made < 1000, $"a new key works at the other gateway after at most {made:F0} ms");
        Report(revoked < 1000, $"a deleted key stops there after at most {revoked:F0} ms");
    }

    private async Task<double> TimeAsync(int gateway, string key, HttpStatusCode wanted)
    {
        long start = Stopwatch.GetTimestamp();
        await UntilAsync(async () => (await SendAsync(gateway, "POST /rpc", key, ChainId)).Status == wanted);
        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }

    private async Task CheckQuotaAsync(int[] gateways)
    {
        const int Quota = 5000;
        string key = await MakeKeyAsync(0, new { id = "quota", role = "application", perSecond = 0, perDay = Quota });
        int[] served = await Task.WhenAll(Enumerable.Range(0, 8).Select(async client =>
        {
            int count = 0;
            await UntilAsync(async () =>
            {
                while (true)
                {
                    (HttpStatusCode status, string body) =
                        await SendAsync(gateways[client % 2], "POST /rpc", key, ChainId);
                    if (status != HttpStatusCode.OK)
                    {
                        return body.Contains("quota exceeded", StringComparison.Ordinal);
                    }

                    count++;
                }
            });
            return count;
        }));
        int total = served.Sum();
        Report(Math.Abs(total - Quota) <= Quota / 50, $"both gateways served {total} requests of a quota of {Quota}");
    }

    /// <summary>Short turns with and without a key, so that the machine's noise falls on both.</summary>
    private async Task CheckRateAsync()
    {
        (int warmUp, int groups) = isShort ? (0, 1) : (80, 100);
        string key =
            await MakeKeyAsync(0, new { id = "rate", role = "application", perSecond = 1e9, perDay = 1L << 40 });
        int[,] calls = new int[groups, 2];
        for (int turn = 0; turn < (warmUp + groups) * 4; turn++)
        {
            // Without, with, with, without: a drift cancels.
            int keyed = (turn + 1) / 2 % 2;
            long start = Stopwatch.GetTimestamp();
            int[] counts = await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
            {
                int count = 0;
                while (Stopwatch.GetElapsedTime(start).TotalMilliseconds < 50)
                {
                    string body = (await SendAsync(0, "POST /rpc", keyed == 1 ? key : null, Call)).Body;
                    count += body.Contains("\"result\"", StringComparison.Ordinal) ? 1 : 0;
                }

                return count;
            }));
            if (turn / 4 >= warmUp)
            {
                calls[(turn / 4) - warmUp, keyed] += counts.Sum();
            }
        }

        // A group has 0.1 s of each kind. The median leaves out the groups that other work has hit.
        double ratio = Median(group => (double)calls[group, 1] / calls[group, 0]);
        Report(
            isShort || ratio >= 0.9,
            $"eth_call with a key and a quota has {ratio:P0} of the {Median(group => calls[group, 0]) * 10}/s without");

        double Median(Func<int, double> figure) =>
            Enumerable.Range(0, groups).Select(figure).Order().ElementAt(groups / 2);
    }

    private async Task CheckWebhookAsync(SiloProcesses processes, int[] gateways)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication receiver = builder.Build();
        receiver.Urls.Add("http://127.0.0.1:0");
        receiver.MapPost("/", async (HttpRequest request) =>
            _events.Enqueue(await request.ReadFromJsonAsync<JsonElement>()));
        await receiver.StartAsync(_token);
        string hook = JsonSerializer.Serialize(new { id = "books", url = receiver.Urls.Single() });
        await SendAsync(0, "POST /operator/v1/webhooks", _host, hook);
        foreach (int gateway in gateways)
        {
            await Task.Delay(options.Every, _token);
            await processes.SufferAsync(SiloFault.Kill, gateway, _token);
            await UntilAsync(() => IsReadyAsync(gateway));
        }

        int seen = _events.Count;
        await UntilAsync(() => Task.FromResult(_events.Count > seen + 20));
        JsonElement[] all = [.. _events];
        JsonElement[] once = [.. all.DistinctBy(one => one.GetRawText())];
        string[][] ids = [.. once.Select(one => one.GetProperty("id").GetString()!.Split('-'))];
        int holders = ids.DistinctBy(id => id[0]).Count();
        Report(
            holders > 1 && ids.Select(id => id[1]).SequenceEqual(Enumerable.Range(1, ids.Length).Select(n => $"{n}")),
            $"{once.Length} events in order from {holders} lease holders; {all.Length - once.Length} came twice");

        // The chain says which events there must be. A busy gateway can skip flashblocks, but no block.
        JsonElement[] chunks = DataOf("chunk");

        // Blocks that began before the webhook existed first show with a later state, so they say nothing of order.
        long first = NumberOf(chunks.First(one => one.GetProperty("state").ValueEquals("building")));
        long[] blocks = [.. chunks.Select(NumberOf).Where(number => number >= first).Distinct()];
        int gaps = blocks.Zip(blocks.Skip(1)).Count(pair => pair.Second != pair.First + 1);
        JsonElement[] flashblocks = DataOf("flashblock");
        int twice = flashblocks.Length - flashblocks.DistinctBy(PlaceOf).Count();
        Report(
            blocks.Length > 10 && gaps == 0 && twice == 0,
            $"{blocks.Length} blocks, {gaps} missing or out of order; {twice} flashblocks under two ids");

        static long NumberOf(JsonElement chunk) => chunk.GetProperty("block").GetProperty("number").GetInt64();

        static string PlaceOf(JsonElement flashblock) =>
            $"{flashblock.GetProperty("slot")} {flashblock.GetProperty("index")} {flashblock.GetProperty("hash")}";

        JsonElement[] DataOf(string name) =>
            [.. once.Where(one => one.GetProperty("event").ValueEquals(name)).Select(one => one.GetProperty("data"))];
    }

    /// <summary>An idle chain has few events. Both gateways get each transfer, since one may be down.</summary>
    private async Task TransferUntilAsync(Task end, int[] gateways, ulong chainId)
    {
        for (ulong nonce = 0; !end.IsCompleted; await Task.Delay(250, _token))
        {
            Transaction transfer = User.Sign(new TransactionFields
            {
                ChainId = chainId, Nonce = nonce, To = User.Address, GasLimit = 21_000, MaxFeePerGas = 10_000_000_000,
            });
            string body =
                $$"""{"jsonrpc":"2.0","id":1,"method":"eth_sendRawTransaction","params":["{{transfer.Raw}}"]}""";
            bool[] isAnswered = await Task.WhenAll(gateways.Select(gateway => IsOkAsync(gateway, "POST /rpc", body)));
            nonce += isAnswered.Contains(true) ? 1UL : 0;
        }
    }

    private async Task<string> MakeKeyAsync(int gateway, object key) => JsonElement
        .Parse((await SendAsync(gateway, "POST /operator/v1/keys", _host, JsonSerializer.Serialize(key))).Body)
        .GetProperty("secret").GetString()!;

    private Task<bool> IsReadyAsync(int process) => IsOkAsync(process, "GET /health/ready", null);

    private async Task<bool> IsOkAsync(int process, string route, string? body)
    {
        try
        {
            return (await SendAsync(process, route, null, body)).Status == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            // It is killed, or does not listen yet.
            return false;
        }
    }

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        long start = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(start) > Timeout)
            {
                throw new TimeoutException($"The cluster did not get there within {Timeout}; see {_folder}.");
            }

            await Task.Delay(20, _token);
        }
    }

    private async Task<(HttpStatusCode Status, string Body)> SendAsync(
        int process, string route, string? key, string? body = null)
    {
        string[] parts = route.Split(' ');
        using HttpRequestMessage request = new(new(parts[0]), $"http://127.0.0.1:{options.Port + process}{parts[1]}");
        if (key is not null)
        {
            // The client shares the cores with the gateway, so it does no more for a key than it must.
            request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {key}");
        }

        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await _http.SendAsync(request, _token);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(_token));
    }
}
