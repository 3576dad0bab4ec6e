using System.Net.WebSockets;
using Cloud.Consensus.Ports;
using Cloud.Gateway.Http;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace Cloud.Silo.Peering;

/// <summary>Accepts links at <c>/peer</c>.</summary>
internal sealed class PeerEndpoint(
    PeerSettings settings,
    IPeerRouter router,
    WebSocketDoor door,
    KeyOptions keys,
    LimitOptions limits,
    IHostApplicationLifetime lifetime,
    TimeProvider time)
{
    private readonly ConnectionLimiter _links = new(new LimitOptions
    {
        MaxConnections = settings.MaxConnections,
        MaxConnectionsPerAddress = settings.MaxConnectionsPerAddress,
        MaxConnectionsPerKey = settings.MaxConnectionsPerAddress,
        ExemptLoopback = limits.ExemptLoopback,
    });

    internal static Task RefuseAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsJsonAsync(
            new ErrorBody(message), HttpJson.Default.ErrorBody, cancellationToken: context.RequestAborted);
    }

    internal async Task HandleAsync(HttpContext context)
    {
        // A peer reads the whole chain and submits transactions, so it needs what JSON-RPC needs.
        if (await door.EnterAsync(context, needsUpgrade: true, keys.RequireForRpc).ConfigureAwait(false)
            is not var (client, place))
        {
            return;
        }

        using (place)
        {
            if (client.ApiKey?.Allows(ApiScope.Rpc) == false)
            {
                await RefuseAsync(context, StatusCodes.Status403Forbidden, "the API key lacks the scope rpc")
                    .ConfigureAwait(false);
                return;
            }

            using IDisposable? link = _links.TryOpen(in client, out string? refusal);
            if (link is null)
            {
                await RefuseAsync(context, StatusCodes.Status429TooManyRequests, refusal!).ConfigureAwait(false);
                return;
            }

            using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync().ConfigureAwait(false);
            _ = await new PeerSocket(socket, router, client.Address.ToString(), isDialed: false, time)
                .RunAsync(lifetime.ApplicationStopping).ConfigureAwait(false);
        }
    }
}
