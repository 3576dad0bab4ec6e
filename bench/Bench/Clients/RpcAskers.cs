using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Cloud.Bench.Clients;

/// <summary>Connections that each ask, wait for the answer and ask the next. One thread serves all: waking a thread for each answer would take twice as much from the server's processors.</summary>
internal sealed class RpcAskers : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly byte[][] _requests;
    private readonly TimeSpan _limit;
    private readonly int _connections;
    private readonly Dictionary<Socket, Asker> _askers = [];
    private readonly Queue<(Asker Asker, long Since)> _paused = [];
    private readonly List<double> _times = [];
    private long _begin;
    private int _refused;
    private string _refusal = "";

    /// <summary>Connects.</summary>
    /// <param name="server">Whom to ask.</param>
    /// <param name="connections">How many; each has every so many-th request.</param>
    /// <param name="requests">Whole HTTP requests.</param>
    /// <param name="limit">How long to go through them again and again; zero for once.</param>
    public RpcAskers(IPEndPoint server, int connections, byte[][] requests, TimeSpan limit)
    {
        (_requests, _limit, _connections) = (requests, limit, connections);
        for (int place = 0; place < connections; place++)
        {
            RpcConnection connection = new(server);
            _askers.Add(connection.Socket, new Asker(connection) { Request = place });
        }
    }

    /// <summary>Asks until all is answered.</summary>
    public RpcLoad Run()
    {
        _begin = Stopwatch.GetTimestamp();
        Array.ForEach([.. _askers.Values], Ask);
        List<Socket> readable = [];
        while (_askers.Count > 0)
        {
            while (_paused.TryPeek(out (Asker Asker, long Since) first) && Stopwatch.GetElapsedTime(first.Since) >= Pause)
            {
                Send(_paused.Dequeue().Asker);
            }

            readable.Clear();
            readable.AddRange(_askers.Keys);
            Socket.Select(readable, null, null, Pause / 10);
            foreach (Socket socket in readable)
            {
                Read(_askers[socket]);
            }
        }

        double seconds = Stopwatch.GetElapsedTime(_begin).TotalSeconds;
        double[] times = [.. _times];
        return new RpcLoad(times.Length, _refused, _refusal, seconds, BenchRun.Percentile(times, 0.5), BenchRun.Percentile(times, 0.99));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (Asker asker in _askers.Values)
        {
            asker.Connection.Dispose();
        }
    }

    private void Ask(Asker asker)
    {
        if (_limit > TimeSpan.Zero ? Stopwatch.GetElapsedTime(_begin) < _limit : asker.Request < _requests.Length)
        {
            asker.AskedAt = Stopwatch.GetTimestamp();
            Send(asker);
        }
        else
        {
            _askers.Remove(asker.Connection.Socket);
            asker.Connection.Dispose();
        }
    }

    private void Send(Asker asker) => asker.Connection.Send(_requests[asker.Request % _requests.Length]);

    private void Read(Asker asker)
    {
        if (!asker.Connection.TryReceive(out ReadOnlySpan<byte> answer))
        {
            return;
        }

        if (answer.IndexOf("txpool is full"u8) >= 0 || answer.IndexOf("account limit exceeded"u8) >= 0)
        {
            // As the answer says: the chain cannot keep up, and the account's next one has to wait for this one.
            _paused.Enqueue((asker, Stopwatch.GetTimestamp()));
            return;
        }

        _times.Add(Stopwatch.GetElapsedTime(asker.AskedAt).TotalMilliseconds);
        if (answer.IndexOf("\"error\""u8) >= 0 && ++_refused == 1)
        {
            _refusal = Encoding.UTF8.GetString(answer);
        }

        asker.Request += _connections;
        Ask(asker);
    }

    private sealed class Asker(RpcConnection connection)
    {
        internal RpcConnection Connection => connection;

        internal int Request { get; set; }

        internal long AskedAt { get; set; }
    }
}
