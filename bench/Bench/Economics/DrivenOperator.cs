using System.Collections.Immutable;
using Cloud.L1.Keys;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;

namespace Cloud.Bench.Economics;

/// <summary>An operator that posts the checkpoints of its own validators, and pays with one key.</summary>
internal sealed record DrivenOperator(
    Address Key, ImmutableArray<IL1Signer> Validators, Publisher Publisher, BacklogPoster Poster);
