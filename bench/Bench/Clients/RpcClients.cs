using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;

namespace Cloud.Bench.Clients;

/// <summary>JSON-RPC clients in a process of their own, so that what they cost is not counted as the server's: one thread asks and reads for all connections, and does nothing else.</summary>
internal static class RpcClients
{
    /// <summary>First argument of the process.</summary>
    public const string Verb = "rpc-clients";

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
                return JsonSerializer.Deserialize<RpcLoad>(output) ?? throw new InvalidOperationException("The clients reported no result.");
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
        using RpcAskers askers = new(new IPEndPoint(IPAddress.Parse(server.Host), server.Port), connections, requests, limit);
        Console.WriteLine(JsonSerializer.Serialize(askers.Run()));
        return 0;
    }

    private static byte[] RequestOf(Uri server, string body) => Encoding.UTF8.GetBytes(
        $"POST {server.PathAndQuery} HTTP/1.1\r\nHost: {server.Authority}\r\nContent-Type: application/json\r\nContent-Length: {Encoding.UTF8.GetByteCount(body)}\r\n\r\n{body}");
}
