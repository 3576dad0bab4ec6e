using System.Net;

namespace Cloud.L1.JsonRpc;

/// <summary>The environment's proxy, except for loopback: there a proxy would reach its own machine.</summary>
internal sealed class LoopbackBypass(IWebProxy proxy) : IWebProxy
{
    /// <inheritdoc/>
    public ICredentials? Credentials
    {
        get => proxy.Credentials;
        set => proxy.Credentials = value;
    }

    /// <summary>Applies it to every HTTP client that this process uses from now on, also those of libraries.</summary>
    public static void Install() =>
        HttpClient.DefaultProxy = HttpClient.DefaultProxy as LoopbackBypass ?? new(HttpClient.DefaultProxy);

    /// <inheritdoc/>
    public Uri? GetProxy(Uri destination) => proxy.GetProxy(destination);

    /// <inheritdoc/>
    public bool IsBypassed(Uri host) => host.IsLoopback || proxy.IsBypassed(host);
}
