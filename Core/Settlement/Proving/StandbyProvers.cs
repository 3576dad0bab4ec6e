using System.Collections.Immutable;
using Cloud.Deployment.Governance;

namespace Cloud.Settlement.Proving;

/// <summary>The provers that take over when proofs have stopped.</summary>
/// <param name="Verifier">The contract that judges their proofs.</param>
/// <param name="Provers">Its provers in its order; none for a verifier of another kind.</param>
/// <param name="Threshold">How many of them a proof needs.</param>
/// <param name="IsDue">Whether a proof of theirs would be accepted now, and make them the provers.</param>
/// <param name="IsTakenOver">Whether they are the former provers, and can still veto.</param>
internal sealed record StandbyProvers(
    Address Verifier, ImmutableArray<Address> Provers, int Threshold, bool IsDue, bool IsTakenOver)
{
    /// <summary>The same provers with their groups.</summary>
    internal ProverSet Set { get => field ?? new(Provers, (ulong)Threshold); init; }
}
