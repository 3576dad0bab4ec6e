using System.Globalization;
using Cloud.Cli.Funds;
using Cloud.Deployment.Governance;
using Cloud.L1.Abi;

namespace Cloud.Cli.Governance;

/// <summary>Puts the errors of the governor and of the governed functions into words.</summary>
internal static class GovernRefusals
{
    /// <summary>Whether the failure is one of the chain's present state, which can be over after the delay.</summary>
    public static bool MayPass(Simulation failed) =>
        ErrorOf(failed)?.Name is "UsersCannotLeave" or "ScheduledBeforeMend";

    /// <summary>Explains a simulation that failed.</summary>
    /// <param name="purpose">What was simulated, such as <c>the pause</c>.</param>
    /// <param name="failed">Its result.</param>
    public static Refusal Of(string purpose, Simulation failed)
    {
        ContractError? error = ErrorOf(failed);
        (string cause, string remedy) = error?.Name switch
        {
            "UsersCannotLeave" => (
                "users cannot leave at present: a veto stands or the chain is stalled, or one of these ended recently",
                "execute the change once an exit and a pause have had their time after that"),
            "ScheduledBeforeMend" => (
                $"the change {Value(0)} was scheduled before the council replaced code or provers",
                "cancel it, and schedule it again if it is still wanted"),
            "AlreadyOverruled" => (
                $"the prover {Value(0)} is overruled already, and only one can be", "replace the provers first"),
            "OtherChangesScheduled" => (
                "the owner changes only while no other change is scheduled", "execute or cancel the others first"),
            "TooManyChanges" => ($"{Value(0)} changes are scheduled, which is the limit", "execute or cancel one"),
            "PauseTooSoon" => (
                "two pauses must be one governance delay apart", $"the next can begin at {Time(0)}"),
            "OnlyGuardian" => (
                $"the last pause is not that of {Value(0)}", "guardian and council each end their own pause"),
            "StandbyHasTakenOver" => ("the standby has taken over from the provers", "replace the provers first"),
            "AtTheFloor" => (
                $"fewer validators than min-committee, {Value(0)}, would stay", "register another one first"),
            "BadParameter" when Value(0) == "standbyDelay" => (
                "the standby delay must be longer than proving takes, and shorter than the proof window",
                "set the term standby-delay to such a time"),
            "TooManySeats" => (
                $"the sender is not on the allow-list, and has only {Value(1)} seats left",
                "a payer can only lower its seats; the owner raises them with cloud govern schedule seats"),
            "NotPaused" => ("payouts are not paused", "cloud govern show has the end of the last pause"),
            "ForkTooSoon" => (
                $"the fork at {Time(0)} is closer than a forced withdrawal takes",
                "cancel the change, and schedule a later time"),
            "BadParameter" => (
                $"the contract rejects this value: it breaks the rule for {Value(0)}",
                "docs/operate/governance.md has the range of each term"),
            "TooManyPayees" => ($"the treasury has {Value(0)} payees, which is the limit", "remove one first"),
            "UnknownPayee" => ($"{Value(0)} is no payee of the treasury", "cloud govern show lists the payees"),
            "WrongCode" => (
                $"the code at {Value(0)} is not made for this rollup",
                "deploy it with this rollup's addresses, clock, ring size and withdrawal delay"),
            _ => ($"L1 rejects {purpose}: {error?.ToString() ?? failed.Failure}", "check the addresses and values"),
        };
        return new Refusal(cause, $"nothing was sent; {remedy}");

        string Value(int place) => error!.Values[place].Value;

        string Time(int place) => ulong.TryParse(Value(place), CultureInfo.InvariantCulture, out ulong time)
            ? GovernanceText.Time(time)
            : Value(place);
    }

    private static ContractError? ErrorOf(Simulation failed) =>
        ContractArtifact.Governor.Explain(failed.Output) ?? TreasuryCalls.Artifact.Explain(failed.Output)
        ?? FailureReason.Decode(failed.Output);
}
