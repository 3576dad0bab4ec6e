using System.Collections.Immutable;
using Cloud.L1.Client;

namespace Cloud.Settlement.Watching;

/// <summary>The blobs that one transaction posted ahead of a checkpoint.</summary>
/// <param name="Hashes">Their versioned hashes.</param>
/// <param name="Event">The contract's event, which names their block.</param>
internal sealed record PostedPart(ImmutableArray<Hash256> Hashes, L1Log Event);
