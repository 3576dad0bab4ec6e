using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.L1.Contracts;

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
    ulong ShortChallengePeriod)
{
    /// <summary>The contract's present version. It can be upgraded while a prover runs.</summary>
    internal IRollupContract Contract { get; init; } = ContractVersions.Newest;

    /// <summary>The contract's proof window in epochs, which an upgrade can raise; null before L1 is read.</summary>
    internal uint? ProofWindow { get; init; }

    /// <summary>The same provers with their groups.</summary>
    internal ProverSet Set { get => field ?? new(Provers, (ulong)Threshold); init; }

    /// <summary>The standby; null for none.</summary>
    internal StandbyProvers? Standby { get; init; }

    /// <summary>Says that the standby has taken over; null if it has not, or governance has answered.</summary>
    public string? TakeOver => Standby is { IsTakenOver: true } former
        ? $"The standby provers of {Verifier} have taken over from those of {former.Verifier}, whose proofs had "
            + "stopped. Every withdrawal waits for the whole challenge period."
        : null;

    /// <summary>Whether a key is one of the standby provers.</summary>
    /// <param name="key">Its address.</param>
    /// <returns>False also where there is no standby.</returns>
    public bool IsInStandby(Address key) => Standby?.Provers.Contains(key) == true;

    internal bool MayVeto(Address key) =>
        Provers.Contains(key) || (Standby is { IsTakenOver: true } && IsInStandby(key));

    /// <summary>The verifiers that would take a proof with a key's endorsement now, the standby last.</summary>
    internal IEnumerable<ProvingTerms> OpenTo(Address key) => Open().Where(terms => terms.MayEndorse(key));

    /// <summary>This program never endorses with a second prover's key, which would hide its own bugs.</summary>
    internal bool MayEndorse(Address key) => Set.First.Contains(key);

    /// <summary>The verifier, and the standby if it is due.</summary>
    internal IEnumerable<ProvingTerms> Open()
    {
        yield return this;
        if (Standby is { IsDue: true } standby)
        {
            yield return this with
            {
                Verifier = standby.Verifier,
                Provers = standby.Provers,
                Threshold = standby.Threshold,
                Set = standby.Set,
            };
        }
    }
}
