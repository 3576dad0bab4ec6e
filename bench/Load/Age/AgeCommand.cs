using System.CommandLine;

namespace Cloud.Load.Age;

/// <summary><c>./load.sh age</c>.</summary>
internal static class AgeCommand
{
    internal const string Name = "age";

    private static readonly TimeSpan Limit = TimeSpan.FromHours(6);

    internal static Command Create()
    {
        Option<int> blocks = Number("--blocks", "Blocks of the old chain", 1_000_000);
        Option<int> checkpoints = Number("--checkpoints", "Its checkpoints, each of 1 to 10 blocks", 100_000);
        Option<int> accounts = Number("--accounts", "Its accounts", 5_000_000);
        Option<int> deposits = Number("--deposits", "Its deposits", 20_000);
        Option<int> seconds = Number("--seconds", $"How long the measured load of {ChainDrill.Tps} tx/s lasts", 20);
        Option<DirectoryInfo?> folder = new("--folder")
        {
            Description = "Keeps the made chains, so that a later run with the same sizes only measures",
        };
        Option<FileInfo?> json = new("--json") { Description = "File for the figures" };
        Option<bool> isShort = DrillOptions.Short();
        Command command = new(
            Name,
            "Makes an old chain and compares its node with a new chain's. Exit code 1: a cost is more than twice as "
            + "high, a start from a snapshot takes 5 minutes, or an old withdrawal is not paid")
        {
            blocks, checkpoints, accounts, deposits, seconds, folder, json, isShort,
        };
        command.SetAction(async (arguments, token) =>
        {
            ChainSize size = new(
                arguments.GetValue(blocks),
                arguments.GetValue(checkpoints),
                arguments.GetValue(accounts),
                arguments.GetValue(deposits));
            string? fault = arguments.GetValue(seconds) < 1 ? "--seconds is at least 1"
                : arguments.GetValue(json) is { Directory.Exists: false } ? "the folder of --json does not exist"
                : size.FindFault();
            if (fault is not null)
            {
                Console.Error.WriteLine($"error: {fault}\n       see ./load.sh age --help");
                return 2;
            }

            string scratch = Directory.CreateTempSubdirectory("preconf-age-").FullName;
            string kept = arguments.GetValue(folder)?.FullName ?? Path.Combine(scratch, "made");
            try
            {
                TimeSpan duration = TimeSpan.FromSeconds(arguments.GetValue(seconds));
                AgeRun run = new(size, kept, scratch, duration, arguments.GetValue(isShort));
                return await DrillChain.RunAsync(
                    Limit + (2 * duration), limited => run.RunAsync(arguments.GetValue(json), limited), token);
            }
            catch (Exception failure) when (failure is IOException or TimeoutException)
            {
                Console.Error.WriteLine($"error: {failure.Message}");
                return 1;
            }
            finally
            {
                // The logs stay. The chains are gigabytes.
                foreach (string data in Directory.GetDirectories(scratch).SelectMany(Directory.GetDirectories))
                {
                    Directory.Delete(data, recursive: true);
                }

                Console.WriteLine($"logs are in {scratch}");
            }
        });
        return command;
    }

    private static Option<int> Number(string name, string description, int usual) =>
        new(name) { Description = description, DefaultValueFactory = _ => usual };
}
