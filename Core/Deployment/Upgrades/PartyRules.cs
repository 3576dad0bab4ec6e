using Cloud.Settlement.Deployment;
using Cloud.Settlement.Governance;

namespace Cloud.Deployment.Upgrades;

/// <summary>Finds changes after which a standby or a council would guard against itself.</summary>
internal static class PartyRules
{
    /// <summary>Whether a change names provers, the standby, the council or the owner.</summary>
    internal static bool Concern(GovernedChange change) => change.Parts().Any(static part => part
        is GovernedChange.SetVerifier or GovernedChange.SetStandby or GovernedChange.SetCouncil
        or GovernedChange.SetOwner);

    /// <summary>The faults and risks that a change adds. Those that are there already must not block a mend.</summary>
    internal static (string? Fault, string[] Risks) Check(
        GovernedChange change, GovernanceState state, GovernanceDetails details)
    {
        GuardingParties before = new(state.Owner, details.Provers, details.StandbyProvers, state.Council);
        GuardingParties after = change.Parts().Aggregate(before, (parties, part) => part switch
        {
            // The contract removes a standby that becomes the verifier. One that has taken over returns to its place.
            GovernedChange.SetVerifier next => parties with
            {
                Proving = next.Provers,
                Reserve = state.IsTakenOver
                    ? next.Verifier == details.Verifier ? null : parties.Proving
                    : next.Verifier == state.Standby ? null : parties.Reserve,
            },
            GovernedChange.SetStandby next => parties with { Reserve = next.Provers },
            GovernedChange.SetCouncil next => parties with { Council = next.Council },
            GovernedChange.SetOwner next => parties with { Owner = next.Owner },
            _ => parties,
        });

        // Provers may be chosen from the standby when no others are left, so that is only a risk.
        bool isMend = change.Parts().All(static part => part is GovernedChange.SetVerifier);
        bool awaitsStandby = state.Pending.SelectMany(static pending => pending.Changes)
            .Any(static part => part is GovernedChange.SetStandby { Provers: null or { SecondCount: > 0 } });

        // The standby cannot be changed while it has taken over, nor by the council.
        bool mustWait = after.IsStandbyWeaker && !before.IsStandbyWeaker && !awaitsStandby
            && state is { IsTakenOver: false, CouncilMayAct: false };
        return (
            (isMend ? after with { Reserve = null } : after).Faults().Except(before.Faults()).FirstOrDefault()
                ?? (mustWait ? $"{GuardingParties.WeakerStandby} Schedule its change first." : null),
            [.. after.Risks().Except(before.Risks()), .. RisksOfGroups(before.Proving, after.Proving)]);
    }

    private static string[] RisksOfGroups(ProverSet? before, ProverSet? after) =>
        (before?.SecondCount > 0, after?.SecondCount > 0) switch
        {
            (true, false) => ["no second prover is left, so one bug in the EVM can take all funds"],
            (false, true) =>
            [
                $"second provers sustain {RollupCapacity.SecondProverMegagas} Mgas/s on one core; if the gas target "
                + $"is higher, schedule the fork gas-{RollupCapacity.SecondProverMegagas} too",
            ],
            _ => [],
        };
}
