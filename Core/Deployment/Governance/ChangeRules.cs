using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using static Cloud.Deployment.Governance.GovernanceText;

namespace Cloud.Deployment.Governance;

/// <summary>Finds changes that would fail at their execution. The governor itself schedules anything.</summary>
/// <remarks>A simulation finds the others. These need the time of the execution, or deserve their figures.</remarks>
public static class ChangeRules
{
    private const int MaxProvers = 256;

    /// <summary>Checks a change that is to be scheduled now.</summary>
    /// <returns>Cause and remedy; null where these rules allow it.</returns>
    public static (string Cause, string Remedy)? Check(GovernedChange change, GovernanceState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return change switch
        {
            GovernedChange.SetStandby or GovernedChange.SetCouncil or GovernedChange.SetSeats or GovernedChange.Eject
                or GovernedChange.SetTerm { Term: RollupTerm.StandbyDelay } when !state.Contract.HasRemedies =>
                ($"contracts of version {state.Contract.Version} have no standby, council, seats or ejection",
                    "run cloud govern upgrade first"),
            GovernedChange.SetVerifier { Provers.SecondCount: > 0 } when !state.Contract.HasRemedies =>
                ($"contracts of version {state.Contract.Version} cannot roll back what second provers dispute",
                    "run cloud govern upgrade first"),
            GovernedChange.Overrule when state.Contract.JudgesVetoes =>
                ("nobody overrules a prover of this rollup, because its standby decides a lone veto",
                    "run the standby's provers, and then replace that prover with cloud govern schedule provers"),
            GovernedChange.Together all => all.Changes
                .Select(one => Check(one, state with { Contract = ContractAfter(all, state) }))
                .FirstOrDefault(static fault => fault is not null),
            GovernedChange.SetVerifier { Provers: { } provers } => Check(provers),
            GovernedChange.SetStandby { Provers: { } provers } => Check(provers),
            GovernedChange.SetTerm { Term: RollupTerm.ChallengePeriod } term => CheckChallenge(term.Value, state),
            GovernedChange.SetFork fork => Check(fork.Fork, state),

            // The governor executes a handover only after all other changes, so the recipient changes first.
            GovernedChange.SetOwner { Owner.IsZero: false } when state.Treasury?.Recipient == state.Owner
                && !state.Pending.Any(static one => one.Changes is [GovernedChange.SetRecipient]) =>
                ($"the treasury's surplus would go on to the present owner {state.Owner} after the handover",
                    "first run cloud govern schedule recipient with the account that is to get it, also if that stays"),
            GovernedChange.OfTreasury when state.Treasury is null =>
                ("this rollup has no treasury", "a treasury needs a new deployment"),

            // A larger amount does not fit the contract's types, and would fail without a reason.
            GovernedChange.SetPayee { Payee: var payee }
                when UInt256.Max(payee.Target, payee.DailyLimit) > TreasuryPayee.MaxAmount =>
                ($"a target and a daily limit are at most {EtherAmount.Text(TreasuryPayee.MaxAmount)}", "give less"),
            _ => null,
        };
    }

    /// <summary>The last Unix time at which a change of a fork can be executed.</summary>
    public static ulong LastExecutionOf(L2Fork fork, GovernanceState state)
    {
        ArgumentNullException.ThrowIfNull(fork);
        ArgumentNullException.ThrowIfNull(state);
        ulong before = state.Forks.FirstOrDefault(known => known.Id == fork.Id)?.Time ?? ulong.MaxValue;
        ulong first = Math.Min(before, fork.Time == 0 ? ulong.MaxValue : fork.Time);
        return first - Math.Min(first, state.ExitTime);
    }

    private static IRollupContract ContractAfter(GovernedChange.Together all, GovernanceState state) =>
        all.Changes is [GovernedChange.UpgradeCore, ..] ? ContractVersions.Newest : state.Contract;

    private static (string, string)? Check(ProverSet set) =>
        set.Provers.Length > MaxProvers || set.Provers.Contains(default)
        || set.Provers.Distinct().Count() < set.Provers.Length
            ? ($"the provers must be at most {MaxProvers} different addresses, none of them zero", "correct --prover")
        : set.FirstThreshold < 1 || set.FirstThreshold > set.First.Length
            ? ($"the threshold is {set.FirstThreshold}, and the number of provers is {set.First.Length}",
                "give a threshold from 1 to the number of provers")
        : set.CheckSecond() is { } fault ? (fault, "correct --second-prover or --second-threshold")
        : null;

    private static (string, string)? CheckChallenge(UInt256 period, GovernanceState state)
    {
        ulong longest = state.Delay - 1 - state.MaxPause - (state.ExitTime - state.ChallengePeriod);
        return period <= longest ? null : (
            $"with this challenge period an exit and a pause would outlast the governance delay, {Period(state.Delay)}",
            $"give at most {longest}s, so that users can leave before a change");
    }

    private static (string, string)? Check(L2Fork fork, GovernanceState state)
    {
        // A tenth of the delay is left to get the signatures for both transactions, and to have them mined.
        ulong execution = state.Time + state.Delay + (state.Delay / 10);
        ulong earliest = execution + state.ExitTime;
        L2Fork? before = state.Forks.FirstOrDefault(known => known.Id == fork.Id);
        string remedy = $"give a time after {Time(earliest)}: the delay is {Period(state.Delay)}, and nodes get "
            + $"{Period(state.ExitTime)} of notice after the execution";
        return before?.Time < earliest
                ? ($"the fork {fork.Name} at {Time(before.Time)} is too close, or past, and can no longer be changed",
                    "schedule a later fork under another name")
            : fork.Time == 0
                ? before is null ? ($"there is no fork {fork.Name} to cancel", "cloud govern show lists them") : null
            : fork.Time <= state.Time ? ($"the fork time {Time(fork.Time)} is in the past", remedy)
            : fork.Time < earliest ? ($"the fork time {Time(fork.Time)} is too close to the execution", remedy)
            : null;
    }
}
