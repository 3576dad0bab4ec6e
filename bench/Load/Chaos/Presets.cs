using System.CommandLine;
using static Cloud.Load.Chaos.Item;

namespace Cloud.Load.Chaos;

/// <summary>Scenarios of the chaos drill that have commands of their own.</summary>
internal static class Presets
{
    internal const string KillsName = "kills";
    internal const string QuietName = "quiet";

    internal static Command Kills(Option<bool> log)
    {
        Option<int?> validators = DrillOptions.Number("--validators", "Size of the committee (default: 4)", 1, 128);
        Option<int?> tps = DrillOptions.Number("--tps", "Transfers a second (default: 50)", 1, 100_000);
        Option<int?> kills = DrillOptions.Number("--kills", "How often it is killed (default: 50)", 0, 100_000);
        Option<int> seed = new("--seed") { Description = "Decides when", DefaultValueFactory = _ => 1 };
        Command command = new(KillsName, "kill -9 of one process every few seconds under load: no promise may break")
        {
            validators, tps, kills, seed, log,
        };
        command.SetAction((arguments, token) => RunAsync(
            new(arguments.GetValue(seed), [OneProcess, Continuous])
            {
                Validators = arguments.GetValue(validators) ?? 4,
                Tps = arguments.GetValue(tps) ?? 50,
                QuickKills = arguments.GetValue(kills) ?? 50,
            },
            arguments.GetValue(log),
            token));
        return command;
    }

    internal static Command Quiet()
    {
        Command command = new(QuietName, "A quiet rollup posts batches, and its keeper brings the fees to L1");
        command.SetAction((_, token) => RunAsync(new(1, [OneProcess, Continuous, PostingBatches, Fees]), false, token));
        return command;
    }

    private static Task<int> RunAsync(Scenario scenario, bool isVerbose, CancellationToken token) =>
        ChaosCommand.RunAsync([scenario with { IsHarmless = true }], Harness.Launch.Programs, isVerbose, token);
}
