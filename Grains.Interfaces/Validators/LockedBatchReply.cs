using Cloud.Protocol.Locks;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>A member's signature of a batch of locked checkpoints, or why there is none.</summary>
/// <param name="Signature">65 bytes r || s || v; empty if there is none.</param>
/// <param name="Fault">Why there is none.</param>
[GenerateSerializer]
[Immutable]
[Alias("LockedBatchReply")]
public sealed record LockedBatchReply([property: Id(0)] byte[] Signature, [property: Id(1)] LockedBatchFault Fault);
