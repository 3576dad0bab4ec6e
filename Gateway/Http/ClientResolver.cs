using System.Net;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Cloud.Tenants;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Http;

/// <summary>Tells who sent an HTTP request.</summary>
/// <param name="options">Which proxies to believe.</param>
/// <param name="keys">The API keys.</param>
internal sealed class ClientResolver(LimitOptions options, KeyCache keys)
{
    private const string ForwardedFor = "X-Forwarded-For";
    private const string KeyHeader = "X-Api-Key";
    private const string KeyRouteValue = "key";

    /// <summary>Finds the client of a request.</summary>
    /// <param name="context">The request.</param>
    /// <param name="key">The key that it shows; null for none.</param>
    /// <param name="client">The client.</param>
    /// <returns>False where it shows a key that does not exist or is not valid now.</returns>
    public bool TryResolve(HttpContext context, out ApiKey? key, out ClientId client)
    {
        key = null;
        client = ClientId.Of(AddressOf(context));
        if (ShownKey(context) is not var (text, isAuthorization))
        {
            return true;
        }

        key = Find(context, text, isAuthorization);
        if (key is null)
        {
            return isAuthorization && AuthorizationHeader.Parse(text) is null or { MayBeAnothers: true };
        }

        client = ClientId.Of(client.Address, key.Id, key.Rate, key.Quota) with { ApiKey = key };
        return true;
    }

    /// <summary>Finds the client of a request, or says why it is not served.</summary>
    /// <param name="context">The request.</param>
    /// <param name="needsKey">Whether a client without a key is refused.</param>
    /// <param name="client">The client.</param>
    /// <returns>The HTTP status and the reason; null where it is served.</returns>
    public (int Status, string Reason)? Refuse(HttpContext context, bool needsKey, out ClientId client)
    {
        if (!TryResolve(context, out ApiKey? key, out client))
        {
            return keys.IsLoaded
                ? (StatusCodes.Status401Unauthorized, "invalid API key")
                : (StatusCodes.Status503ServiceUnavailable, "the API keys are not loaded yet: ask again");
        }

        return needsKey && key is null
            ? (StatusCodes.Status401Unauthorized, "an API key is required: send it as X-Api-Key or after the path")
            : null;
    }

    /// <summary>The secret with which a request has shown its key.</summary>
    public static string SecretOf(HttpContext context, ApiKey key) => ShownKey(context) switch
    {
        (var header, true) => AuthorizationHeader.Parse(header)!.Keys.First(text => KeyCache.HashOf(text) == key.Hash),
        var shown => shown!.Value.Text,
    };

    private static (string Text, bool IsAuthorization)? ShownKey(HttpContext context)
    {
        if (context.Request.RouteValues.TryGetValue(KeyRouteValue, out object? route) && route is string { Length: > 0 } inPath)
        {
            return (inPath, false);
        }

        if (context.Request.Headers.TryGetValue(KeyHeader, out Microsoft.Extensions.Primitives.StringValues header) && header.ToString() is { Length: > 0 } value)
        {
            return (value, false);
        }

        string authorization = context.Request.Headers.Authorization.ToString();
        return authorization.Length > 0 ? (authorization, true) : null;
    }

    /// <summary>Hashes a header once for each connection. Whether the key is still valid is asked each time.</summary>
    /// <remarks>Kestrel gives a header that a connection repeats the same string, so no secrets are compared.</remarks>
    private ApiKey? Find(HttpContext context, string text, bool isAuthorization)
    {
        IDictionary<object, object?>? state = context.Features.Get<IPersistentStateFeature>()?.State;
        if (state is not null && state.TryGetValue(this, out object? kept)
            && kept is LastKey last && ReferenceEquals(last.Text, text))
        {
            return keys.FindValid(last.Hash);
        }

        string[] candidates = isAuthorization ? AuthorizationHeader.Parse(text)?.Keys ?? [] : [text];
        ApiKey? key = candidates.Select(keys.Find).FirstOrDefault(static found => found is not null);
        if (state is not null && key is not null)
        {
            state[this] = new LastKey(text, key.Hash);
        }

        return key;
    }

    private IPAddress? AddressOf(HttpContext context)
    {
        IPAddress? address = context.Connection.RemoteIpAddress;
        string[] hops = context.Request.Headers[ForwardedFor].ToString()
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

        // Some proxies, such as Azure's Application Gateway, add the client's port.
        int at = hops.Length - options.TrustedProxies;
        if (options.TrustedProxies > 0)
        {
            if (at < 0 || !IPEndPoint.TryParse(hops[at], out IPEndPoint? named))
            {
                return address;
            }

            address = named.Address;
        }

        // A sender on this machine is exempt, so it gains nothing by a lie. As a proxy it would exempt everybody.
        while (options.ExemptLoopback && address is not null && IPAddress.IsLoopback(address)
            && --at >= 0 && IPEndPoint.TryParse(hops[at], out IPEndPoint? earlier))
        {
            address = earlier.Address;
        }

        return address;
    }

    private sealed record LastKey(string Text, string Hash);
}
