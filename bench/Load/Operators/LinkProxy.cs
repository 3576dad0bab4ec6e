using System.Diagnostics;
using System.Net.WebSockets;
using System.Threading.Channels;
using Cloud.Harness;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Settlement.Joining;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Cloud.Load.Operators;

/// <summary>The network between installations, on loopback. It delays frames, cuts links and changes gossip.</summary>
internal sealed class LinkProxy : IAsyncDisposable
{
    /// <summary>The time of one way.</summary>
    internal static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(40);

    private const int QueuedFrames = 4096;

    private readonly WebApplication _server = Loopback.CreateServer();
    private volatile Installation? _cutOff;
    private volatile Tap[] _taps = [];

    internal LinkProxy(IReadOnlyList<Installation> nodes)
    {
        foreach (Installation from in nodes)
        {
            foreach (Installation to in nodes)
            {
                _server.MapGet($"/{from}/{to}/peer/{{**file}}", context => ForwardAsync(context, from, to));
            }
        }
    }

    /// <summary>Sees a message on its way, on any thread, and gives those that travel in its place.</summary>
    internal delegate IEnumerable<GossipItem> Tap(Installation from, Installation to, GossipItem item);

    /// <summary>The installation whose frames are lost in both directions, without a word; null for none.</summary>
    internal Installation? CutOff { get => _cutOff; set => _cutOff = value; }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    internal Task StartAsync(CancellationToken token) => _server.StartAsync(token);

    /// <summary>The URLs under which one installation reaches others, as an option takes them.</summary>
    internal string UrlsOf(Installation from, params Installation[] peers) =>
        string.Join(',', peers.Select(to => $"{_server.Urls.First()}/{from}/{to}"));

    /// <summary>Adds a tap for the rest of the run, since nodes offer old messages again.</summary>
    internal void Add(Tap tap) => _taps = [.. _taps, tap];

    private static bool IsLoss(Exception exception) =>
        exception is WebSocketException or HttpRequestException or IOException or OperationCanceledException;

    private bool IsCut(Installation one, Installation other) => _cutOff is { } cut && (cut == one || cut == other);

    private async Task ForwardAsync(HttpContext context, Installation from, Installation to)
    {
        CancellationToken token = context.RequestAborted;
        try
        {
            await Task.Delay(Delay * 2, token);
            if (IsCut(from, to))
            {
                context.Abort();
            }
            else if (context.WebSockets.IsWebSocketRequest)
            {
                using ClientWebSocket far = new();
                await far.ConnectAsync(new PeerUrl(to.Url).Socket, token);
                using WebSocket near = await context.WebSockets.AcceptWebSocketAsync();
                await JoinAsync(near, from, far, to, token);
            }
            else
            {
                Uri file = new($"peer/{context.Request.RouteValues["file"]}", UriKind.Relative);
                await Loopback.ForwardAsync(context, to.Http, file);
            }
        }
        catch (Exception exception) when (IsLoss(exception))
        {
            // One end is gone, and the other one learns it as it would without a proxy.
            context.Abort();
        }
    }

    private async Task JoinAsync(
        WebSocket near, Installation from, WebSocket far, Installation to, CancellationToken token)
    {
        using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task[] pumps = [.. Pump(near, from, far, to, ended.Token), .. Pump(far, to, near, from, ended.Token)];
        Task first = await Task.WhenAny(pumps);
        await ended.CancelAsync();
        await Task.WhenAll(pumps).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <summary>Moves the frames of one direction. The end of either task ends the link.</summary>
    private Task[] Pump(WebSocket source, Installation from, WebSocket sink, Installation to, CancellationToken token)
    {
        Channel<(long At, byte[] Frame)> queue = Channel.CreateBounded<(long, byte[])>(QueuedFrames);
        return [ReceiveAsync(), SendAsync()];

        async Task ReceiveAsync()
        {
            byte[] buffer = new byte[64 << 10];
            using MemoryStream frame = new();
            while (await source.ReceiveAsync(buffer.AsMemory(), token)
                is { MessageType: not WebSocketMessageType.Close } part)
            {
                frame.Write(buffer, 0, part.Count);
                if (part.EndOfMessage)
                {
                    await queue.Writer.WriteAsync((Stopwatch.GetTimestamp(), frame.ToArray()), token);
                    frame.SetLength(0);
                }
            }

            // The goodbye is still on its way.
            await Task.Delay(Delay * 2, token);
        }

        async Task SendAsync()
        {
            bool hasLost = false;
            await foreach ((long at, byte[] frame) in queue.Reader.ReadAllAsync(token))
            {
                if (Delay - Stopwatch.GetElapsedTime(at) is { Ticks: > 0 } left)
                {
                    await Task.Delay((int)Math.Ceiling(left.TotalMilliseconds), token);
                }

                if (IsCut(from, to))
                {
                    hasLost = true;
                }
                else if (hasLost)
                {
                    // TCP leaves no gap in a stream, so the link ends and is dialed again.
                    return;
                }
                else
                {
                    await sink.SendAsync(Change(frame, from, to), WebSocketMessageType.Binary, true, token);
                }
            }
        }
    }

    private byte[] Change(byte[] encoded, Installation from, Installation to) =>
        _taps is [_, ..] taps && PeerFrame.Decode(encoded) is { Kind: FrameKind.Gossip or FrameKind.Answer } frame
            ? (frame with
            {
                Items =
                [
                    .. frame.Items.SelectMany(wire => GossipItem.Decode(wire) is not { } item
                        ? [wire]
                        : taps.Aggregate(
                                (IEnumerable<GossipItem>)[item],
                                (items, tap) => items.SelectMany(one => tap(from, to, one)))
                            .Select(one => ReferenceEquals(one, item) ? wire : one.Encode())),
                ],
            }).Encode()
            : encoded;
}
