using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Cloud.Bench.Cluster;

/// <summary>Passes connections from a port of loopback to a server, and delays what the server sends.</summary>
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

            // The queue lets bytes travel side by side, as on a wire: a stream does not wait for an answer.
            BlockingCollection<(long SentAt, byte[] Bytes)> wire = [];
            Start(() => Read(client, bytes => server.Send(bytes)), server.Dispose);
            Start(() => Read(server, bytes => wire.Add((Stopwatch.GetTimestamp(), bytes))), wire.CompleteAdding);
            Start(() => Deliver(wire, client), client.Dispose);
        }
    }

    private static void Start(Action pass, Action end)
    {
        new Thread(Run) { IsBackground = true }.Start();

        void Run()
        {
            try
            {
                pass();
            }
            catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
            {
                // One side has closed the connection.
            }
            finally
            {
                end();
            }
        }
    }

    private static void Read(Socket from, Action<byte[]> take)
    {
        byte[] buffer = new byte[64 << 10];
        while (from.Receive(buffer) is > 0 and var length)
        {
            take(buffer[..length]);
        }
    }

    private void Deliver(BlockingCollection<(long SentAt, byte[] Bytes)> wire, Socket to)
    {
        foreach ((long sentAt, byte[] bytes) in wire.GetConsumingEnumerable())
        {
            if (DelayMs - Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds is > 0 and var left)
            {
                Thread.Sleep((int)Math.Ceiling(left));
            }

            to.Send(bytes);
        }
    }
}
