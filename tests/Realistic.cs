using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Tests;

/// <summary>The world of the whole-node tests: an L1 that differs from Ethereum only in its durations.</summary>
internal static class Realistic
{
    /// <summary>Blocks are final after 8. The fork comes after the deployment, while most chains still run.</summary>
    internal static L1Habits Habits { get; } = new() { EpochBlocks = 4, Forks = [64] };

    /// <summary>Slots of 12 s. A backlog of five slots is the least in which two checkpoints share a batch.</summary>
    internal static RollupPlan Plan { get; } = PreconfCloudOptions.Quick with { MaxBacklog = TimeSpan.FromSeconds(60) };

    /// <summary>The same with slots of 6 s, which a busy machine can miss unless time is driven.</summary>
    internal static RollupPlan ShortPlan { get; } =
        Plan with { Slot = TimeSpan.FromSeconds(6), MaxBacklog = TimeSpan.FromSeconds(30) };

    /// <summary>Has a node post batches on a development chain that is not its own, as on a public L1.</summary>
    internal static Dictionary<string, string?> BatchesOf(RollupPlan plan) =>
        new() { ["Silo:MaxPostDelay"] = $"{plan.Slot * 3}" };

    internal static DevNetL1 OwnL1() => new() { Habits = Habits };

    internal static Task<LocalL1> StartL1Async(string folder, DateTimeOffset begin, CancellationToken token) =>
        LocalL1.StartWithAsync(folder, begin, Habits, token);

    /// <summary>Moves the clocks of a chain that the test may have stopped, so that no block need follow.</summary>
    internal static async Task AdvanceStoppedAsync(PreconfCloud cloud, TimeSpan by, CancellationToken token)
    {
        try
        {
            await cloud.AdvanceTimeAsync(by, token);
        }
        catch (TimeoutException)
        {
            // The clocks have moved.
        }
    }

    /// <summary>Starts a chain, by default of <see cref="Plan"/>.</summary>
    internal static Task<PreconfCloud> StartAsync(PreconfCloudOptions options, CancellationToken token) =>
        PreconfCloud.StartAsync(
            options.L1 is null
                ? options with { L1Habits = options.L1Habits ?? Habits, Plan = options.Plan ?? Plan }
                : options with { Settings = options.Settings ?? BatchesOf(Plan) },
            token);
}
