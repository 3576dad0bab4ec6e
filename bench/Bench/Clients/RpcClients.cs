using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;

namespace Cloud.Bench.Clients;

/// <summary>JSON-RPC clients in a process of their own, so that what they cost is not counted as the server's: a thread for each connection, which asks and reads, and does nothing else.</summary>
internal static class RpcClients
{
    /// <summary>First argument of the process.</summary>
    public const string Verb = "rpc-clients";

    private const int Pause = 100;

    /// <summary>Asks from another process.</summary>
    /// <param name="server">The endpoint.</param>
    /// <param name="bodies">Requests, one a line. A connection sends each so-many-th of them, in their order.</param>
    /// <param name="connections">How many ask at a time.</param>
    /// <param name="limit">How long; the requests are repeated until then. Null to send each once.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <returns>What came of it.</returns>
    public static async Task<RpcLoad> RunAsync(Uri server, IEnumerable<string> bodies, int connections, TimeSpan? limit, CancellationToken cancellation)
    {
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllLinesAsync(file, bodies, cancellation).ConfigureAwait(false);
            double seconds = limit?.TotalSeconds ?? 0;
            ProcessStartInfo start = new(
                "dotnet", [typeof(RpcClients).Assembly.Location, Verb, server.ToString(), file, $"{connections}", seconds.ToString(CultureInfo.InvariantCulture)])
            {
                RedirectStandardOutput = true,
            };
            using Process process = Process.Start(start)!;
            try
            {
                string output = await process.StandardOutput.ReadToEndAsync(cancellation).ConfigureAwait(false);
                await process.WaitForExitAsync(cancellation).ConfigureAwait(false);
                return JsonSerializer.Deserialize<RpcLoad>(output) ?? throw new InvalidOperationException("The clients have told nothing.");
            }
            finally
            {
                if (!process.HasExited)
                {
                    process.Kill();
                }
            }
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>Runs the process.</summary>
    /// <param name="arguments">Endpoint, file, connections, seconds or 0.</param>
    public static int Run(ReadOnlySpan<string> arguments)
    {
        Uri server = new(arguments[0]);
        int connections = int.Parse(arguments[2], CultureInfo.InvariantCulture);
        TimeSpan limit = TimeSpan.FromSeconds(double.Parse(arguments[3], CultureInfo.InvariantCulture));
        byte[][] requests = [.. File.ReadLines(arguments[1]).Select(body => RequestOf(server, body))];
        IPEndPoint address = new(IPAddress.Parse(server.Host), server.Port);
        List<double>[] times = [.. Enumerable.Range(0, connections).Select(static _ => new List<double>())];
        int refused = 0;
        string refusal = "";
        using Barrier ready = new(connections + 1);
        Thread[] threads =
        [
            .. Enumerable.Range(0, connections).Select(place => new Thread(() =>
            {
                using RpcConnection connection = new(address);
                ready.SignalAndWait();
                long begin = Stopwatch.GetTimestamp();
                for (int i = place; limit > TimeSpan.Zero ? Stopwatch.GetElapsedTime(begin) < limit : i < requests.Length; i += connections)
                {
                    long asked = Stopwatch.GetTimestamp();
                    ReadOnlySpan<byte> answer = connection.Ask(requests[i % requests.Length]);
                    while (answer.IndexOf("txpool is full"u8) >= 0 || answer.IndexOf("account limit exceeded"u8) >= 0)
                    {
                        // As the answer says: the chain cannot keep up, and the account's next one has to wait for this one.
                        Thread.Sleep(Pause);
                        answer = connection.Ask(requests[i % requests.Length]);
                    }

                    times[place].Add(Stopwatch.GetElapsedTime(asked).TotalMilliseconds);
                    if (answer.IndexOf("\"error\""u8) >= 0 && Interlocked.Increment(ref refused) == 1)
                    {
                        refusal = Encoding.UTF8.GetString(answer);
                    }
                }
            })),
        ];
        Array.ForEach(threads, static thread => thread.Start());
        ready.SignalAndWait();
        long start = Stopwatch.GetTimestamp();
        Array.ForEach(threads, static thread => thread.Join());
        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        double[] all = [.. times.SelectMany(static own => own)];
        Console.WriteLine(JsonSerializer.Serialize(new RpcLoad(all.Length, refused, refusal, seconds, BenchRun.Percentile(all, 0.5), BenchRun.Percentile(all, 0.99))));
        return 0;
    }

    private static byte[] RequestOf(Uri server, string body) => Encoding.UTF8.GetBytes(
        $"POST {server.PathAndQuery} HTTP/1.1\r\nHost: {server.Authority}\r\nContent-Type: application/json\r\nContent-Length: {Encoding.UTF8.GetByteCount(body)}\r\n\r\n{body}");
}
