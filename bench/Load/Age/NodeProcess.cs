using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.Testing;

namespace Cloud.Load.Age;

/// <summary>The program <c>preconf-cloud</c> on a data folder, seen through its public routes.</summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(30);

    private readonly RunningProgram _node;
    private readonly HttpClient _http;
    private readonly string _log;

    /// <param name="data">The data folder. The log is a file beside it.</param>
    /// <param name="l1">L1's address.</param>
    /// <param name="blobs">The archive.</param>
    /// <param name="program">The program with its first arguments; null for this build's node.</param>
    internal NodeProcess(string data, string l1, string blobs, Launch? program = null)
    {
        Address = Loopback.FreeAddress();
        _log = $"{data}.log";
        _http = new HttpClient { BaseAddress = new Uri(Address) };
        Rpc = new HttpJsonRpc(new Uri($"{Address}/rpc"), TimeSpan.FromMinutes(1), 64 << 20, TimeProvider.System);
        program ??= Launch.Node();
        Launch launch = program with
        {
            Arguments = [.. program.Arguments, "--data", data, "--l1", l1, "--blobs", blobs, "--listen", Address],
            Log = _log,
            Variables = new(program.Variables) { ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey },
        };
        _node = launch.Start();
    }

    internal string Address { get; }

    internal Process Process => _node.Process;

    internal HttpJsonRpc Rpc { get; }

    /// <summary>Shuts it down gracefully.</summary>
    public async ValueTask DisposeAsync()
    {
        await _node.StopAsync(StopLimit);
        _node.Dispose();
        _http.Dispose();
        Rpc.Dispose();
    }

    /// <summary>Runs a command of <c>cloud</c> with the key of the made chain's user.</summary>
    internal static Task RunCloudAsync(string log, string[] words, CancellationToken token) =>
        RunCloudAsync(log, ChainTraffic.User, words, token);

    /// <summary>Runs a command of <c>cloud</c> with a key that pays on L1.</summary>
    internal static async Task RunCloudAsync(string log, TestAccount payer, string[] words, CancellationToken token)
    {
        Launch launch = Launch.Cloud(words) with { Log = log };
        launch.Variables["PRECONF_L1_KEY"] = payer.PrivateKey;
        using RunningProgram cloud = launch.Start();
        await cloud.Process.WaitForExitAsync(token).WaitAsync(Patience, TimeProvider.System, token);
        if (cloud.Process.ExitCode != 0)
        {
            throw new InvalidOperationException($"cloud {words[0]} failed; see {log}");
        }
    }

    /// <summary>Waits until its health check says ready, and its replica has followed L1 up to a block.</summary>
    internal Task ReadyAsync(ulong l1Block, CancellationToken token) => UntilAsync(
        "ready",
        async () =>
        {
            using HttpResponseMessage health = await _http.GetAsync(new Uri("/health/ready", UriKind.Relative), token);
            return health.IsSuccessStatusCode && await ReadTipAsync("l1Head", token) >= l1Block;
        },
        token);

    /// <summary>The height of a tip of the Status API; null while there is none.</summary>
    internal async Task<ulong?> ReadTipAsync(string name, CancellationToken token) =>
        (ulong?)(await _http.GetFromJsonAsync<JsonNode>("/api/v1/tips", token))?[name]?["number"];

    /// <summary>Bytes in the managed heap after the last collection.</summary>
    internal async Task<double> ReadHeapAsync(CancellationToken token) => double.Parse(
        (await _http.GetStringAsync(new Uri("/metrics", UriKind.Relative), token)).Split('\n')
            .Single(static line => line.StartsWith("preconf_heap_bytes", StringComparison.Ordinal)).Split(' ')[1],
        CultureInfo.InvariantCulture);

    internal async Task<JsonElement> AskAsync(string method, JsonArray parameters, CancellationToken token) =>
        await Rpc.CallAsync(method, parameters, token);

    internal async Task UntilAsync(string state, Func<Task<bool>> holds, CancellationToken token)
    {
        for (long begin = Stopwatch.GetTimestamp(); !await HoldsAsync(); await Task.Delay(Poll, token))
        {
            if (_node.HasEnded || Stopwatch.GetElapsedTime(begin) > Patience)
            {
                throw new InvalidOperationException(
                    $"the node is not {state}; {_log} ends with: {File.ReadLines(_log).LastOrDefault()}");
            }
        }

        async Task<bool> HoldsAsync()
        {
            try
            {
                return await holds();
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
                return false;
            }
        }
    }
}
