using System.Diagnostics;
using Cloud.Load.Age;
using Cloud.Testing;

namespace Cloud.Load.Chaos;

/// <summary>Runs <c>cloud</c> as users and operators do. All its output goes to <c>cloud.log</c>.</summary>
internal sealed class CloudCommand(Run run, PublicL1 l1)
{
    internal const string OperatorKey = "the-operator-key-of-the-chaos-drill";

    /// <summary>Deploys the rollup, and owns it.</summary>
    internal static TestAccount Owner => TestAccount.Of(0);

    /// <summary>The connection string of the cluster's database; null without one.</summary>
    internal string? Database { get; set; }

    /// <summary>Returns whether the command has succeeded.</summary>
    internal async Task<bool> TryAsync(TestAccount payer, params string[] words)
    {
        ProcessStartInfo start = NodeProcess.StartOf("cloud", run.PathOf("cloud.log"), words, run.Programs);
        start.Environment["PRECONF_L1_KEY"] = payer.PrivateKey;
        start.Environment["PRECONF_L1"] = l1.Urls;
        start.Environment["PRECONF_API_KEY"] = OperatorKey;
        start.Environment["Silo__StorageConnection"] = Database;
        using Process cloud = Process.Start(start)!;
        try
        {
            await cloud.WaitForExitAsync(run.Token);
        }
        finally
        {
            cloud.Kill();
        }

        run.Say($"cloud {string.Join(' ', words.TakeWhile(static word => word[0] != '-'))}: exit {cloud.ExitCode}");
        return cloud.ExitCode == 0;
    }

    /// <summary>Repeats a command until it succeeds, since a fault may have met it. The seed's end ends it.</summary>
    internal async Task InsistAsync(TestAccount payer, Func<string[]> words)
    {
        while (!await TryAsync(payer, words()))
        {
            await run.WaitAsync(3);
        }
    }
}
