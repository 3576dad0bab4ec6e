using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Duties;
using Cloud.Ethereum.Inputs;

namespace Cloud.L1.JsonRpc;

/// <summary>JSON-RPC 2.0 over HTTP with a time-out and a limit on the answer's size. Credentials in the address are sent as basic authentication and never shown.</summary>
public sealed class HttpJsonRpc : IJsonRpc, IDisposable
{
    private readonly HttpClient _http;
    private readonly Uri _address;
    private readonly AuthenticationHeaderValue? _authentication;
    private readonly TimeSpan _timeout;
    private readonly int _maxReplyLength;
    private readonly TimeProvider _time;
    private long _lastId;

    /// <summary>Makes a client of one endpoint.</summary>
    /// <param name="endpoint">An http or https address.</param>
    /// <param name="timeout">How long one call may take.</param>
    /// <param name="maxReplyLength">Largest answer in bytes.</param>
    /// <param name="time">The clock of the time-outs.</param>
    public HttpJsonRpc(Uri endpoint, TimeSpan timeout, int maxReplyLength, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        _authentication = BasicAuthentication.Of(endpoint);
        _address = new UriBuilder(endpoint) { UserName = "", Password = "" }.Uri;

        // A path often holds an access key, so only the authority is shown.
        Endpoint = _address.GetLeftPart(UriPartial.Authority);
        _timeout = timeout;
        _maxReplyLength = maxReplyLength;
        _time = time;
        _http = new HttpClient(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.FromMinutes(5), AllowAutoRedirect = false })
        {
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = maxReplyLength,
        };
    }

    /// <inheritdoc/>
    public string Endpoint { get; }

    /// <inheritdoc/>
    public async Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        long id = Interlocked.Increment(ref _lastId);
        ArgumentNullException.ThrowIfNull(parameters);
        using CancellationTokenSource deadline = new(_timeout, _time);
        using CancellationTokenSource both = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            using HttpRequestMessage message = new(HttpMethod.Post, _address) { Content = new ReadOnlyMemoryContent(JsonRpcRequest.Encode(id, method, parameters)) };
            message.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json", "utf-8");
            message.Headers.Authorization = _authentication;
            using HttpResponseMessage response = await _http.SendAsync(message, HttpCompletionOption.ResponseContentRead, both.Token).ConfigureAwait(false);
            using Stream body = await response.Content.ReadAsStreamAsync(both.Token).ConfigureAwait(false);
            return Read(method, id, response.StatusCode, body);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new L1Exception(new L1Failure.TimedOut(Endpoint, method, _timeout));
        }
        catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            throw Bad(method, $"the answer is longer than {_maxReplyLength} bytes");
        }
        catch (Exception exception) when (exception is HttpRequestException or (IOException and not L1Exception))
        {
            throw new L1Exception(new L1Failure.Unreachable(Endpoint, PublicCause.Of(exception)));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private JsonElement Read(string method, long id, HttpStatusCode status, Stream body)
    {
        JsonElement reply;
        try
        {
            using JsonDocument document = JsonDocument.Parse(body);
            reply = document.RootElement.Readable().Clone();
        }
        catch (JsonException)
        {
            throw status == HttpStatusCode.OK
                ? Bad(method, "the body is no JSON")
                : new L1Exception(JsonRpcReply.FailureOf(Endpoint, method, status));
        }

        return JsonRpcReply.Read(Endpoint, method, id, reply, status);
    }

    private L1Exception Bad(string method, string why) => JsonRpcReply.Bad(Endpoint, method, why);
}
