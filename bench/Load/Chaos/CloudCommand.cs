using Cloud.Harness;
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
        Launch cloud = Launch.Product("cloud", words, run.Programs) with
        {
            Log = run.PathOf("cloud.log"),
            Variables = new()
            {
                ["PRECONF_L1_KEY"] = payer.PrivateKey,
                ["PRECONF_L1"] = l1.Urls,
                ["PRECONF_API_KEY"] = OperatorKey,
                ["Silo__StorageConnection"] = Database,
            },
        };
        (int code, _, _) = await cloud.RunAsync(run.Token);
        run.Say($"cloud {string.Join(' ', words.TakeWhile(static word => word[0] != '-'))}: exit {code}");
        return code == 0;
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
