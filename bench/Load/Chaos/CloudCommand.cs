using System.Text.Json.Nodes;
using Cloud.Harness;
using Cloud.Testing;

namespace Cloud.Load.Chaos;

/// <summary>Runs <c>cloud</c> as users and operators do.</summary>
internal sealed class CloudCommand(Run run, PublicL1 l1)
{
    internal const string KeyPassword = "the password of the drill's keys";

    internal const string OperatorKey = "the-operator-key-of-the-chaos-drill";

    internal static TestAccount Owner => TestAccount.Of(0);

    /// <summary>Deploys the rollup, and keeps one seat.</summary>
    internal static TestAccount Payer => TestAccount.Of(3);

    /// <summary>The connection string of the cluster's database; null without one.</summary>
    internal string? Database { get; set; }

    /// <summary>Returns whether the command has succeeded. Its output goes to <c>cloud.log</c>.</summary>
    internal async Task<bool> TryAsync(TestAccount payer, params string[] words)
    {
        Launch cloud = LaunchOf(payer, words) with { Log = run.PathOf("cloud.log") };
        (int code, _, _) = await cloud.RunAsync(run.Token);
        run.Say($"{NameOf(words)}: exit {code}");
        return code == 0;
    }

    /// <summary>Returns the document of a command that runs before the faults, and so must succeed.</summary>
    internal async Task<JsonNode> AskAsync(TestAccount payer, string[] words)
    {
        (int code, string output, string errors) = await LaunchOf(payer, [.. words, "--json"]).RunAsync(run.Token);
        run.Say($"{NameOf(words)}: exit {code}");
        return code == 0
            ? JsonNode.Parse(output)!
            : throw new SeedEndedException(Check.Start, $"{NameOf(words)} has failed: {errors.Trim()}");
    }

    /// <summary>Repeats a command until it succeeds, since a fault may have met it. The seed's end ends it.</summary>
    internal async Task InsistAsync(TestAccount payer, Func<string[]> words)
    {
        while (!await TryAsync(payer, words()))
        {
            await run.WaitAsync(3);
        }
    }

    private static string NameOf(string[] words) =>
        $"cloud {string.Join(' ', words.TakeWhile(static word => word[0] != '-'))}";

    private Launch LaunchOf(TestAccount payer, string[] words) => Launch.Product("cloud", words, run.Programs) with
    {
        Variables = new()
        {
            ["PRECONF_L1_KEY"] = payer.PrivateKey,
            ["PRECONF_L1"] = l1.Urls,
            ["PRECONF_KEY_PASSWORD"] = KeyPassword,
            ["PRECONF_API_KEY"] = OperatorKey,
            ["Silo__StorageConnection"] = Database,
        },
    };
}
