using System.CommandLine;
using Cloud.Protocol.Batches;

namespace Cloud.Cli.CommandLine;

/// <summary>How a new rollup takes transactions in, alike for every command that makes one.</summary>
internal static class IngestOptions
{
    /// <summary>The mode.</summary>
    public static Option<IngestMode?> Ingest() => new("--ingest")
    {
        Description = "Who takes transactions in on a new rollup: leader, the slot's proposer; or certified, every member, in batches that a quorum stores (default: leader)",
        CustomParser = result => OptionValues.Choice<IngestMode>(result, "leader or certified"),
    };

    /// <summary>Length of a round.</summary>
    public static Option<TimeSpan?> BatchInterval() => new("--batch-interval")
    {
        Description = "With --ingest certified: time between two batches of one member, from 20ms (default: 250ms)",
        CustomParser = OptionValues.Duration,
    };

    /// <summary>What certificates hold.</summary>
    public static Option<BatchScheme?> BatchSignatures() => new("--batch-signatures")
    {
        Description = "With --ingest certified: ecdsa, 65 bytes of a certificate for each signer; or bls, 96 for all of them (default: ecdsa)",
        CustomParser = result => OptionValues.Choice<BatchScheme>(result, "ecdsa or bls"),
    };
}
