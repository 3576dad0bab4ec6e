using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;

namespace Cloud.Deployment.Upgrades;

/// <summary>Finds changes after which a standby or a council would guard against itself.</summary>
internal static class PartyRules
{
    private const string NoJudge = "A veto stands, and this change would leave no standby to decide it.";

    private static readonly string SlowerProofs =
        $"second provers sustain {RollupCapacity.SecondProverMegagas} Mgas/s on one core, and only if their time is "
        + $"weighed; schedule the fork weighed-gas-{RollupCapacity.SecondProverMegagas} too";

    /// <summary>Whether a change names provers, the standby, the council or the owner, or burdens provers.</summary>
    internal static bool Concern(GovernedChange change) => change.Parts().Any(static part => part
        is GovernedChange.SetVerifier or GovernedChange.SetStandby or GovernedChange.SetCouncil
        or GovernedChange.SetOwner || OutrunsSecondProvers(part));

    /// <summary>Warns of a gas target that second provers cannot follow, since their time is not weighed.</summary>
    internal static string? FindUnweighed(GovernedChange change, GovernanceState state, GovernanceDetails details) =>
        details.Provers?.SecondCount > 0 && change.Parts().Any(OutrunsSecondProvers)
        && !state.Forks.Any(static fork => fork.Capacity is { IsWeighed: true })
            ? $"second provers sustain only {RollupCapacity.UnweighedMegagas} Mgas/s, unless the genesis file has "
                + "weighsProverGas; begin the fork's name with weighed-"
            : null;

    /// <summary>The faults and risks that a change adds. Those that are there already must not block a mend.</summary>
    /// <remarks>
    /// On a public L1 a change may open no point of the gate. A chain in trouble may do without a standby, but keeps
    /// its second provers, because a new key for them is always at hand.
    /// </remarks>
    internal static (string? Fault, string[] Risks) Check(
        GovernedChange change, GovernanceState state, GovernanceDetails details, bool isPublic)
    {
        // As governance has named them, because new provers put a standby that has taken over back in its place.
        (ProverSet? provers, ProverSet? reserve, Address standby) = state.IsSwapped
            ? (details.StandbyProvers, details.Provers, details.Verifier)
            : (details.Provers, details.StandbyProvers, state.Standby);
        GuardingParties before = new(state.Owner, provers, reserve, state.Council);
        GuardingParties after = Apply(before, standby, change.Parts());

        // Provers and standby get their second groups by two changes, so those that wait count too.
        GovernedChange[] waiting = [.. state.Pending.SelectMany(static pending => pending.Changes)];
        GuardingParties planned = Apply(before, standby, waiting);
        GuardingParties last = Apply(before, standby, [.. waiting, .. change.Parts()]);

        // Provers may be chosen from the standby when no others are left, so that is only a risk.
        bool isMend = change.Parts().All(static part => part is GovernedChange.SetVerifier);

        // Changes that wait must not block a mend after a take-over or by the council.
        string? later = state.IsTakenOver || state.CouncilMayAct ? null
            : last.IsStandbyWeaker && !planned.IsStandbyWeaker
                ? $"{GuardingParties.WeakerStandby} Schedule a standby that has some first."
            : FindAdded(planned, last);
        bool isInTrouble = state.IsTakenOver || state.CouncilMayAct;
        (GuardingParties was, GuardingParties will) = isInTrouble ? (before, after) : (planned, last);
        OpenPoint[] points = isPublic
            ? [.. PointsOf(will).ExceptBy(PointsOf(was).Select(static one => one.Name), static one => one.Name)]
            : [];
        string[] opened = [.. points.Select(static one => one.What)];
        bool dropsJudge = state.Contract.JudgesVetoes && !details.Vetoes.IsEmpty && before.Reserve is not null
            && after.Reserve is null;
        string? fault = (dropsJudge ? NoJudge : FindAdded(before, after)) ?? later
            ?? points.FirstOrDefault(one => !isInTrouble || one.Name == PublicGate.SecondProvers)?.What;
        bool gainsSecond = details.Provers?.SecondCount is not > 0 && after.Proving?.SecondCount > 0;
        return (fault, gainsSecond ? [.. opened, SlowerProofs] : opened);

        string? FindAdded(GuardingParties from, GuardingParties to) =>
            (isMend ? to with { Reserve = null } : to).Faults().Except(from.Faults()).FirstOrDefault();
    }

    private static bool OutrunsSecondProvers(GovernedChange part) => part is GovernedChange.SetFork
    {
        Fork: { Time: > 0, Capacity: { IsGas: true, IsWeighed: false, PerSecond: > RollupCapacity.UnweighedMegagas } },
    };

    private static GuardingParties Apply(GuardingParties parties, Address standby, IEnumerable<GovernedChange> parts)
    {
        foreach (GovernedChange part in parts)
        {
            standby = part is GovernedChange.SetStandby named ? named.Verifier : standby;
            parties = part switch
            {
                // The contract removes a standby that becomes the verifier.
                GovernedChange.SetVerifier next when next.Verifier == standby =>
                    parties with { Proving = next.Provers, Reserve = null },
                GovernedChange.SetVerifier next => parties with { Proving = next.Provers },
                GovernedChange.SetStandby next => parties with { Reserve = next.Provers },
                GovernedChange.SetCouncil next => parties with { Council = next.Council },
                GovernedChange.SetOwner next => parties with { Owner = next.Owner },
                _ => parties,
            };
        }

        return parties;
    }

    private static IEnumerable<OpenPoint> PointsOf(GuardingParties parties) =>
        PublicGate.CheckParties(parties, OwnKeys.None, isRenounced: parties.Owner.IsZero);
}
