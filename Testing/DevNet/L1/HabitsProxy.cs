using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Http;
using Cloud.L1.JsonRpc;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cloud.Testing.L1;

/// <summary>Stands before anvil on a free loopback port, and gives it forks, slots and an expiring history.</summary>
internal sealed class HabitsProxy : IAsyncDisposable
{
    private readonly AnvilProcess _anvil;
    private readonly WebApplication _server;
    private readonly HttpClient _http = new();
    private readonly ForkedHeaders _headers;
    private readonly BeaconNode _beacon;
    private volatile L1Habits _habits;

    private HabitsProxy(AnvilProcess anvil, L1Habits habits, BeaconNode beacon, WebApplication server)
    {
        _anvil = anvil;
        _beacon = beacon;
        _habits = habits;
        _server = server;
        _headers = new ForkedHeaders(anvil.Rpc, () => _habits);
    }

    public Uri Address => new(_server.Urls.First());

    public L1Habits Habits
    {
        get => _habits;
        set => _habits = value;
    }

    /// <summary>The hexadecimal number of the block at which finality has stopped; null while it goes on.</summary>
    public string? LastFinal { get; set; }

    public static Task<HabitsProxy> StartAsync(
        AnvilProcess anvil, L1Habits habits, CancellationToken cancellationToken) =>
        StartAsync(anvil, habits, port: 0, cancellationToken);

