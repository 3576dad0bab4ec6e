using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Threading.Channels;
using Cloud.Duties.Alarms;
using Cloud.Duties.Memory;
using Cloud.Gateway.Http;
using Cloud.Network.Links;
using Cloud.Network.Sockets;
using Cloud.Settlement.Joining;
using Cloud.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests.Peering;

public sealed class PeerSocketTests : IAsyncLifetime
{
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(2));
    private readonly RecordingRouter _server = new();
    private readonly RecordingRouter _client = new();
    private readonly AlarmRegistry _alarms = new(TimeProvider.System);
    private readonly Channel<string> _requests = Channel.CreateUnbounded<string>();
    private readonly MemoryBudget _budget = new(1L << 30);
    private WebApplication _application = null!;

    private CancellationToken Token => _limit.Token;

    private MemoryShare Part => _budget[MemoryPart.Peers];

    private PeerMemory Memory => field ??= new(Part);

    private PeerUrl Url => new(new UriBuilder(_application.Urls.First()) { UserName = "secret", Path = "bakery/" }.Uri);

    public async ValueTask InitializeAsync()
    {
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _application = builder.Build();
        _application.UseWebSockets();
        _application.Run(ServeAsync);
        await _application.StartAsync(Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _limit.CancelAsync();
        await _application.DisposeAsync();
        _limit.Dispose();
        _budget.Dispose();
    }

    [Fact]
    public async Task Frames_up_to_the_limit_arrive_whole_and_in_order_in_both_directions()
    {
        await using TestDuties dialer = await DialAsync();
        (IPeerLink dialed, IPeerLink accepted) = await LinksAsync();
        int[] lengths = [1, 16 << 10, (16 << 10) + 1, _server.MaxFrameBytes, 7];
        byte[][] frames = [.. lengths.Select(RandomNumberGenerator.GetBytes)];
        Assert.All(frames, frame => Assert.True(dialed.TrySend(frame) && accepted.TrySend(frame)));
        foreach (byte[] frame in frames)
        {
            Assert.Equal(frame, await _server.Frames.Reader.ReadAsync(Token));
            Assert.Equal(frame, await _client.Frames.Reader.ReadAsync(Token));
        }

        Assert.Equal("/bakery/peer secret", await _requests.Reader.ReadAsync(Token));
    }

    [Theory]
    [InlineData(WebSocketMessageType.Binary, 100_001, 4007, "TooLarge")]
    [InlineData(WebSocketMessageType.Text, 10, 4008, "Undecodable")]
    public async Task A_message_that_is_too_long_or_text_gets_its_fault_in_the_close_frame(
        WebSocketMessageType type, int length, int status, string fault)
    {
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(Url.Socket, Token);
        await socket.SendAsync(new byte[length], type, endOfMessage: true, Token);
        await socket.ReceiveAsync(new byte[1], Token);
        Assert.Equal((status, fault), ((int)socket.CloseStatus!, socket.CloseStatusDescription));
        Assert.False(_server.Frames.Reader.TryRead(out _));
    }

    [Fact]
    public void The_queue_of_a_link_that_sends_nothing_is_bounded_in_bytes_and_in_frames()
    {
        using WebSocket unused = WebSocket.CreateFromStream(new MemoryStream(), new WebSocketCreationOptions());
        Assert.Equal(PeerSocket.QueuedLongFrames, Fill(new byte[_server.MaxFrameBytes]));
        Assert.Equal(PeerSocket.MaxQueuedFrames, Fill(new byte[1]));

        int Fill(byte[] frame)
        {
            using PeerMemory.Link held = Memory.Open("peer");
            PeerSocket link = new(unused, _server, "peer", isDialed: false, held, TimeProvider.System);
            return Enumerable.Range(0, 1_000_000).TakeWhile(_ => link.TrySend(frame)).Count();
        }
    }

    [Fact]
    public void Followers_that_read_nothing_hold_half_of_the_budget_and_a_dialed_peer_always_has_room()
    {
        using WebSocket unused = WebSocket.CreateFromStream(new MemoryStream(), new WebSocketCreationOptions());
        byte[] frame = new byte[_server.MaxFrameBytes];
        List<PeerMemory.Link> links = [];
        long queued = Enumerable.Range(0, 1000).Sum(number => (long)Fill($"{number}", isDialed: false)) * frame.Length;
        Assert.InRange(queued, Part.Limit / 3, Part.Limit / 2);
        Assert.Equal(queued, Part.Used);
        Assert.Equal(PeerSocket.QueuedLongFrames, Fill("member", isDialed: true));

        links.ForEach(static link => link.Dispose());
        Assert.Equal(0, Part.Used);

        using MemoryShare others = Part.Open(1);
        others.Resize(Part.Limit);
        Assert.Equal((0, 2), (Fill("follower", isDialed: false), Fill("member", isDialed: true)));

        int Fill(string name, bool isDialed)
        {
            links.Add(Memory.Open(name));
            PeerSocket link = new(unused, _server, name, isDialed, links[^1], TimeProvider.System);
            return Enumerable.Range(0, 100).TakeWhile(_ => link.TrySend(frame)).Count();
        }
    }

    [Fact]
    public async Task A_frame_beyond_a_followers_share_closes_its_link_and_a_short_one_does_not()
    {
        using MemoryShare others = Part.Open(1);
        others.Resize(Part.Limit);
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(Url.Socket, Token);
        await socket.SendAsync(new byte[1000], WebSocketMessageType.Binary, endOfMessage: true, Token);
        Assert.Equal(1000, (await _server.Frames.Reader.ReadAsync(Token)).Length);

        await socket.SendAsync(new byte[90_000], WebSocketMessageType.Binary, endOfMessage: false, Token);
        await socket.ReceiveAsync(new byte[1], Token);
        Assert.Equal(nameof(PeerFault.Flooding), socket.CloseStatusDescription);
    }

    [Fact]
    public async Task A_refused_dialer_raises_an_alarm_without_its_key_and_clears_it_when_a_new_link_lasts()
    {
        await using TestDuties dialer = await DialAsync();
        (_, IPeerLink accepted) = await LinksAsync();
        accepted.Close(new PeerRefusal(PeerFault.UnknownKey, "Register it."));
        await LinksAsync();
        Alarm alarm = Assert.Single(_alarms.Active);
        Assert.Equal("peer-unreachable", alarm.Kind.Name);
        Assert.StartsWith($"{Url} closed the link. UnknownKey", alarm.Cause, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", $"{alarm}", StringComparison.Ordinal);

        _client.Peers = [new PeerState(Url.Name, IsDialed: true, null, default, default)];
        while (!_alarms.Active.IsEmpty)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, Token);
        }
    }

    [Fact]
    public void The_pause_between_attempts_doubles_up_to_two_seconds_and_is_long_after_a_lasting_refusal()
    {
        Assert.Equal(
            [125, 250, 500, 1000, 2000, 2000],
            Enumerable.Range(1, 6).Select(failures => PeerDialer.PauseAfter(failures, null).TotalMilliseconds));
        Assert.Equal(TimeSpan.FromSeconds(15), PeerDialer.PauseAfter(2, new(PeerFault.OtherRollup, "")));
        Assert.Equal(TimeSpan.FromMilliseconds(250), PeerDialer.PauseAfter(2, new(PeerFault.NotRunning, "")));
    }

    private async Task ServeAsync(HttpContext context)
    {
        _requests.Writer.TryWrite($"{context.Request.Path} {context.Request.Headers[PeerUrl.KeyHeader]}");
        using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
        using PeerMemory.Link held = Memory.Open("client");
        await new PeerSocket(socket, _server, "client", isDialed: false, held, TimeProvider.System).RunAsync(Token);
    }

    private Task<TestDuties> DialAsync() =>
        TestDuties.StartAsync(new PeerDialer([Url], _client, _alarms, Memory, TimeProvider.System));

    private async Task<(IPeerLink Dialed, IPeerLink Accepted)> LinksAsync() =>
        (await _client.Links.Reader.ReadAsync(Token), await _server.Links.Reader.ReadAsync(Token));
}
