using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using Cloud.Tenants;

namespace Cloud.Gateway.Webhooks;

/// <summary>Signs an event and posts it once. Thread-safe.</summary>
internal sealed class WebhookPoster(WebhookOptions options, TimeProvider time) : IDisposable
{
    // A failure quotes the receiver, and is stored.
    private const int MaxFailureLength = 200;

    private readonly HttpClient _client = new(new SocketsHttpHandler
    {
        // A redirection could lead where the address itself may not.
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
        ConnectCallback = options.AllowPrivateAddresses ? null : PublicAddresses.ConnectAsync,
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>Makes one attempt.</summary>
    public async Task<DeliveryRecord> PostAsync(
        StoredWebhook hook, QueuedEvent queued, int attempt, CancellationToken cancellationToken)
    {
        DateTimeOffset now = time.GetUtcNow();
        string seconds = now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        byte[] body =
            Encoding.UTF8.GetBytes($$"""{"id":"{{queued.Id}}","event":"{{queued.Name}}","data":{{queued.Data}}}""");
        using HttpRequestMessage request = new(HttpMethod.Post, hook.Url) { Content = new ByteArrayContent(body) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.Add(WebhookSignature.IdHeader, queued.Id);
        request.Headers.Add(WebhookSignature.TimeHeader, seconds);
        request.Headers.Add(WebhookSignature.Header, WebhookSignature.Sign(hook.Secret, queued.Id, now, body));
        request.Headers.Add("webhook-id", queued.Id);
        request.Headers.Add("webhook-timestamp", seconds);
        request.Headers.Add("webhook-signature", WebhookSignature.SignStandard(hook.Secret, queued.Id, now, body));
        using CancellationTokenSource deadline = new(options.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            using HttpResponseMessage response =
                await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token);
            int status = (int)response.StatusCode;
            return Record(status, response.IsSuccessStatusCode ? null : $"status {status}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Record(null, FormattableString.Invariant($"no answer within {options.Timeout.TotalSeconds} s"));
        }
        catch (HttpRequestException exception)
        {
            return Record(null, exception.Message[..Math.Min(exception.Message.Length, MaxFailureLength)]);
        }

        DeliveryRecord Record(int? status, string? failure) =>
            new(now, queued.Id, queued.Name, status, attempt, failure is null, failure);
    }

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();
}
