using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Execution.Ordering;
using Cloud.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Cloud.Load.Builders;

/// <summary>Stands between a sequencer and its builder, and spoils one frame when it is told to.</summary>
internal sealed class SpoilingProxy : IAsyncDisposable
{
    private readonly HttpClient _http = new();
    private readonly WebApplication _server = Loopback.CreateServer();
    private readonly Uri _builder;
    private object? _fault;

    internal SpoilingProxy(Uri builder)
    {
        _builder = builder;
        _server.Run(context => context.WebSockets.IsWebSocketRequest
            ? StreamAsync(context)
            : Loopback.ForwardAsync(context, _http, builder));
    }

    /// <summary>What an invalid frame gets in addition.</summary>
    internal string InvalidTransaction { get; set; } = "0x";

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _http.Dispose();
    }

    internal async Task<string> StartAsync(CancellationToken token)
    {
        await _server.StartAsync(token);
        return _server.Urls.Single();
    }

    internal void SpoilNext(BuilderFaultKind fault) => Volatile.Write(ref _fault, fault);

    private async Task StreamAsync(HttpContext context)
    {
        CancellationToken token = context.RequestAborted;
        using ClientWebSocket builder = new();
        builder.Options.SetRequestHeader("Authorization", context.Request.Headers.Authorization);
        await builder.ConnectAsync(new UriBuilder(_builder) { Scheme = "ws" }.Uri, token);
        using WebSocket sequencer = await context.WebSockets.AcceptWebSocketAsync();

        // Pings are answered only during a read.
        _ = sequencer.ReceiveAsync(new byte[1], token);
        byte[] text = new byte[8 << 20];
        int length = 0;
        while (await builder.ReceiveAsync(text.AsMemory(length), token) is { Count: > 0 } part)
        {
            length += part.Count;
            if (part.EndOfMessage)
            {
                foreach (JsonNode frame in Spoil(JsonNode.Parse(text.AsSpan(0, length))!))
                {
                    byte[] spoiled = JsonSerializer.SerializeToUtf8Bytes(frame);
                    await sequencer.SendAsync(spoiled, WebSocketMessageType.Text, endOfMessage: true, token);
                }

                length = 0;
            }
        }
    }

    private JsonNode[] Spoil(JsonNode frame)
    {
        // Some frames were shown before this one, and its chunk is still open when the next one comes.
        switch ((int)frame["index"]! == 3 ? Interlocked.Exchange(ref _fault, null) : null)
        {
            case BuilderFaultKind.Gap:
                return [];
            case BuilderFaultKind.Repeat:
                return [frame, frame];
            case BuilderFaultKind.WrongRoot:
                frame["diff"]!["state_root"] = frame["diff"]!["block_hash"]!.DeepClone();
                return [frame];
            case BuilderFaultKind.InvalidTransaction:
                frame["diff"]!["transactions"]!.AsArray().Add((JsonNode)InvalidTransaction);
                return [frame];
            default:
                return [frame];
        }
    }
}
