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
        GuardingParties after = change.Parts().Aggregate(before, Apply);

        // Provers and standby get their second groups by two changes, so those that wait count too.
        GuardingParties planned = state.Pending.SelectMany(static pending => pending.Changes).Aggregate(before, Apply);
        GuardingParties last = change.Parts().Aggregate(planned, Apply);

        // The standby cannot be changed while it has taken over, nor by the council.
        bool weakens = last.IsStandbyWeaker && !planned.IsStandbyWeaker
            && state is { IsTakenOver: false, CouncilMayAct: false };

        // Provers may be chosen from the standby when no others are left, so that is only a risk.
        bool isMend = change.Parts().All(static part => part is GovernedChange.SetVerifier);
        return (
            (isMend ? after with { Reserve = null } : after).Faults().Except(before.Faults()).FirstOrDefault()
                ?? (weakens ? $"{GuardingParties.WeakerStandby} Schedule a standby that has some first." : null),
            [.. after.Risks().Except(before.Risks()), .. RisksOfGroups(before.Proving, after.Proving)]);

        GuardingParties Apply(GuardingParties parties, GovernedChange part) => part switch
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
        };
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
