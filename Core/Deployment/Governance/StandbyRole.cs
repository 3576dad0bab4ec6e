using Cloud.L1.Bindings;
using Cloud.L1.Contracts;

namespace Cloud.Deployment.Governance;

/// <summary>What the contract's view <c>standby</c> answers.</summary>
/// <param name="Verifier">The contract that judges the standby's proofs; zero for none.</param>
/// <param name="IsDue">Whether a proof of theirs would be accepted now, and make them the provers.</param>
/// <param name="IsTakenOver">Whether they are the former provers, and can still veto.</param>
/// <param name="IsSwapped">Whether the standby that governance has named is the verifier now.</param>
internal readonly record struct StandbyRole(Address Verifier, bool IsDue, bool IsTakenOver, bool IsSwapped)
{
    /// <summary>Reads the role. A contract without remedies has no standby.</summary>
    internal static async Task<StandbyRole> ReadAsync(PinnedViews views, IRollupContract contract)
    {
        if (!contract.HasRemedies)
        {
            return default;
        }

        (Address verifier, bool isDue, bool isTakenOver, bool isSwapped) =
            await views.ReadAsync(RollupAbi.Standby).ConfigureAwait(false);
        return new(verifier, isDue, isTakenOver, isSwapped);
    }
}
