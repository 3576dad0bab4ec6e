using System.Net;
using System.Net.Sockets;

namespace Cloud.Bench.Cluster;

/// <summary>Passes connections from a port of loopback to a server, and delays what the clients send.</summary>
/// <remarks>It uses threads that sleep, since the runtime's timers are up to 4 ms late.</remarks>
internal sealed class SlowLink : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private volatile int _delayMs;

    internal SlowLink(string host, int port)
    {
        _listener.Start();
        _ = AcceptAsync(host, port);
    }

    internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Milliseconds that each round trip takes longer.</summary>
    internal int DelayMs
    {
        get => _delayMs;
        set => _delayMs = value;
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(string host, int port)
    {
        while (true)
        {
            Socket client = await _listener.AcceptSocketAsync();
            Socket server = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            client.NoDelay = true;
            server.Connect(host, port);
            new Thread(() => Pass(client, server, isDelayed: true)) { IsBackground = true }.Start();
            new Thread(() => Pass(server, client, isDelayed: false)) { IsBackground = true }.Start();
        }
    }

    private void Pass(Socket from, Socket to, bool isDelayed)
    {
        byte[] buffer = new byte[256 << 10];
        try
        {
            while (from.Receive(buffer) is > 0 and var length)
            {
                if (isDelayed && DelayMs > 0)
                {
                    Thread.Sleep(DelayMs);
                }

                to.Send(buffer.AsSpan(0, length));
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // One side has closed the connection.
        }
        finally
        {
            from.Dispose();
            to.Dispose();
        }
    }
}
