using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Cloud.Bench.Ingest;

/// <summary>What a silo's process has used so far.</summary>
/// <param name="Processor">Processor time.</param>
/// <param name="ToSilos">Bytes sent to other silos.</param>
/// <param name="ToDatabase">Bytes sent to the database.</param>
internal readonly partial record struct SiloUse(TimeSpan Processor, long ToSilos, long ToDatabase)
{
    /// <summary>Asks the kernel, through iproute2's <c>ss</c>, which counts for each open connection.</summary>
    internal static async Task<SiloUse[]> ReadAsync(Process[] silos, Func<int, bool> isSiloPort, int databasePort, CancellationToken cancellationToken)
    {
        using Process ss = Process.Start(new ProcessStartInfo("ss", ["-tinpHO", "state", "established"]) { RedirectStandardOutput = true })!;
        MatchCollection connections = Connection().Matches(await ss.StandardOutput.ReadToEndAsync(cancellationToken));
        return [.. silos.Select(silo => new SiloUse(silo.TotalProcessorTime, Sent(silo, isSiloPort), Sent(silo, port => port == databasePort)))];

        long Sent(Process silo, Func<int, bool> isPort) =>
            connections.Where(one => Number(one, "pid") == silo.Id && (isPort((int)Number(one, "local")) || isPort((int)Number(one, "peer")))).Sum(one => Number(one, "sent"));
    }

    internal SiloUse Since(SiloUse before) => new(Processor - before.Processor, ToSilos - before.ToSilos, ToDatabase - before.ToDatabase);

    private static long Number(Match connection, string name) => long.Parse(connection.Groups[name].ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex(@":(?<local>\d+) +\S+:(?<peer>\d+) +users.*?pid=(?<pid>\d+).*?bytes_sent:(?<sent>\d+)")]
    private static partial Regex Connection();
}
