using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Descriptions;
using Cloud.Protocol.Batches;

namespace Cloud.Host;

/// <summary>How a new rollup takes transactions in, for a node that deploys one.</summary>
internal static class IngestOptions
{
    /// <summary>The mode.</summary>
    public static Option<IngestMode?> Ingest() => new("--ingest")
    {
        Description = RollupFields.Named("ingest").Help,
        CustomParser = result => OptionValues.Choice<IngestMode>(result, "leader or certified"),
    };

    /// <summary>Length of a round.</summary>
    public static Option<TimeSpan?> BatchInterval() => new("--batch-interval")
    {
        Description = RollupFields.Named("batchInterval").Help,
        CustomParser = OptionValues.Duration,
    };

    /// <summary>What certificates hold.</summary>
    public static Option<BatchScheme?> BatchSignatures() => new("--batch-signatures")
    {
        Description = RollupFields.Named("batchSignatures").Help,
        CustomParser = result => OptionValues.Choice<BatchScheme>(result, "ecdsa or bls"),
    };
}
