using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Cloud.Builder;
using Cloud.Ethereum.Inputs;
using Cloud.Execution.Ordering;
using Cloud.Gateway.Http;
using Cloud.Replica.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Builders;

/// <summary>Serves a builder's calls and frames on a port of their own. Nothing answers without a JWT.</summary>
internal sealed partial class EngineServer : IHostedService, IAsyncDisposable
{
    private const int MaxBatch = 1000;
    private const int MaxWaitingFrames = 64;

    private readonly ConcurrentDictionary<Channel<byte[]>, bool> _readers = new();
    private readonly WebApplication _server;
    private readonly EngineMethods _methods;
    private readonly EngineSecret _secret;
    private readonly ILogger _logger;

    public EngineServer(
        BuilderSettings settings,
        EngineSecret secret,
        IBuilderPolicy policy,
        ReplicaNode replica,
        TimeProvider time,
        ILogger<EngineServer> logger)
    {
        (_secret, _logger) = (secret, logger);
        _methods = new EngineMethods(replica, policy, time, Send, logger);
        WebApplicationBuilder host = WebHosts.CreateBuilder();
        host.Logging.ClearProviders();
        host.WebHost.UseUrls(settings.Listen).ConfigureKestrel(static kestrel =>
            kestrel.Limits.MaxRequestBodySize = EngineJson.MaxLength);
        _server = host.Build();
        _server.UseWebSockets();
        _server.Run(ServeAsync);
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _server.StartAsync(cancellationToken);
        }
        catch (IOException exception)
        {
            throw new RollupStartException(
                $"The builder cannot listen: {exception.Message}", "Give --listen a free port.", exception);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => _server.StopAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _methods.DisposeAsync();
    }

    private void Send(byte[] frame)
    {
        foreach (Channel<byte[]> reader in _readers.Keys)
        {
            reader.Writer.TryWrite(frame);
        }
    }

    private async Task ServeAsync(HttpContext context)
    {
        if (await _secret.FindFaultAsync(context.Request.Headers.Authorization.ToString()) is { } fault)
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            await context.Response.WriteAsJsonAsync(EngineMethods.Error(-32000, fault), context.RequestAborted);
        }
        else if (context.WebSockets.IsWebSocketRequest)
        {
            await StreamAsync(context);
        }
        else
        {
            await context.Response.WriteAsJsonAsync(await AnswerAsync(context), context.RequestAborted);
        }
    }

    private async Task<JsonNode> AnswerAsync(HttpContext context)
    {
        try
        {
            JsonElement body = (await JsonSerializer.DeserializeAsync<JsonElement>(
                context.Request.Body, cancellationToken: context.RequestAborted)).Readable();
            return body.ValueKind != JsonValueKind.Array ? await _methods.AnswerAsync(body)
                : body.GetArrayLength() > MaxBatch ? EngineMethods.Error(-32600, "A batch has at most 1000 calls.")
                : new JsonArray(await Task.WhenAll(body.EnumerateArray().Select(_methods.AnswerAsync)));
        }
        catch (JsonException)
        {
            return EngineMethods.Error(-32700, "The body is no JSON.");
        }
    }

    private async Task StreamAsync(HttpContext context)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(
            context.RequestAborted, _server.Lifetime.ApplicationStopping);

        // A reader that falls behind loses frames, and sees a gap.
        Channel<byte[]> frames = Channel.CreateBounded<byte[]>(MaxWaitingFrames);
        _readers[frames] = true;
        try
        {
            using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();

            // Pings are answered only during a read. A sequencer sends nothing else before it closes.
            Task closed = socket.ReceiveAsync(new byte[1], end.Token);
            Task first = await Task.WhenAny(closed, WriteAsync(socket, frames.Reader, end.Token));
            await end.CancelAsync();
            await first;
        }
        catch (Exception exception) when (exception is WebSocketException or OperationCanceledException)
        {
            LogClosed(_logger, exception);
        }
        finally
        {
            _readers.TryRemove(frames, out _);
        }
    }

    private static async Task WriteAsync(WebSocket socket, ChannelReader<byte[]> frames, CancellationToken token)
    {
        await foreach (byte[] frame in frames.ReadAllAsync(token))
        {
            await socket.SendAsync(frame, WebSocketMessageType.Text, endOfMessage: true, token);
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "A sequencer's stream has ended")]
    private static partial void LogClosed(ILogger logger, Exception exception);
}
