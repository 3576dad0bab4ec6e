using System.Collections.Immutable;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Proving;

/// <summary>Who proves a rollup's epochs, and how long a proof can be vetoed. Governance can change both.</summary>
/// <param name="Verifier">The contract that judges proofs.</param>
/// <param name="Provers">Its provers in its order; none for a verifier of another kind.</param>
/// <param name="Threshold">How many of them a proof needs; 0 for a verifier of another kind.</param>
/// <param name="ChallengePeriod">Seconds from a proof to the first payout under it.</param>
/// <param name="ShortChallengePeriod">The same once all provers have endorsed the proof.</param>
public sealed record ProvingTerms(
    Address Verifier,
    ImmutableArray<Address> Provers,
    int Threshold,
    ulong ChallengePeriod,
    ulong ShortChallengePeriod);
