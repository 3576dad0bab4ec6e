using Cloud.Protocol.Batches;

namespace Cloud.Load.Operators;

/// <summary>What the command line of the drill asks for.</summary>
/// <param name="Duration">The least time for which the load lasts.</param>
/// <param name="Tps">Transfers a second, over all members.</param>
/// <param name="Faults">The faults, in their order.</param>
/// <param name="Down">From the kill to the restart.</param>
/// <param name="CutAt">From the start of the slot before the member's own to the cut.</param>
/// <param name="CutFor">How long the cut lasts.</param>
internal sealed record OperatorsOptions(
    TimeSpan Duration, int Tps, IReadOnlyList<OperatorFault> Faults, TimeSpan Down, TimeSpan CutAt, TimeSpan CutFor)
{
    /// <summary>How the rollup takes transactions in.</summary>
    internal IngestMode Ingest { get; init; }

    /// <summary>Whether the drill neither waits for each member's slot nor judges latency.</summary>
    internal bool IsShort { get; init; }
}
