using Yarp.ReverseProxy.Forwarder;

namespace Cloud.Fleet;

/// <summary>Tells a rollup's gateway who asks, and under which path.</summary>
internal sealed class FrontHeaders : HttpTransformer
{
    private const string ForwardedFor = "X-Forwarded-For";
    private const string ForwardedPrefix = "X-Forwarded-Prefix";

    internal static FrontHeaders Instance { get; } = new();

    public override async ValueTask TransformRequestAsync(HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken).ConfigureAwait(false);
        string before = httpContext.Request.Headers[ForwardedFor].ToString();
        string client = httpContext.Connection.RemoteIpAddress?.ToString() ?? "";
        proxyRequest.Headers.Remove(ForwardedFor);
        proxyRequest.Headers.TryAddWithoutValidation(ForwardedFor, before.Length > 0 ? $"{before}, {client}" : client);
        string prefix = httpContext.Request.Headers[ForwardedPrefix].ToString().TrimEnd('/');
        proxyRequest.Headers.Remove(ForwardedPrefix);
        proxyRequest.Headers.TryAddWithoutValidation(ForwardedPrefix, $"{prefix}{httpContext.Request.PathBase}");
    }
}
