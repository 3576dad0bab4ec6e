using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;

namespace Cloud.Bench.Clients;

/// <summary>One HTTP/1.1 connection with one request at a time. Costs a tenth of what HttpClient does, which on a small machine is taken from the server.</summary>
internal sealed class RpcConnection : IDisposable
{
    private byte[] _buffer = new byte[1 << 16];
    private int _filled;

    public RpcConnection(IPEndPoint server)
    {
        Socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        Socket.Connect(server);
    }

    /// <summary>For who waits for several.</summary>
    public Socket Socket { get; }

    /// <summary>Sends a request.</summary>
    public void Send(ReadOnlySpan<byte> request)
    {
        Socket.Send(request);
        _filled = 0;
    }

    /// <summary>Reads what has come, and waits where nothing has.</summary>
    /// <param name="answer">The answer's body, until the next request.</param>
    /// <returns>False where more is to come.</returns>
    public bool TryReceive(out ReadOnlySpan<byte> answer)
    {
        Receive();
        ReadOnlySpan<byte> received = _buffer.AsSpan(0, _filled);
        int head = received.IndexOf("\r\n\r\n"u8);
        answer = head < 0 ? default : received[(head + 4)..];

        // Without a length it comes in chunks: the last one is empty.
        return head >= 0 && (Field(received[..head], "content-length:"u8) is { } length ? answer.Length >= length : received.EndsWith("\r\n0\r\n\r\n"u8));
    }

    public void Dispose() => Socket.Dispose();

    private static int? Field(ReadOnlySpan<byte> head, ReadOnlySpan<byte> name)
    {
        foreach (Range line in head.Split("\r\n"u8))
        {
            ReadOnlySpan<byte> text = head[line];
            if (text.Length > name.Length && System.Text.Ascii.EqualsIgnoreCase(text[..name.Length], name) && Utf8Parser.TryParse(text[name.Length..].Trim((byte)' '), out int value, out _))
            {
                return value;
            }
        }

        return null;
    }

    private void Receive()
    {
        if (_filled == _buffer.Length)
        {
            Array.Resize(ref _buffer, 2 * _buffer.Length);
        }

        int received = Socket.Receive(_buffer.AsSpan(_filled));
        _filled += received > 0 ? received : throw new IOException("The server has closed the connection.");
    }
}
