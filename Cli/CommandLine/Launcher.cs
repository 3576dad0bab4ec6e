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

    /// <summary>The program and first arguments that start the second prover.</summary>
    public static string[] SecondProver => IsCheckout
        ? ["node", Path.GetFullPath("../../../../clients/prover/dist/cli.js", AppContext.BaseDirectory)]
        : ["preconf-prover"];

    /// <summary>What to do about a native library that is missing.</summary>
    public static string NativeRemedy => IsCheckout
        ? "run ./run.sh, which installs and builds the native libraries"
        : "install the tool again, from a package that was built for this platform";
}
