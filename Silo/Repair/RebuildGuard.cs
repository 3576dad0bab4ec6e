using System.Text.Json;
using Cloud.Gateway.Status;
using Cloud.Replica.Node;
using Microsoft.AspNetCore.Http;

namespace Cloud.Silo.Repair;

/// <summary>Refuses questions about the chain until the replica has caught up with L1: its answers are old.</summary>
internal static class RebuildGuard
{
    private const string Message = "The node is rebuilding its chain from L1. Retry later, or use another gateway.";

    // In bytes. A monitor's question is far shorter.
    private const int MaxProbe = 1024;

    // These describe the node, and not the chain.
    private static readonly string[] Probes =
        ["eth_syncing", "eth_chainId", "net_version", "net_listening", "net_peerCount", "web3_clientVersion"];

    // The other resources of the status API describe this node, and show how far it is.
    private static readonly PathString[] Stateful =
        ["/api/v1/addresses", "/api/v1/transactions", "/api/v1/blocks", "/api/v1/search"];

    /// <summary>Health, metrics, peers, the operator's API and the streams of events stay open.</summary>
    internal static RequestDelegate Before(RequestDelegate next, ReplicaNode replica) => context =>
        replica.Synced.IsCompleted ? next(context)
        : IsRpc(context.Request) ? GuardRpcAsync(context, next)
        : Array.Exists(Stateful, context.Request.Path.StartsWithSegments)
            ? Problems.WriteAsync(context, Problems.NotReady(Message))
        : next(context);

    private static bool IsRpc(HttpRequest request) => HttpMethods.IsPost(request.Method)
        ? !request.Path.StartsWithSegments("/operator", StringComparison.Ordinal)
        : (request.Headers.Upgrade.Count > 0 || HttpMethods.IsConnect(request.Method))
            && !request.Path.StartsWithSegments("/peer", StringComparison.Ordinal)
            && request.Path.Value?.Contains("/events", StringComparison.Ordinal) != true;

    private static async Task GuardRpcAsync(HttpContext context, RequestDelegate next)
    {
        string id = "null";
        if (context.Request.ContentLength is > 0 and <= MaxProbe)
        {
            byte[] body = new byte[context.Request.ContentLength.Value];
            await context.Request.Body.ReadExactlyAsync(body, context.RequestAborted).ConfigureAwait(false);
            (string? method, id) = Read(body);
            if (Probes.Contains(method))
            {
                context.Request.Body = new MemoryStream(body);
                await next(context).ConfigureAwait(false);
                return;
            }
        }

        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        context.Response.Headers.RetryAfter = "5";
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(
            $$$"""{"jsonrpc":"2.0","id":{{{id}}},"error":{"code":-32000,"message":"{{{Message}}}"}}""",
            context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>The method of a single request, and its id as JSON.</summary>
    private static (string? Method, string Id) Read(byte[] body)
    {
        try
        {
            Request? request = JsonSerializer.Deserialize<Request>(body, JsonSerializerOptions.Web);
            return (request?.Method, request?.Id?.GetRawText() ?? "null");
        }
        catch (JsonException)
        {
            // A batch, or no request at all: it gets the same refusal.
            return (null, "null");
        }
    }

    private sealed record Request(string? Method, JsonElement? Id);
}