    public static async Task<HabitsProxy> StartAsync(
        AnvilProcess anvil, L1Habits habits, int port, CancellationToken cancellationToken)
    {
        // Anvil keeps to no grid of slots, and makes a new block 0 at each start. So each second is a slot.
        BeaconNodeOptions slots = new()
        {
            Execution = anvil.Address,
            GenesisTime = 1,
            SecondsPerSlot = 1,
            RetentionSlots = uint.MaxValue,
        };
        BeaconNode beacon = await BeaconNode.StartAsync(slots, cancellationToken).ConfigureAwait(false);
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port));
        HabitsProxy proxy = new(anvil, habits, beacon, builder.Build());
        proxy._server.Run(proxy.HandleAsync);

        // After a restart, clients ask for blocks by the hashes that they were shown before.
        await proxy.ShowBlockAsync("eth_getBlockByNumber", "latest", cancellationToken).ConfigureAwait(false);
        await proxy._server.StartAsync(cancellationToken).ConfigureAwait(false);
        return proxy;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync().ConfigureAwait(false);
        await _beacon.DisposeAsync().ConfigureAwait(false);
        _http.Dispose();
    }

    private static JsonObject Reply(JsonObject request, string key, JsonNode? value) =>
        new() { ["jsonrpc"] = "2.0", ["id"] = request["id"]?.DeepClone(), [key] = value };

    private static JsonObject Error(JsonObject request, long code, string message) =>
        Reply(request, "error", new JsonObject { ["code"] = code, ["message"] = message });

    private async Task HandleAsync(HttpContext context)
    {
        CancellationToken aborted = context.RequestAborted;
        if (HttpMethods.IsGet(context.Request.Method))
        {
            UriBuilder target =
                new(_beacon.Address) { Path = context.Request.Path, Query = context.Request.QueryString.Value };
            using HttpResponseMessage answer = await _http.GetAsync(target.Uri, aborted).ConfigureAwait(false);
            context.Response.StatusCode = (int)answer.StatusCode;
            context.Response.ContentType = answer.Content.Headers.ContentType?.ToString();
            await answer.Content.CopyToAsync(context.Response.Body, aborted).ConfigureAwait(false);
            return;
        }

        JsonNode reply;
        try
        {
            JsonNode? body =
                await JsonNode.ParseAsync(context.Request.Body, cancellationToken: aborted).ConfigureAwait(false);
            reply = body is JsonArray batch
                ? new JsonArray(await Task.WhenAll(batch.Select(Answer)).ConfigureAwait(false))
                : await Answer(body).ConfigureAwait(false);
        }
        catch (JsonException)
        {
            reply = Error([], -32700, "parse error");
        }

        await context.Response.WriteAsJsonAsync(reply, aborted).ConfigureAwait(false);

        Task<JsonNode> Answer(JsonNode? call) => AnswerAsync(call, aborted);
    }

    private async Task<JsonNode> AnswerAsync(JsonNode? call, CancellationToken cancellationToken)
    {
        if (call is not JsonObject request)
        {
            return Error([], -32600, "invalid request");
        }

        _headers.ToReal(request["params"]);
        HoldFinality(request["params"] as JsonArray ?? []);
        string? method = request["method"]?.ToString();
        JsonNode? first = request["params"] is JsonArray { Count: > 0 } parameters ? parameters[0] : null;
        if (method == "debug_getRawHeader")
        {
            JsonObject? block = await FindBlockAsync(first, cancellationToken).ConfigureAwait(false);
            return _habits.ServesRawHeaders
                ? Reply(request, "result", block is null ? null : Hex.Encode(_headers.Encode(block)))
                : Error(request, L1Failure.Refused.MethodNotFound, $"the method {method} does not exist");
        }

        using HttpResponseMessage response =
            await _http.PostAsJsonAsync(_anvil.Address, request, cancellationToken).ConfigureAwait(false);
        JsonObject reply =
            (await response.Content.ReadFromJsonAsync<JsonObject>(cancellationToken).ConfigureAwait(false))!;
        JsonNode? result = reply["result"];
        JsonNode? oldest = _habits.HistoryBlocks is null ? null : method switch
        {
            "eth_getBlockByNumber" or "eth_getBlockByHash" => result?["number"],
            "ots_getBlockDetails" or "ots_getBlockDetailsByHash" => result?["block"]?["number"],
            "eth_getBlockReceipts" => (await FindBlockAsync(first, cancellationToken).ConfigureAwait(false))?["number"],
            "eth_getTransactionByHash" or "eth_getTransactionReceipt" => result?["blockNumber"],
            "eth_getLogs" when (first as JsonObject)?["blockHash"] is { } hash =>
                (await FindBlockAsync(hash, cancellationToken).ConfigureAwait(false))?["number"],
            "eth_getLogs" => (first as JsonObject)?["fromBlock"],
            _ => null,
        };
        if (ForkedHeaders.NumberOf(oldest) is { } number
            && number + _habits.HistoryBlocks <= await HeightAsync(cancellationToken).ConfigureAwait(false))
        {
            return Error(request, L1Failure.Refused.PrunedHistory, "pruned history unavailable");
        }

        await _headers.ShowAsync(result, cancellationToken).ConfigureAwait(false);
        return reply;
    }

    /// <summary>The height of the newest block.</summary>
    public async Task<ulong> HeightAsync(CancellationToken cancellationToken) =>
        (ulong)UInt256.Parse(
            (await _anvil.AskAsync("eth_blockNumber", [], cancellationToken).ConfigureAwait(false)).GetString()!);

    private void HoldFinality(JsonArray parameters)
    {
        for (int i = 0; LastFinal is { } last && i < parameters.Count; i++)
        {
            if (parameters[i] is JsonValue tag && tag.ToString() is "finalized" or "safe")
            {
                parameters[i] = last;
            }
        }
    }

    private Task<JsonObject?> FindBlockAsync(JsonNode? name, CancellationToken cancellationToken)
    {
        string text = name?.ToString() ?? "latest";
        return ShowBlockAsync(
            text.Length == 66 ? "eth_getBlockByHash" : "eth_getBlockByNumber", text, cancellationToken);
    }

    private async Task<JsonObject?> ShowBlockAsync(string method, string name, CancellationToken cancellationToken)
    {
        JsonElement? answer =
            await _anvil.Rpc.CallAsync(method, [name, false], cancellationToken).OrNullAsync().ConfigureAwait(false);
        JsonObject? block = answer is { } found ? JsonObject.Create(found) : null;
        await _headers.ShowAsync(block, cancellationToken).ConfigureAwait(false);
        return block;
    }
}
