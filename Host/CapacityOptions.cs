using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Plans;

namespace Cloud.Host;

/// <summary>How much a new rollup has room for, for a node that deploys one.</summary>
internal static class CapacityOptions
{
    /// <summary>Gas by what the machines execute.</summary>
    public static Option<int?> MaxGas() => new("--max-gas")
    {
        Description = RollupFields.Named("maxGas").Help,
        CustomParser = result => OptionValues.Number(result, PlanRanges.Gas),
    };

    /// <summary>Data by what L1 may cost.</summary>
    public static Option<int?> MaxData() => new("--max-data")
    {
        Description = RollupFields.Named("maxData").Help,
        CustomParser = result => OptionValues.Number(result, PlanRanges.Data),
    };

    /// <summary>Time by the outages of L1 that the chain is to outlast.</summary>
    public static Option<TimeSpan?> MaxBacklog() => new("--max-backlog")
    {
        Description = RollupFields.Named("maxBacklog").Help,
        CustomParser = OptionValues.Duration,
    };

    /// <summary>Blobs by what L1 takes.</summary>
    public static Option<int?> MaxBlobs() => new("--max-blobs")
    {
        Description = RollupFields.Named("maxBlobs").Help,
        CustomParser = result => OptionValues.Number(result, PlanRanges.Blobs),
    };
}
