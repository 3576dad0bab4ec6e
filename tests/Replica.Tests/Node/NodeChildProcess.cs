using System.Diagnostics;

namespace Cloud.Replica.Tests.Node;

/// <summary>This program again, as a sequencer of one process that a test may kill.</summary>
internal static class NodeChildProcess
{
    private const string FolderVariable = "REPLICA_TESTS_FOLDER";
    private const string GenesisVariable = "REPLICA_TESTS_GENESIS";

    // Not a module initializer: the node's threads would wait for its end.
    internal static async Task<int> Main(string[] arguments)
    {
        if (Environment.GetEnvironmentVariable(FolderVariable) is not { } folder)
        {
            return await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(arguments);
        }

        long genesis = long.Parse(Environment.GetEnvironmentVariable(GenesisVariable)!, System.Globalization.CultureInfo.InvariantCulture);
        await NodeCrashTests.RunForeverAsync(folder, DateTimeOffset.FromUnixTimeSeconds(genesis));
        return 1;
    }

    public static Process Start(string folder, DateTimeOffset genesis)
    {
        // Started as "dotnet program.dll" or by its own executable.
        string[] arguments = Path.GetFileNameWithoutExtension(Environment.ProcessPath!) == "dotnet" ? [typeof(NodeChildProcess).Assembly.Location] : [];
        return Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments)
        {
            RedirectStandardOutput = true,
            Environment =
            {
                [FolderVariable] = folder,
                [GenesisVariable] = genesis.ToUnixTimeSeconds().ToString(System.Globalization.CultureInfo.InvariantCulture),
            },
        })!;
    }
}
