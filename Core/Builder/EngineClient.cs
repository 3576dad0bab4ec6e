using System.Net;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Ordering;
using static System.FormattableString;

namespace Cloud.Builder;

/// <summary>Calls a builder's Engine API. FaultOf explains what its methods throw.</summary>
internal sealed class EngineClient(BuilderSettings settings, EngineSecret secret) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        ConnectCallback = settings.Connect,
        UseProxy = settings.Connect is null,
    })
    {
        Timeout = Limit,
        MaxResponseContentBufferSize = EngineJson.MaxLength,
    };

    /// <summary>The builder's fault behind an exception; null if it is none of the builder's.</summary>
    internal static BuilderFault? FaultOf(Exception exception) => exception switch
    {
        HttpRequestException { StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden } =>
            new(BuilderFaultKind.Unauthorized, "it refuses the JWT: compare the secrets and the clocks"),
        HttpRequestException { StatusCode: { } status } =>
            new(BuilderFaultKind.Declined, Invariant($"it answers with HTTP status {(int)status}")),
        HttpRequestException failed => new(BuilderFaultKind.Unreachable, $"a call failed: {failed.HttpRequestError}"),
        WebSocketException or IOException => new(BuilderFaultKind.Unreachable, "its stream is not connected"),
        OperationCanceledException => new(BuilderFaultKind.Unreachable, "it does not answer"),
        _ when EngineJson.IsMalformed(exception) =>
            new(BuilderFaultKind.Malformed, "an answer or a frame has not the documented form, or is too large"),
        _ => null,
    };

    /// <summary>The fault behind any exception of a call or of the stream. No answer may stop the host.</summary>
    internal static BuilderFault Blame(Exception exception) => FaultOf(exception)
        ?? new(BuilderFaultKind.Malformed, $"an answer or a frame cannot be read: {exception.GetType().Name}");

    /// <summary>Gives the whole reply, which has a result or an error.</summary>
    internal Task<JsonElement> CallAsync(string method, JsonArray parameters, CancellationToken token) =>
        PostAsync(RequestOf(method, parameters, 1), token);

    /// <summary>Sends transactions as one batch. The builder may refuse any of them.</summary>
    internal Task SendAsync(IEnumerable<Bytes> transactions, CancellationToken token) => PostAsync(
        new JsonArray([.. transactions.Select(SendingOf)]),
        token);

    internal async Task ConnectAsync(ClientWebSocket socket, CancellationToken token)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(Limit);
        socket.Options.SetRequestHeader("Authorization", secret.Authorization());
        socket.Options.KeepAliveInterval = socket.Options.KeepAliveTimeout = Limit;
        await socket.ConnectAsync(settings.Stream, _http, limit.Token);
    }

    public void Dispose() => _http.Dispose();

    private static JsonObject SendingOf(Bytes raw, int id) =>
        RequestOf("eth_sendRawTransaction", EngineJson.List([raw]), id);

    private static JsonObject RequestOf(string method, JsonArray parameters, int id) =>
        new() { ["jsonrpc"] = "2.0", ["id"] = id, ["method"] = method, ["params"] = parameters };

    private async Task<JsonElement> PostAsync(JsonNode body, CancellationToken token)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, settings.Url);
        request.Content = new StringContent(body.ToJsonString(), null, "application/json");
        request.Headers.Add("Authorization", secret.Authorization());
        using HttpResponseMessage response = await _http.SendAsync(request, token);

        // JSON is UTF-8, whatever charset the header names.
        byte[] answer = await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(token);
        return JsonSerializer.Deserialize<JsonElement>(answer).Readable();
    }
}
