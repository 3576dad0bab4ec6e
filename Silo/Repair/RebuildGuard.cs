using Microsoft.AspNetCore.Http;

namespace Cloud.Silo.Repair;

/// <summary>Refuses JSON-RPC while a repair rebuilds the chain, whose newest block is then an old one.</summary>
internal static class RebuildGuard
{
    private const string Message = "The node is rebuilding its chain from L1. Retry later, or use another gateway.";

    /// <summary>Health, metrics, the operator's API and the streams of events stay open.</summary>
    internal static RequestDelegate Before(RequestDelegate next, NodeRepair repair) => context =>
    {
        HttpRequest request = context.Request;
        bool isRpc = HttpMethods.IsPost(request.Method)
            ? !request.Path.StartsWithSegments("/operator", StringComparison.Ordinal)
            : request.Headers.Upgrade.Count > 0
                && request.Path.Value?.Contains("/events", StringComparison.Ordinal) != true;
        if (!isRpc || repair.Replaced.IsEmpty)
        {
            return next(context);
        }

        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        context.Response.Headers.RetryAfter = "5";
        context.Response.ContentType = "application/json";
        return context.Response.WriteAsync(
            $$$"""{"jsonrpc":"2.0","id":null,"error":{"code":-32000,"message":"{{{Message}}}"}}""",
            context.RequestAborted);
    };
}
