using Cloud.Protocol.Batches;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>A member's word that it has stored a batch, or why it gives none.</summary>
/// <param name="Signature">65 bytes r || s || v; empty where there is none.</param>
/// <param name="Share">The same by its key for aggregates; empty where it has none.</param>
/// <param name="Fault">Why there is none; null otherwise.</param>
/// <param name="Detail">The same in words.</param>
[GenerateSerializer]
[Immutable]
[Alias("BatchSignature")]
public sealed record BatchSignature([property: Id(0)] byte[] Signature, [property: Id(1)] byte[] Share, [property: Id(2)] BatchFault? Fault = null, [property: Id(3)] string Detail = "")
{
    /// <summary>Why there is none; null otherwise.</summary>
    public BatchRefusal? Refusal => Fault is { } fault ? new BatchRefusal(fault, Detail) : null;

    /// <summary>No signature.</summary>
    public static BatchSignature Of(BatchRefusal refusal) => new([], [], refusal.Fault, refusal.Detail);
}
