using Cloud.Duties.Alarms;
using static Cloud.Deployment.Governance.GovernanceText;

namespace Cloud.Deployment.Governance;

/// <summary>The alarms for scheduled changes, pauses and forks.</summary>
public static class GovernanceAlarms
{
    private static readonly AlarmKind ChangeScheduled = new(
        "change-scheduled",
        AlarmSeverity.Degraded,
        "Read the changes with cloud govern show. Users who disagree can withdraw before they take effect.");

    private static readonly AlarmKind PayoutsPaused = new(
        "payouts-paused",
        AlarmSeverity.Degraded,
        "Ask the guardian for the reason. The pause ends by itself; the chain and its deposits go on.");

    private static readonly AlarmKind ForkUnknown = new(
        "fork-unknown",
        AlarmSeverity.Degraded,
        "Upgrade Preconf Cloud before that time. From then on this release does not build, attest, prove or veto.");

    private static readonly AlarmKind RulesUnknown = new(
        "rules-unknown", AlarmSeverity.NotReady, "Until then this process does not build, attest, prove or veto.");

    /// <summary>Raises the alarms that apply, and clears the others.</summary>
    /// <param name="alarms">The registry.</param>
    /// <param name="state">The last reading; null for none.</param>
    /// <param name="obstacle">Why the present block cannot be executed; null if it can.</param>
    public static void Update(AlarmRegistry alarms, GovernanceState? state, string? obstacle)
    {
        ArgumentNullException.ThrowIfNull(alarms);
        ScheduledChange[] pending = [.. state?.Pending ?? []];
        alarms.Update(
            ChangeScheduled,
            pending is [var first, ..]
                ? $"Scheduled changes: {pending.Length}. The first can be executed from {Time(first.ReadyAt)}. "
                    + first.Description
                : null);
        alarms.Update(
            PayoutsPaused,
            state is { IsPaused: true }
                ? $"The guardian{(state.Council.IsZero ? "" : " or the council")} has paused payouts until "
                    + $"{Time(state.PausedUntil)}."
                : null);
        alarms.Update(
            ForkUnknown,
            obstacle is null && state?.UnknownForks.FirstOrDefault(fork => fork.Time > state.Time) is { } unknown
                ? $"The fork {unknown.Name} is scheduled for {Time(unknown.Time)}, and this release does not know it."
                : null);
        alarms.Update(RulesUnknown, obstacle);
    }
}
