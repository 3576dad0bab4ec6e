using System.Collections.Immutable;

namespace Cloud.Settlement.Proving;

/// <summary>Provers, proofs and vetoes, as they were read last.</summary>
/// <param name="L1Block">Height of L1's newest block at that time.</param>
/// <param name="Terms">The provers and the challenge periods.</param>
/// <param name="Newest">The newest proof; null before the first.</param>
/// <param name="Vetoes">The vetoes that stand, that of the earliest proof first.</param>
/// <param name="EndedAt">The checkpoint at which the chain was closed; null while it is open.</param>
public sealed record ProvingStatus(
    ulong L1Block, ProvingTerms Terms, AcceptedProof? Newest, ImmutableArray<StandingVeto> Vetoes, ulong? EndedAt);
