using Cloud.Silo.Hosting;

namespace Cloud.Fleet;

/// <summary>Many rollups in one process, for as long as is asked.</summary>
internal static class FleetRun
{
    private const string OperatorKey = "Gateway:Keys:OperatorKey";

    /// <summary>Runs until the process is asked to end.</summary>
    /// <param name="folder">Where the rollups are.</param>
    /// <param name="listen">Where all of them are served.</param>
    /// <param name="rollup">How each of them is set up.</param>
    /// <param name="cli">What users type to start the command line.</param>
    /// <param name="cancellationToken">Ends the run.</param>
    internal static async Task RunAsync(
        string folder, string listen, RollupHostOptions rollup, string cli, CancellationToken cancellationToken)
    {
        string key = Environment.GetEnvironmentVariable(OperatorKey.Replace(":", "__", StringComparison.Ordinal)) ?? rollup.Settings?[OperatorKey] ?? "";
        RollupFleet fleet = await RollupFleet.StartAsync(
            new FleetOptions { Folder = folder, Listen = listen, Rollup = rollup, OperatorKey = key, Progress = rollup.Progress }, cancellationToken).ConfigureAwait(false);
        await using (fleet.ConfigureAwait(false))
        {
            string url = fleet.Address.ToString().TrimEnd('/');
            string manage = $"Create one in the console at {url}/ or: {cli} rollup create NAME --url {url}";
            Console.WriteLine($"""

                {fleet.Names.Count} rollups of {folder} at {url}/NAME/ and at host names that begin with NAME
                {(key.Length > 0 ? manage : "Set Gateway__Keys__OperatorKey to add and remove rollups while it runs.")}
                """);
            await fleet.WaitForShutdownAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
