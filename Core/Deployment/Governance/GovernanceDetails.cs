using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Deployment.Governance;

/// <summary>The values that governance can change, as of one L1 block.</summary>
/// <param name="Terms">All terms.</param>
/// <param name="Verifier">The contract that judges proofs.</param>
/// <param name="Provers">Its provers; null for a verifier of another kind.</param>
/// <param name="Vetoes">Who has cast each veto that stands, the first checkpoint that it stops, and when.</param>
/// <param name="UsersCanLeave">False while a veto or a stalled chain holds changes back.</param>
public sealed record GovernanceDetails(
    ImmutableSortedDictionary<RollupTerm, UInt256> Terms,
    Address Verifier,
    ProverSet? Provers,
    ImmutableArray<(Address Verifier, ulong Checkpoint, ulong CastAt)> Vetoes,
    bool UsersCanLeave)
{
    /// <summary>The standby's provers; null for no standby, and for a verifier of another kind.</summary>
    public ProverSet? StandbyProvers { get; init; }
}
