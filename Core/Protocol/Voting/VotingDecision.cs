using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>What a member stores, and what it signs and sends once that is durable.</summary>
/// <remarks>It includes earlier signatures for as long as they lack their certificate (rule 8).</remarks>
internal sealed record VotingDecision(VotingState Store)
{
    internal Proposal? Vote { get; init; }

    internal Proposal? Commit { get; init; }

    internal SkipRange? Skip { get; init; }

    internal SkipRange? StandIn { get; init; }

    /// <summary>The slashing-protection database records these as it does any attestation.</summary>
    internal ImmutableArray<CheckpointHeader> SignOffs { get; init; } = [];
}
