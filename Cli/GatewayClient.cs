using System.Globalization;
using System.Net;
using System.Text.Json;
using Cloud.Cli.CommandLine;

namespace Cloud.Cli;

/// <summary>Reads a gateway's status API.</summary>
internal sealed class GatewayClient : IDisposable
{
    private const string Operators = "operator/v1/";
    private const int MaxLosses = 3;

    private static readonly TimeSpan RepeatPause = TimeSpan.FromSeconds(1);

    private readonly HttpClient _http;

    /// <summary>Makes a client.</summary>
    /// <param name="address">The gateway.</param>
    /// <param name="key">An API key; null for none.</param>
    public GatewayClient(Uri address, string? key)
    {
        _http = new HttpClient { BaseAddress = address, Timeout = TimeSpan.FromSeconds(10) };
        if (!string.IsNullOrEmpty(key))
        {
            _http.DefaultRequestHeaders.Authorization = new System.Net.Http.Headers.AuthenticationHeaderValue("Bearer", key);
        }
    }

    private enum Delivery
    {
        Answered,
        Unsent,
        Lost,
        Running,
    }

    /// <summary>What to do where the gateway cannot be reached.</summary>
    public static string UnreachableRemedy => $"start one with {Launcher.Node}, or name another one with --url";

    /// <summary>How long a request may take. It can be set until the first one is sent.</summary>
    public TimeSpan Patience
    {
        get => _http.Timeout;
        set => _http.Timeout = value;
    }

    /// <summary>Paces the repetitions of a change.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Whether anything has answered, be it with a refusal.</summary>
    public bool HasAnswered => LastStatus is not null;

    /// <summary>The status of the last answer; null before the first.</summary>
    public HttpStatusCode? LastStatus { get; private set; }

    /// <summary>Reads a resource.</summary>
    /// <param name="path">Below <c>/api/v1/</c>.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The document, or why there is none.</returns>
    public async Task<(JsonElement? Document, string? Refusal)> GetAsync(string path, CancellationToken cancellationToken)
    {
        (byte[]? body, string? refusal) = await GetBytesAsync(path, cancellationToken).ConfigureAwait(false);
        if (body is null)
        {
            return (null, refusal);
        }

        using JsonDocument document = JsonDocument.Parse(body);
        return (document.RootElement.Clone(), null);
    }

    /// <summary>Reads a resource as it is.</summary>
    /// <param name="path">Below <c>/api/v1/</c>.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The bytes, or why there are none.</returns>
    public Task<(byte[]? Body, string? Refusal)> GetBytesAsync(string path, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, $"api/v1/{path}", null, cancellationToken);

    /// <summary>Reads <c>/health/ready</c>, which a silo serves too, also when it is not ready.</summary>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The reasons why it is not healthy; null if the answer is not a node's health.</returns>
    public async Task<JsonElement?> GetHealthReasonsAsync(CancellationToken cancellationToken)
    {
        try
        {
            Uri path = new("health/ready", UriKind.Relative);
            using HttpResponseMessage response = await _http.GetAsync(path, cancellationToken).ConfigureAwait(false);
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
            return JsonElement.Parse(body) is { ValueKind: JsonValueKind.Object } health
                && health.TryGetProperty("reasons", out JsonElement reasons) && reasons.ValueKind == JsonValueKind.Array
                ? reasons
                : null;
        }
        catch (Exception exception) when (exception is HttpRequestException or JsonException or TaskCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Asks an operator's endpoint.</summary>
    /// <param name="method">GET, POST or DELETE.</param>
    /// <param name="path">Below <c>/operator/v1/</c>.</param>
    /// <param name="body">JSON; null for none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The bytes, or why there are none.</returns>
    public Task<(byte[]? Body, string? Refusal)> OperateAsync(HttpMethod method, string path, byte[]? body, CancellationToken cancellationToken) =>
        SendAsync(method, $"{Operators}{path}", body, cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>Sends a request to a path below the gateway's address.</summary>
    /// <remarks>A change has an idempotency key, with which it is repeated while its answer is missing.</remarks>
    /// <returns>The bytes, or why there are none.</returns>
    public async Task<(byte[]? Body, string? Refusal)> SendAsync(
        HttpMethod method, string path, byte[]? json, CancellationToken cancellationToken)
    {
        string? key = method == HttpMethod.Get ? null : Guid.NewGuid().ToString();
        long begun = Time.GetTimestamp();
        for (int attempt = 1, losses = 0; ; attempt++)
        {
            (Delivery delivery, byte[]? body, string? refusal) =
                await SendOnceAsync(method, path, json, key, cancellationToken).ConfigureAwait(false);
            if (key is null || delivery == Delivery.Answered || (delivery == Delivery.Unsent && attempt == 1))
            {
                return (body, refusal);
            }

            losses += delivery == Delivery.Running ? 0 : 1;
            if (losses == MaxLosses || Time.GetElapsedTime(begun) + RepeatPause >= Patience)
            {
                LastStatus = null;
                string root = path[..path.IndexOf(Operators, StringComparison.Ordinal)];
                return (null, $"no answer; it may have been done ({refusal}). "
                    + $"Its outcome is at {_http.BaseAddress}{root}{Operators}requests/{key}");
            }

            await Task.Delay(RepeatPause, Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<(Delivery Delivery, byte[]? Body, string? Refusal)> SendOnceAsync(
        HttpMethod method, string path, byte[]? json, string? key, CancellationToken cancellationToken)
    {
        try
        {
            using HttpRequestMessage request = new(method, new Uri(path, UriKind.Relative));
            if (key is not null)
            {
                request.Headers.Add("Idempotency-Key", key);
            }

            if (json is not null)
            {
                request.Content = new ByteArrayContent(json);
                request.Content.Headers.ContentType = new System.Net.Http.Headers.MediaTypeHeaderValue("application/json");
            }

            using HttpResponseMessage response = await _http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            LastStatus = response.StatusCode;
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
            Delivery delivery = response.StatusCode switch
            {
                // These come from a proxy, which has no answer either.
                HttpStatusCode.BadGateway or HttpStatusCode.GatewayTimeout => Delivery.Lost,
                HttpStatusCode.Conflict when response.Headers.RetryAfter is not null => Delivery.Running,
                _ => Delivery.Answered,
            };
            return response.IsSuccessStatusCode ? (delivery, body, null) : (delivery, null, ProblemOf(body)
                ?? string.Create(CultureInfo.InvariantCulture, $"the gateway answered {(int)response.StatusCode}"));
        }
        catch (HttpRequestException exception)
        {
            bool isUnsent = exception.HttpRequestError is HttpRequestError.NameResolutionError
                or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError;
            string cause = $"the gateway at {_http.BaseAddress} cannot be reached: {exception.Message}";
            return (isUnsent ? Delivery.Unsent : Delivery.Lost, null, cause);
        }
        catch (TaskCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            string cause = $"the gateway at {_http.BaseAddress} did not answer within {Patience.TotalSeconds:F0} s";
            return (Delivery.Lost, null, cause);
        }
    }

    private static string? ProblemOf(byte[] body)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(body);
            return document.RootElement.ValueKind == JsonValueKind.Object && document.RootElement.TryGetProperty("detail", out JsonElement detail) ? detail.GetString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
