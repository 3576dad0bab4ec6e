using System.CommandLine;
using Cloud.Protocol.Batches;

namespace Cloud.Cli.CommandLine;

/// <summary>How a new rollup takes transactions in, alike for every command that makes one.</summary>
internal static class IngestOptions
{
    /// <summary>The mode.</summary>
    public static Option<IngestMode?> Ingest() => new("--ingest")
    {
        Description = "Who accepts transactions on a new rollup: the slot's proposer (leader), or every validator, in batches that a quorum stores (certified) (default: leader)",
        CustomParser = result => OptionValues.Choice<IngestMode>(result, "leader or certified"),
    };

    /// <summary>Length of a round.</summary>
    public static Option<TimeSpan?> BatchInterval() => new("--batch-interval")
    {
        Description = "With --ingest certified: time between two batches of one validator, at least 20ms (default: 250ms)",
        CustomParser = OptionValues.Duration,
    };

    /// <summary>What certificates hold.</summary>
    public static Option<BatchScheme?> BatchSignatures() => new("--batch-signatures")
    {
        Description = "With --ingest certified: signature scheme of certificates, ecdsa (65 bytes per signer) or bls (96 bytes in total) (default: ecdsa)",
        CustomParser = result => OptionValues.Choice<BatchScheme>(result, "ecdsa or bls"),
    };
}
