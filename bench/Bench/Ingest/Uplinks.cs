using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace Cloud.Bench.Ingest;

/// <summary>Limits what each silo sends to the other silos, over all its connections together.</summary>
/// <remarks>A silo advertises <see cref="Advertised"/>, where this listens, and listens on 127.0.0.1 itself.</remarks>
/// <param name="bytesPerSecond">The limit of each silo.</param>
internal sealed partial class Uplinks(int bytesPerSecond) : IDisposable
{
    internal const string Advertised = "127.0.0.2";

    // Small, so that the connections of a silo take turns as packets do.
    private const int Quantum = 4096;

    // What an idle link may send at once. It makes up for timers that are late.
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<int, Link> _links = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    /// <summary>The bytes that each silo has sent so far.</summary>
    internal long[] Sent
    {
        get
        {
            lock (_links)
            {
                return [.. _links.Values.Select(static link => link.Sent)];
            }
        }
    }

    /// <summary>Serves the port of a silo's process.</summary>
    internal void Add(int process, int port)
    {
        lock (_links)
        {
            _links.Add(process, new Link());
        }

        _ = AcceptAsync(process, port, _stop.Token);
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Asks the kernel, through iproute2's <c>ss</c>, which process has opened a connection.</summary>
    private static async Task<int> FindCallerAsync(IPEndPoint from, int to, CancellationToken token)
    {
        string[] filter = ["-tnpH", $"sport = :{from.Port} and dport = :{to}"];
        using Process ss = Process.Start(new ProcessStartInfo("ss", filter) { RedirectStandardOutput = true })!;
        Match found = ProcessId().Match(await ss.StandardOutput.ReadToEndAsync(token));
        return found.Success ? int.Parse(found.Groups[1].ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    [GeneratedRegex(@"pid=(\d+)")]
    private static partial Regex ProcessId();

    private async Task AcceptAsync(int process, int port, CancellationToken token)
    {
        using TcpListener listener = new(IPAddress.Parse(Advertised), port);
        listener.Start();
        while (true)
        {
            _ = ServeAsync(await listener.AcceptSocketAsync(token), process, port, token);
        }
    }

    /// <summary>An exception ends both connections, which is how either silo learns of it.</summary>
    private async Task ServeAsync(Socket accepted, int process, int port, CancellationToken token)
    {
        using Socket caller = accepted;
        using Socket called = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        caller.NoDelay = true;
        int calling = await FindCallerAsync((IPEndPoint)caller.RemoteEndPoint!, port, token);
        await called.ConnectAsync(IPAddress.Loopback, port, token);
        await Task.WhenAny(PassAsync(caller, called, calling, token), PassAsync(called, caller, process, token));
    }

    private async Task PassAsync(Socket from, Socket to, int sender, CancellationToken token)
    {
        byte[] buffer = new byte[Quantum];
        while (await from.ReceiveAsync(buffer, token) is > 0 and var length)
        {
            if (Reserve(sender, length) is { TotalMilliseconds: >= 1 } wait)
            {
                await Task.Delay(wait, token);
            }

            await to.SendAsync(buffer.AsMemory(0, length), token);
        }
    }

    /// <returns>The time until the bytes have left the sender.</returns>
    private TimeSpan Reserve(int sender, int bytes)
    {
        lock (_links)
        {
            (Link link, TimeSpan now) = (_links[sender], _clock.Elapsed);
            link.Sent += bytes;
            link.FreeAt = (link.FreeAt > now - Burst ? link.FreeAt : now - Burst)
                + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
            return link.FreeAt - now;
        }
    }

    private sealed class Link
    {
        internal long Sent { get; set; }

        internal TimeSpan FreeAt { get; set; }
    }
}
