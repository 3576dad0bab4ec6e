using Cloud.Ethereum.Inputs;

namespace Cloud.Settlement.Joining;

/// <summary>The gateway of another node of the rollup. What stands before the URL's host is an API key.</summary>
public sealed class PeerUrl
{
    /// <summary>The header in which a gateway expects an API key.</summary>
    public const string KeyHeader = "X-Api-Key";

    /// <summary>Takes a gateway's URL apart.</summary>
    /// <param name="url">An absolute URL. Its path stays: one process can host several rollups.</param>
    public PeerUrl(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        ApiKey = TypedUrl.KeyIn(url);
        string scheme = url.Scheme is "https" or "wss" ? "https" : "http";
        Name = $"{scheme}://{url.Authority}{TypedUrl.Gateway(url).AbsolutePath.TrimEnd('/')}";
    }

    /// <summary>The URL without the key, for logs and health.</summary>
    public string Name { get; }

    /// <summary>The API key; null for none.</summary>
    public string? ApiKey { get; }

    /// <summary>The peer's WebSocket endpoint.</summary>
    public Uri Socket => new($"ws{Name["http".Length..]}/peer");

    /// <summary>Opens each connection, and may refuse its address; null for the system's way.</summary>
    public Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Name;
}
