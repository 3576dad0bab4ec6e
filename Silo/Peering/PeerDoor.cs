using Cloud.Gateway.Http;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Cloud.Tenants;
using Microsoft.AspNetCore.Http;

namespace Cloud.Silo.Peering;

/// <summary>Decides who may use the routes under <c>/peer</c>.</summary>
/// <remarks>A peer reads the whole chain and submits transactions, so it needs what JSON-RPC needs.</remarks>
internal sealed class PeerDoor(WebSocketDoor door, KeyOptions keys)
{
    internal static Task RefuseAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsJsonAsync(
            new ErrorBody(message), HttpJson.Default.ErrorBody, cancellationToken: context.RequestAborted);
    }

    /// <summary>Serves a request, or answers with the reason why not.</summary>
    internal async Task ServeAsync(HttpContext context, bool isLink, Func<ClientId, Task> serve)
    {
        if (await door.EnterAsync(context, isLink, keys.RequireForRpc).ConfigureAwait(false)
            is not var (client, place))
        {
            return;
        }

        using (place)
        {
            // What travels on a link is not charged to the key.
            string? refusal = client.ApiKey is not { } key ? null
                : !key.Allows(ApiScope.Rpc) ? "the API key lacks the scope rpc"
                : key is not { Rate: null, Quota: null, Makers: null or [] } ? "a peer needs an API key without limits"
                : null;
            await (refusal is null ? serve(client) : RefuseAsync(context, StatusCodes.Status403Forbidden, refusal))
                .ConfigureAwait(false);
        }
    }
}
