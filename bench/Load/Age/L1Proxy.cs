using System.Text.Json.Nodes;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Cloud.Load.Age;

/// <summary>One L1 on a free loopback port: the made history, and anvil from its end on. It counts requests.</summary>
internal sealed class L1Proxy : IAsyncDisposable
{
    private readonly L1History _history;
    private readonly HttpClient _anvil;
    private readonly WebApplication _server = Loopback.CreateServer();
    private int _requests;

    private L1Proxy(L1History history, Uri anvil) =>
        (_history, _anvil) = (history, new HttpClient { BaseAddress = anvil });

    internal string Address => _server.Urls.First();

    internal int Requests => Volatile.Read(ref _requests);

    /// <summary>Blocks below this height have expired.</summary>
    internal ulong Oldest { get; set; }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _anvil.Dispose();
    }

    internal static async Task<L1Proxy> StartAsync(L1History history, Uri anvil, CancellationToken token)
    {
        L1Proxy proxy = new(history, anvil);
        proxy._server.Run(proxy.HandleAsync);
        await proxy._server.StartAsync(token);
        return proxy;
    }

    private static JsonObject Reply(JsonNode request, string key, JsonNode value) =>
        new() { ["jsonrpc"] = "2.0", ["id"] = request["id"]?.DeepClone(), [key] = value };

    private async Task HandleAsync(HttpContext context)
    {
        Interlocked.Increment(ref _requests);
        CancellationToken token = context.RequestAborted;
        if (HttpMethods.IsGet(context.Request.Method))
        {
            // The Beacon API.
            UriBuilder target =
                new(_anvil.BaseAddress!) { Path = context.Request.Path, Query = context.Request.QueryString.Value };
            await Loopback.ForwardAsync(context, _anvil, target.Uri);
            return;
        }

        JsonNode request = (await JsonNode.ParseAsync(context.Request.Body, cancellationToken: token))!;
        await context.Response.WriteAsJsonAsync(await AnswerAsync(request, token), token);
    }

    private async Task<JsonNode> AnswerAsync(JsonNode request, CancellationToken token)
    {
        string method = $"{request["method"]}";
        JsonNode? first = (request["params"] as JsonArray)?.FirstOrDefault();
        ulong? height = method switch
        {
            "eth_getBlockByNumber" or "eth_getTransactionByHash" => L1History.NumberOf(first),
            "eth_getLogs" => L1History.NumberOf(first?["fromBlock"]),
            _ => null,
        };
        if (height is not { } from || from >= _history.End)
        {
            return await ForwardAsync(request, token);
        }

        if (from < Oldest)
        {
            JsonObject error = new() { ["code"] = L1Failure.Refused.PrunedHistory, ["message"] = "pruned history" };
            return Reply(request, "error", error);
        }

        if (method != "eth_getLogs")
        {
            return (method == "eth_getBlockByNumber" ? _history.BlockOf(from) : _history.FindTransaction(first))
                is { } found ? Reply(request, "result", found) : await ForwardAsync(request, token);
        }

        ulong to = L1History.NumberOf(first!["toBlock"]) ?? ulong.MaxValue;
        JsonArray logs = _history.LogsOf(from, to);
        if (to >= _history.End)
        {
            first["fromBlock"] = L1History.Quantity(_history.End);
            JsonNode newer = await ForwardAsync(request, token);
            if (newer["result"] is not JsonArray more)
            {
                return newer;
            }

            foreach (JsonNode? log in more)
            {
                logs.Add(log?.DeepClone());
            }
        }

        return Reply(request, "result", logs);
    }

    private async Task<JsonNode> ForwardAsync(JsonNode request, CancellationToken token)
    {
        using HttpResponseMessage response = await _anvil.PostAsJsonAsync(_anvil.BaseAddress, request, token);
        return (await response.Content.ReadFromJsonAsync<JsonNode>(token))!;
    }
}
