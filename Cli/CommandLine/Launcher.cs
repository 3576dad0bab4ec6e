namespace Cloud.Cli.CommandLine;

/// <summary>What users type to start the programs: scripts in a checkout, the tools' names once installed.</summary>
internal static class Launcher
{
    // A checkout builds each program into artifacts/bin/PROJECT/CONFIGURATION.
    private static readonly bool IsCheckout =
        File.Exists(Path.Combine(AppContext.BaseDirectory, "..", "..", "..", "..", "Cloud.sln"));

    /// <summary>Starts the command line.</summary>
    public static string Cli => IsCheckout ? "./cloud" : "cloud";

    /// <summary>Starts a node.</summary>
    public static string Node => IsCheckout ? "./run.sh" : "preconf-cloud";
}
