using Cloud.Gateway.Status;
using Cloud.Replica.Node;
using Microsoft.AspNetCore.Http;

namespace Cloud.Silo.Repair;

/// <summary>Refuses questions about the chain until the replica has caught up with L1: its answers are old.</summary>
internal static class RebuildGuard
{
    private const string Message = "The node is rebuilding its chain from L1. Retry later, or use another gateway.";

    // The other resources of the status API describe this node, and show how far it is.
    private static readonly PathString[] Stateful =
        ["/api/v1/addresses", "/api/v1/transactions", "/api/v1/blocks", "/api/v1/search"];

    /// <summary>Health, metrics, peers, the operator's API and the streams of events stay open.</summary>
    internal static RequestDelegate Before(RequestDelegate next, ReplicaNode replica) => context =>
        replica.Synced.IsCompleted ? next(context)
        : IsRpc(context.Request) ? RefuseRpcAsync(context)
        : Array.Exists(Stateful, context.Request.Path.StartsWithSegments)
            ? Problems.WriteAsync(context, Problems.NotReady(Message))
        : next(context);

    private static bool IsRpc(HttpRequest request) => HttpMethods.IsPost(request.Method)
        ? !request.Path.StartsWithSegments("/operator", StringComparison.Ordinal)
        : (request.Headers.Upgrade.Count > 0 || HttpMethods.IsConnect(request.Method))
            && !request.Path.StartsWithSegments("/peer", StringComparison.Ordinal)
            && request.Path.Value?.Contains("/events", StringComparison.Ordinal) != true;

    private static Task RefuseRpcAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        context.Response.Headers.RetryAfter = "5";
        context.Response.ContentType = "application/json";
        return context.Response.WriteAsync(
            $$$"""{"jsonrpc":"2.0","id":null,"error":{"code":-32000,"message":"{{{Message}}}"}}""",
            context.RequestAborted);
    }
}
