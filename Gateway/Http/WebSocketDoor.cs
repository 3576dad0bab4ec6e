using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Http;

/// <summary>Decides whether a connection that stays open may be opened, before it is.</summary>
internal sealed class WebSocketDoor(
    ClientResolver clients, ConnectionLimiter connections, RateGate rates, DrainState drain, KeyCache keys)
{
    private const double Cost = 10;

    /// <summary>Takes a place, or answers why there is none.</summary>
    /// <param name="context">The request.</param>
    /// <param name="needsUpgrade">Whether it must be a WebSocket upgrade.</param>
    /// <param name="needsKey">Whether a client without a key is refused.</param>
    /// <returns>The client and its place, to be disposed when the connection closes; null where the request has been answered.</returns>
    public async ValueTask<(ClientId Client, IDisposable Place)?> EnterAsync(
        HttpContext context, bool needsUpgrade, bool needsKey = false)
    {
        if (needsUpgrade && !context.WebSockets.IsWebSocketRequest)
        {
            context.Response.Headers.Upgrade = "websocket";
            await RefuseAsync(context, StatusCodes.Status426UpgradeRequired, "a WebSocket upgrade is expected").ConfigureAwait(false);
            return null;
        }

        if (drain.IsDraining)
        {
            await RefuseAsync(context, StatusCodes.Status503ServiceUnavailable, "the gateway is draining: connect to another one").ConfigureAwait(false);
            return null;
        }

        if (clients.Refuse(context, needsKey, out ClientId client) is var (status, reason))
        {
            await RefuseAsync(context, status, char.ToUpperInvariant(reason[0]) + reason[1..]).ConfigureAwait(false);
            return null;
        }

        if (rates.TryTake(in client, Cost) is { } tooMuch)
        {
            context.Response.Headers.RetryAfter = tooMuch.RetryAfterSeconds;
            await RefuseAsync(context, StatusCodes.Status429TooManyRequests, tooMuch.Message).ConfigureAwait(false);
            return null;
        }

        if (connections.TryOpen(in client, out string? refusal) is { } place)
        {
            return (client, client.ApiKey is { } key ? new KeyedPlace(place, context, keys.RevocationOf(key)) : place);
        }

        await RefuseAsync(context, StatusCodes.Status429TooManyRequests, refusal!).ConfigureAwait(false);
        return null;
    }

    private static Task RefuseAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsJsonAsync(new ErrorBody(message), HttpJson.Default.ErrorBody, cancellationToken: context.RequestAborted);
    }

    /// <summary>The place of a connection that ends when its key is deleted or expires.</summary>
    private sealed class KeyedPlace(IDisposable place, HttpContext context, CancellationToken revoked) : IDisposable
    {
        private readonly CancellationTokenRegistration _revocation = revoked.Register(context.Abort);

        public void Dispose()
        {
            _revocation.Dispose();
            place.Dispose();
        }
    }
}
