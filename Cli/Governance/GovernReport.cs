using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using static Cloud.Deployment.Governance.GovernanceText;

namespace Cloud.Cli.Governance;

/// <summary>The output of <c>cloud govern show</c>.</summary>
internal static class GovernReport
{
    /// <summary>The lines for people.</summary>
    public static IEnumerable<string> Lines(GovernanceState state, GovernanceDetails details) =>
    [
        $"Rollup:    {state.Calls.Rollup}, as of L1 block {state.Block} at {Time(state.Time)}",
        $"Contracts: version {state.Contract.Version}, with a proof window of {state.ProofWindow} epochs",
        $"Governor:  {state.Calls.Governor}",
        $"Owner:     {Optional(state.Owner) ?? "none: no change can be scheduled"}",
        $"Delay:     {Period(state.Delay)}; a forced withdrawal takes {Period(state.ExitTime)}",
        $"Reaction:  users have {Period(ToReact(state))} to begin one after a change is scheduled",
        $"Council:   {Optional(state.Council) ?? "none"}{(state.CouncilMayAct ? "; it can act now" : "")}",
        $"Guardian:  {Optional(state.Guardian) ?? "none"}; a pause lasts {Period(state.MaxPause)}",
        $"Payouts:   {(state.IsPaused ? $"paused until {Time(state.PausedUntil)}" : "not paused")}",
        $"Exits:     {(details.UsersCanLeave ? "open" : "blocked now or recently, so changes are held back")}",
        $"Verifier:  {details.Verifier}",
        $"Provers:   {details.Provers?.ToString() ?? "not listed by this verifier"}",
        $"Standby:   {details.StandbyProvers?.ToString() ?? Optional(state.Standby) ?? "none"}"
            + (state.IsTakenOver ? "; these were the provers until a standby took over" : ""),
        .. Section("Terms", details.Terms.Select(static term =>
            $"{NameOf(term.Key)}: {ValueOf(term.Key, term.Value)}")),
        .. Section("Treasury", TreasuryReport.Lines(state.Treasury)),
        .. Section("Forks", state.Forks.Select(static fork =>
            $"{fork.Name} at {Time(fork.Time)}{(fork.IsKnown ? "" : ", which this release does not know")}")),
        .. Section("Vetoes", details.Vetoes.Select(static veto =>
            $"{veto.Verifier} has vetoed the proof of checkpoint {veto.Checkpoint} at {Time(veto.CastAt)}")),
        .. Section("Scheduled changes", state.Scheduled.SelectMany(change => (string[])
        [
            change.Id.ToString(),
            .. change.Changes.Select(static part => $"  {part.Describe()}"),
            $"  {change.StateAt(state.Time)}: executable from {Time(change.ReadyAt)} until {Time(change.ExpiresAt)}",
        ])),
    ];

    /// <summary>The document for programs. Periods are in seconds.</summary>
    public static object Document(GovernanceState state, GovernanceDetails details) => new
    {
        rollup = state.Calls.Rollup.ToString(),
        governor = state.Calls.Governor.ToString(),
        l1Block = state.Block,
        version = state.Contract.Version,
        proofWindow = state.ProofWindow,
        owner = Optional(state.Owner),
        delaySeconds = state.Delay,
        exitSeconds = state.ExitTime,
        reactionSeconds = ToReact(state),
        council = Optional(state.Council),
        councilMayAct = state.CouncilMayAct,
        guardian = Optional(state.Guardian),
        maxPauseSeconds = state.MaxPause,
        pausedUntil = state.IsPaused ? Time(state.PausedUntil) : null,
        usersCanLeave = details.UsersCanLeave,
        verifier = details.Verifier.ToString(),
        provers = details.Provers?.Provers.Select(static prover => prover.ToString()),
        threshold = details.Provers?.Threshold,
        secondProvers = details.Provers?.Second.Select(static prover => prover.ToString()),
        secondThreshold = details.Provers?.SecondThreshold,
        standby = Optional(state.Standby),
        standbyProvers = details.StandbyProvers?.Provers.Select(static prover => prover.ToString()),
        standbyThreshold = details.StandbyProvers?.Threshold,
        isTakenOver = state.IsTakenOver,
        terms = details.Terms.ToDictionary(static term => NameOf(term.Key), static term => term.Value.ToString()),
        treasury = TreasuryReport.Document(state.Treasury),
        forks = state.Forks.Select(
            static fork => new { name = fork.Name, time = Time(fork.Time), isKnown = fork.IsKnown }),
        vetoes = details.Vetoes.Select(static veto =>
            new { verifier = veto.Verifier.ToString(), checkpoint = veto.Checkpoint, castAt = Time(veto.CastAt) }),
        changes = state.Scheduled.Select(change => new
        {
            id = change.Id.ToString(),
            description = change.Description,
            state = change.StateAt(state.Time),
            readyAt = Time(change.ReadyAt),
            expiresAt = Time(change.ExpiresAt),
            to = change.Call.To.ToString(),
            data = change.Call.Data.ToString(),
        }),
    };

    private static ulong ToReact(GovernanceState state) =>
        ReactionTime.Of(state.Contract, state.Delay, state.ExitTime, state.MaxPause);

    private static string? Optional(Address account) => account.IsZero ? null : account.ToString();

    private static IEnumerable<string> Section(string title, IEnumerable<string> lines) =>
        ["", title, .. lines.DefaultIfEmpty("none").Select(static line => $"  {line}")];
}
