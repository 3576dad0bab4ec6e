using System.Net.WebSockets;
using Cloud.Gateway.Limits;
using Cloud.Network.Links;
using Cloud.Network.Sockets;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace Cloud.Silo.Peering;

/// <summary>Accepts links at <c>/peer</c>.</summary>
internal sealed class PeerEndpoint(
    PeerSettings settings,
    IPeerRouter router,
    PeerDoor door,
    LimitOptions limits,
    PeerMemory memory,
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

    internal Task HandleAsync(HttpContext context) => door.ServeAsync(context, isLink: true, async client =>
    {
        using IDisposable? link = _links.TryOpen(in client, out string? refusal);
        if (link is null)
        {
            await PeerDoor.RefuseAsync(context, StatusCodes.Status429TooManyRequests, refusal!).ConfigureAwait(false);
            return;
        }

        using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync().ConfigureAwait(false);
        string name = client.Address.ToString();
        using PeerMemory.Link held = memory.Open(name);
        _ = await new PeerSocket(socket, router, name, isDialed: false, held, time)
            .RunAsync(lifetime.ApplicationStopping).ConfigureAwait(false);
    });
}
