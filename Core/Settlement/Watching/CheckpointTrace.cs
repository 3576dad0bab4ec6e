using System.Collections.Immutable;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>Where L1 shows a checkpoint of any age.</summary>
/// <param name="Posted">The checkpoint as it was posted.</param>
/// <param name="Blobs">Versioned hashes of its blobs; none if its posting is not stored.</param>
/// <param name="ProvenIn">The block with its proof; null while it has none.</param>
public sealed record CheckpointTrace(PostedCheckpoint Posted, ImmutableArray<Hash256> Blobs, L1BlockRef? ProvenIn);
