using Cloud.Protocol.Batches;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>A batch that was asked for, or why there is none.</summary>
/// <param name="Batch">The batch; whoever asked compares its hash.</param>
/// <param name="Fault"><see cref="BatchFault.NotAvailable"/>, or <see cref="BatchFault.Expired"/> where asking again is of no use.</param>
[GenerateSerializer]
[Immutable]
[Alias("ServedBatch")]
public sealed record ServedBatch([property: Id(0)] Batch? Batch, [property: Id(1)] BatchFault? Fault = null);
