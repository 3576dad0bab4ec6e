using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Cloud.Client;

/// <summary>A gateway's Status API. It needs no API key, so one in the URL is left out.</summary>
internal sealed partial class StatusApi(PreconfOptions options)
{
    private static readonly HttpClient Shared =
        new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.FromMinutes(2) })
        {
            Timeout = TimeSpan.FromSeconds(10),
            MaxResponseContentBufferSize = 64 << 20,
        };

    private readonly Uri _root = new UriBuilder(options.Gateway)
    {
        Scheme = options.Gateway.Scheme.Replace("ws", "http", StringComparison.Ordinal),
        Path = $"{RpcPath().Replace(options.Gateway.AbsolutePath, "", 1)}/api/v1/",
    }.Uri;

    /// <summary>Runs a request to the gateway, also one of JSON-RPC.</summary>
    public static Task<T> GuardAsync<T>(string what, Func<Task<T>> request, CancellationToken token) =>
        Answers.GuardAsync(
            request, cause => new GatewayException($"The gateway gives no {what}: {cause.Message}", cause), token);

    /// <summary>Reads a document; null if the gateway has none.</summary>
    public Task<T?> FindAsync<T>(string path, Func<JsonElement, T> read, CancellationToken token)
        where T : class => GuardAsync(
        path,
        async () =>
        {
            using HttpResponseMessage response =
                await (options.Http ?? Shared).GetAsync(new Uri(_root, path), token).ConfigureAwait(false);
            return response.StatusCode == HttpStatusCode.NotFound ? null : read(JsonElement.Parse(
                await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(token).ConfigureAwait(false)));
        },
        token);

    public async Task<T> GetAsync<T>(string path, Func<JsonElement, T> read, CancellationToken token)
        where T : class => await FindAsync(path, read, token).ConfigureAwait(false)
        ?? throw new GatewayException($"The gateway has no {path} at present.");

    [GeneratedRegex("(/(rpc|ws)(/[^/]+)?)?/?$")]
    private static partial Regex RpcPath();
}
