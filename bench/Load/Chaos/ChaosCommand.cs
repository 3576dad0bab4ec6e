using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Cloud.Load.Chaos;

/// <summary><c>./load.sh chaos</c>: the whole product under everything at once, one seed after the other.</summary>
internal static class ChaosCommand
{
    internal const string Name = "chaos";

    private const int MostSeeds = 10_000;

    internal static Command Create()
    {
        Option<int[]> seeds = new("--seeds")
        {
            Description = "A seed, a range such as 1..150, or several of either with commas between (default: 1..3)",
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = ReadSeeds,
        };
        Option<string[]> without = new("--without")
        {
            Description = "Items to leave out, to find which of them a failure needs",
            AllowMultipleArgumentsPerToken = true,
        };
        Option<string[]> only = new("--only")
        {
            Description = "Items in place of all that the seed chooses, but its deployment and its timing profile",
            AllowMultipleArgumentsPerToken = true,
        };
        Dictionary<string, Item> optional =
            Enum.GetValues<Item>().Where(Scenario.IsOptional).ToDictionary(Scenario.NameOf);
        without.AcceptOnlyFromAmong([.. optional.Keys]);
        only.AcceptOnlyFromAmong([.. optional.Keys]);
        Option<string[]> plant = new("--plant")
        {
            Description = "Bugs to plant after the faults, one at a time, which a second prover must stop",
            AllowMultipleArgumentsPerToken = true,
        };
        Bug[] bugs = Bug.ReadAll();
        plant.AcceptOnlyFromAmong(["all", .. bugs.Select(static bug => bug.Name)]);
        Option<ushort> blocks = new("--blocks") { Description = "Keep sending until the chain has so many blocks" };
        Option<bool> list = new("--list") { Description = "Print what the seeds choose, and how often; run nothing" };
        Option<bool> verbose = new("--log") { Description = "Print each step, and keep the nodes' logs" };
        Option<DirectoryInfo> programs = new("--programs")
        {
            Description = "The folder with preconf-cloud.dll and cloud.dll, to try another build",
            DefaultValueFactory = _ => new(Harness.Launch.Programs),
        };
        programs.AcceptExistingOnly();
        Command command = new(
            Name,
            "Real processes in driven time, with the deployment, features, traffic and faults that a seed chooses: "
                + "the chain goes on by itself, and no promise breaks in silence")
        {
            seeds, without, only, plant, blocks, list, verbose, programs,
        };
        command.SetAction((arguments, token) =>
        {
            string[] leftOut = arguments.GetValue(without) ?? [];
            Item[] wanted = [.. (arguments.GetValue(only) ?? []).Select(name => optional[name])];
            string[] named = arguments.GetValue(plant) ?? [];
            Scenario[] scenarios =
            [
                .. (arguments.GetValue(seeds) is [_, ..] chosen ? chosen : [1, 2, 3])
                    .Select(seed => Scenario.Of(seed, it => wanted.Length > 0 || leftOut.Contains(Scenario.NameOf(it))))
                    .Select(one => one with
                    {
                        Items = one.Items.Union(wanted),
                        Bugs = [.. bugs.Where(bug => named.Contains("all") || named.Contains(bug.Name))],
                        Blocks = arguments.GetValue(blocks),
                    }),
            ];
            string folder = arguments.GetRequiredValue(programs).FullName;
            return arguments.GetValue(list)
                ? Task.FromResult(List(scenarios))
                : RunAsync(scenarios, folder, arguments.GetValue(verbose), token);
        });
        return command;
    }

    private static int[] ReadSeeds(ArgumentResult result)
    {
        List<int> seeds = [];
        foreach (string part in result.Tokens[0].Value.Split(',', StringSplitOptions.TrimEntries))
        {
            int[] ends = [.. part.Split("..").Select(static end =>
                int.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out int seed) ? seed : -1)];
            if (ends.Length > 2 || ends[0] < 0 || ends[^1] < ends[0] || ends[^1] - ends[0] >= MostSeeds - seeds.Count)
            {
                result.AddError($"--seeds takes up to {MostSeeds} seeds, such as 7 or 1..150, and not '{part}'");
                return [];
            }

            seeds.AddRange(Enumerable.Range(ends[0], ends[^1] - ends[0] + 1));
        }

        return [.. seeds];
    }

    private static int List(Scenario[] scenarios)
    {
        Array.ForEach(scenarios, static scenario => Console.WriteLine($"seed {scenario.Seed}: {scenario}"));
        foreach (Item item in Enum.GetValues<Item>())
        {
            Console.WriteLine($"{scenarios.Count(scenario => scenario.Has(item)),5} {Scenario.NameOf(item)}");
        }

        return 0;
    }

    internal static async Task<int> RunAsync(
        Scenario[] scenarios, string programs, bool isVerbose, CancellationToken token)
    {
        if (Environment.GetEnvironmentVariable("DRIVEN_CLOCK") is null)
        {
            Console.Error.WriteLine("error: the drill runs in driven time\n       use ./load.sh");
            return 2;
        }

        ExpectedFailures known = new();
        (int passed, int failed, int expected) = (0, 0, 0);
        foreach (Scenario scenario in scenarios)
        {
            Console.WriteLine($"seed {scenario.Seed}: {scenario}");
            (Run run, string summary) = await Seed.RunAsync(scenario, programs, isVerbose, token);
            foreach ((Check check, string what) in run.Findings.OrderBy(static finding => finding.Key))
            {
                string? cause = known.CauseOf(scenario.Seed, check);
                Console.WriteLine($"  {(cause is null ? "FAILED" : $"expected ({cause})")}: {check}: {what}");
            }

            bool hasFailed = run.Findings.Keys.Any(check => known.CauseOf(scenario.Seed, check) is null);
            _ = hasFailed ? failed++ : run.Findings.IsEmpty ? passed++ : expected++;
            Console.Write(run.Findings.IsEmpty ? $"  passed: {summary}\n" : "");
            if (hasFailed || isVerbose)
            {
                Console.WriteLine($"  its logs and folders stay in {run.Folder}");
            }
            else
            {
                Directory.Delete(run.Folder, recursive: true);
            }
        }

        Console.WriteLine($"{passed} passed, {failed} failed, {expected} failed as expected");
        return failed == 0 ? 0 : 1;
    }
}
