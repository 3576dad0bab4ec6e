using System.CommandLine;
using Cloud.Deployment.Plans;

namespace Cloud.Cli.CommandLine;

/// <summary>How much a new rollup has room for, alike for every command that makes one.</summary>
internal static class CapacityOptions
{
    /// <summary>Gas by what the machines execute.</summary>
    public static Option<int?> MaxGas() => new("--max-gas")
    {
        Description = "Gas target of a new rollup in Mgas/s. Choose what your slowest node can execute. Blocks can use twice as much for a while, at a rising base fee (default: 150, or 7,000 transfers/s; "
            + $"{RollupCapacity.SecondProverMegagas} with second provers, and at least 4 Mgas for each chunk)",
        CustomParser = result => OptionValues.Number(result, PlanRanges.Gas),
    };

    /// <summary>Data by what L1 may cost.</summary>
    public static Option<int?> MaxData() => new("--max-data")
    {
        Description = "Compressed transaction data that a new rollup posts to L1, in kB/s. It limits L1 costs; a transfer is 0.08 kB (default: what its blobs hold)",
        CustomParser = result => OptionValues.Number(result, PlanRanges.Data),
    };

    /// <summary>Time by the outages of L1 that the chain is to outlast.</summary>
    public static Option<TimeSpan?> MaxBacklog() => new("--max-backlog")
    {
        Description = "How long a new rollup may run ahead of L1 on locked checkpoints, up to 1024 slots "
            + "(default: 1h; 6 slots on a development chain)",
        CustomParser = OptionValues.Duration,
    };

    /// <summary>Blobs by what L1 takes.</summary>
    public static Option<int?> MaxBlobs() => new("--max-blobs")
    {
        Description = "Maximum blobs per slot of a new rollup. Choose what L1 has room for; one transaction carries 6 (default: 9 for each L1 block in a slot, at most 54)",
        CustomParser = result => OptionValues.Number(result, PlanRanges.Blobs),
    };
}
