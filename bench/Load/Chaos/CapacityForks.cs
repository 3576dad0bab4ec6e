using System.Text.Json.Nodes;

namespace Cloud.Load.Chaos;

/// <summary>The owner raises or lowers the gas target and the data limit, at a time among the faults.</summary>
internal sealed class CapacityForks(Run run, Site site)
{
    private readonly Random _random = run.Scenario.RandomOf($"{Item.CapacityForks}");

    // Null without the item.
    private DateTimeOffset? _time;

    /// <summary>Schedules and executes the forks. No node runs during their delay, which saves CPU.</summary>
    internal async Task ScheduleAsync()
    {
        if (!run.Has(Item.CapacityForks))
        {
            return;
        }

        // A fork needs the delay, a tenth of it for the execution, and the time of an exit. The commands take the rest.
        JsonNode shown = await site.GovernAsync("show");
        _time = DateTimeOffset.UtcNow
            + TimeSpan.FromSeconds((1.2 * (double)shown["delaySeconds"]!) + (double)shown["exitSeconds"]!);
        foreach (string name in (string[])[Either("weighed-gas-5", "gas-600"), Either("data-10", "data-900")])
        {
            await site.GovernAsync("schedule", "fork", name, "--at", $"{_time.Value.ToUnixTimeSeconds()}");
        }

        foreach (JsonNode? change in (await site.GovernAsync("show"))["changes"]!.AsArray())
        {
            await WaitUntilAsync((DateTimeOffset)change!["readyAt"]! + (2 * Run.L1Slot));
            await site.GovernAsync("execute", $"{change["id"]}");
        }
    }

    /// <summary>Ends shortly before the forks. Nodes and users need about four slots to begin.</summary>
    internal Task ApproachAsync() => WaitUntilAsync(_time - (Run.Slot * (5 + (6 * _random.NextDouble()))));

    /// <summary>Ends when every new block has the new limits.</summary>
    internal Task PassAsync() => WaitUntilAsync(_time + (2 * Run.Slot));

    private string Either(string lower, string higher) => _random.Next(2) == 0 ? lower : higher;

    private Task WaitUntilAsync(DateTimeOffset? time) =>
        time - DateTimeOffset.UtcNow is { Ticks: > 0 } left ? Task.Delay(left, run.Token) : Task.CompletedTask;
}
