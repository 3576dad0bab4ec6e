using System.Net.WebSockets;
using System.Security.Cryptography;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Joining;

namespace Cloud.Host.Tests.Peering;

/// <summary>A link without a key to a test's node, over which the test sends what it likes.</summary>
internal sealed class StrangerLink(CancellationToken token) : IDisposable
{
    private readonly ClientWebSocket _socket = new();
    private readonly byte[] _buffer = new byte[1 << 20];

    public void Dispose() => _socket.Dispose();

    internal async Task OpenAsync(Uri gateway)
    {
        await _socket.ConnectAsync(new PeerUrl(gateway).Socket, token);
        PeerFrame hello = await ReceiveAsync();
        byte[] nonce = RandomNumberGenerator.GetBytes(Handshake.NonceLength);
        await SendAsync(hello with { Items = [.. hello.Items[..^1], nonce] });
        await SendAsync(new PeerFrame(FrameKind.Proof, [], []));
        Assert.Equal(FrameKind.Proof, (await ReceiveAsync()).Kind);
    }

    /// <summary>The next chunk that the node relays.</summary>
    internal async Task<ChunkProposal> ReceiveChunkAsync()
    {
        while (true)
        {
            PeerFrame frame = await ReceiveAsync();
            if (frame.Kind == FrameKind.Status)
            {
                // A silent peer is dropped.
                await SendAsync(frame);
            }
            else if (frame.Kind == FrameKind.Gossip
                && frame.Items.Select(static wire => GossipItem.Decode(wire)?.Message).OfType<ChunkProposal>()
                    .FirstOrDefault() is { } chunk)
            {
                return chunk;
            }
        }
    }

    /// <summary>Why the node closes the link.</summary>
    internal async Task<PeerFault> ReceiveGoodbyeAsync()
    {
        while (true)
        {
            if (await ReceiveAsync() is { Kind: FrameKind.Goodbye, Numbers: [var fault] })
            {
                return (PeerFault)fault;
            }
        }
    }

    internal Task GossipAsync(IMessage item, int times = 1) =>
        SendAsync(new PeerFrame(FrameKind.Gossip, [], [.. Enumerable.Repeat(GossipItem.Of(item).Encode(), times)]));

    private Task SendAsync(PeerFrame frame) =>
        _socket.SendAsync(frame.Encode(), WebSocketMessageType.Binary, endOfMessage: true, token);

    private async Task<PeerFrame> ReceiveAsync()
    {
        int length = 0;
        ValueWebSocketReceiveResult part;
        do
        {
            part = await _socket.ReceiveAsync(_buffer.AsMemory(length), token);
            length += part.Count;
        }
        while (!part.EndOfMessage);
        return Assert.IsType<PeerFrame>(PeerFrame.Decode(_buffer.AsSpan(0, length)));
    }
}
