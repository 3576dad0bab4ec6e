using System.Net;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Settlement.BlobStores;
using static System.FormattableString;

namespace Cloud.Settlement.Joining;

/// <summary>Reads the files that a peer serves over HTTP. Callers check what they get. Thread-safe.</summary>
/// <remarks>As an <see cref="INamedStore"/> it is the peer's store of snapshots, which is read-only.</remarks>
/// <param name="url">The peer.</param>
/// <param name="time">The clock.</param>
public sealed class PeerClient(PeerUrl url, TimeProvider time) : INamedStore, IDisposable
{
    /// <summary>The longest that a download may take. The peer ends it then, too.</summary>
    public static readonly TimeSpan DownloadTimeout = TimeSpan.FromMinutes(5);

    private const int MaxDescriptionLength = 1 << 20;
    private const int MaxFileLength = 64 << 20;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan BusyPause = TimeSpan.FromSeconds(1);

    // A redirect would take the API key to a server that nobody has named.
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        ConnectCallback = url.Connect,
        UseProxy = url.Connect is null,
        ConnectTimeout = TimeSpan.FromSeconds(5),
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>The peer.</summary>
    public PeerUrl Url => url;

    /// <summary>Says what an HTTP status of a peer means.</summary>
    /// <param name="status">A status that is no success.</param>
    /// <returns>The end of a sentence that begins with the peer's name.</returns>
    public static string Explain(HttpStatusCode status) => status switch
    {
        HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden =>
            "needs an API key with the scope rpc and without limits, given as in https://KEY@host",
        HttpStatusCode.NotFound => "serves no peers: it is no gateway, has Silo:Peers:Accepts off, or is too old",
        HttpStatusCode.TooManyRequests => "is at its limit of connections or requests",
        _ => Invariant($"answers with HTTP status {(int)status}"),
    };

    /// <summary>Asks the peer which rollup it runs.</summary>
    /// <param name="timeout">How long it may take.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Its answer.</returns>
    /// <exception cref="IOException">There is none; the message says why.</exception>
    public async Task<PeerDescription> DescribeAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        byte[] json = await GetAsync("node", MaxDescriptionLength, timeout, cancellationToken).ConfigureAwait(false)
            ?? throw Failure(Explain(HttpStatusCode.NotFound));
        try
        {
            return JsonSerializer.Deserialize<PeerDescription>(json, PeerDescription.Json) ?? throw new JsonException();
        }
        catch (JsonException exception)
        {
            throw Failure("is no gateway of Preconf Cloud", exception);
        }
    }

    /// <inheritdoc/>
    public Task<byte[]?> ReadAsync(string name, int maxLength, CancellationToken cancellationToken) =>
        GetAsync($"snapshots/{name}", maxLength, DownloadTimeout, cancellationToken);

    Task INamedStore.WriteAsync(string name, byte[] content, CancellationToken cancellationToken) =>
        throw Failure("is read-only");

    Task INamedStore.DeleteAsync(string name, CancellationToken cancellationToken) => throw Failure("is read-only");

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>Reads one of a deployment's files.</summary>
    internal async Task<byte[]> GetFileAsync(string name, CancellationToken cancellationToken) =>
        await GetAsync(name, MaxFileLength, RequestTimeout * 4, cancellationToken).ConfigureAwait(false)
            ?? throw Failure(Explain(HttpStatusCode.NotFound));

    /// <returns>The unchecked content; null if the peer does not have it.</returns>
    internal Task<byte[]?> GetBlobAsync(Hash256 versionedHash, CancellationToken cancellationToken) =>
        GetAsync($"blobs/{versionedHash}", Kzg.BlobLength, RequestTimeout, cancellationToken);

    private async Task<byte[]?> GetAsync(string path, int maxLength, TimeSpan timeout, CancellationToken token)
    {
        using CancellationTokenSource deadline = new(timeout, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, token);
        bool isBusy = false;
        try
        {
            while (true)
            {
                using HttpRequestMessage request = new(HttpMethod.Get, $"{url.Name}/peer/{path}");
                if (url.ApiKey is { } key)
                {
                    request.Headers.Add(PeerUrl.KeyHeader, key);
                }

                using HttpResponseMessage response = await _http
                    .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token).ConfigureAwait(false);
                isBusy = response.StatusCode == HttpStatusCode.TooManyRequests;
                if (!isBusy)
                {
                    return await ReadAsync(response, maxLength, either.Token).ConfigureAwait(false);
                }

                await Task.Delay(BusyPause, time, either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException exception) when (!token.IsCancellationRequested)
        {
            throw Failure(isBusy ? Explain(HttpStatusCode.TooManyRequests) : "does not answer in time", exception);
        }
        catch (HttpRequestException exception)
        {
            // The exception's message can quote what the server sent.
            throw exception.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded
                ? Failure(Invariant($"sends more than the limit of {maxLength} bytes"), exception)
                : Failure($"cannot be reached ({exception.HttpRequestError})", exception);
        }
    }

    private async Task<byte[]?> ReadAsync(HttpResponseMessage response, int maxLength, CancellationToken token)
    {
        if (response.StatusCode != HttpStatusCode.OK)
        {
            return response.StatusCode == HttpStatusCode.NotFound ? null : throw Failure(Explain(response.StatusCode));
        }

        await response.Content.LoadIntoBufferAsync(maxLength, token).ConfigureAwait(false);
        return await response.Content.ReadAsByteArrayAsync(token).ConfigureAwait(false);
    }

    private IOException Failure(string what, Exception? cause = null) => new($"{url} {what}.", cause);
}
