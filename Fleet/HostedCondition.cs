using Cloud.Duties.Alarms;
using Cloud.Gateway.Health;
using Cloud.Gateway.Status;
using Cloud.Silo.Governance;
using Cloud.Silo.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Fleet;

/// <summary>What the host's list says of a rollup. It is running only while its own readiness says so.</summary>
/// <param name="State">starting, running, stuck, stopped or failed.</param>
/// <param name="Reason">Why it is stuck or has failed, with the remedy where one is known.</param>
/// <param name="Step">What a rollup that is starting waits for.</param>
internal sealed record HostedCondition(string State, string? Reason = null, string? Step = null)
{
    // These pass without anybody's help. If they do not, another alarm follows.
    private static readonly string[] Passing =
        ["silo", SyncWatch.Name, SyncRules.Rebuilding.Name, SyncWatch.RestoreIncomplete.Name];

    /// <summary>The keys of a running node that need ETH, or what it means that the node is stopped.</summary>
    internal string[] Warnings { get; private init; } = [];

    internal static async Task<HostedCondition> OfAsync(HostedState state)
    {
        if (state is not HostedState.Running running)
        {
            return state switch
            {
                HostedState.Failed failed => new("failed", failed.Reason),
                HostedState.Stopped { Record: var stop } => new(
                    "stopped", FormattableString.Invariant($"It was stopped on {stop.At:yyyy-MM-dd 'at' HH:mm} UTC."))
                {
                    Warnings = [.. stop.Effects],
                },
                _ => new("starting"),
            };
        }

        try
        {
            return Of(await running.Health
                .CheckHealthAsync(static check => check.Tags.Contains(HealthEndpoints.ReadyTag)).ConfigureAwait(false));
        }
        catch (ObjectDisposedException)
        {
            return new("failed", "it has stopped");
        }
    }

    internal static HostedCondition Of(HealthReport report)
    {
        // A follower that has links is only behind.
        bool hasLinks = report.Entries.TryGetValue("peers", out HealthReportEntry peers)
            && peers.Data.GetValueOrDefault(StatusHealth.Value) is > 0d;
        (string Name, string Cause, string Remedy)[] all = [.. report.Entries
            .Where(static entry => entry.Value.Status == HealthStatus.Unhealthy).SelectMany(ReasonsOf)];
        string[] lasting = [.. all.Where(one => !Passing.Contains(one.Name) && !(hasLinks && one.Name == "peers"))
            .Select(static one => $"{one.Name}: {one.Cause} {one.Remedy}".TrimEnd())];
        IEnumerable<string> own = from entry in report.Entries.Values
                                  from alarm in AlarmHealthCheck.AlarmsIn(entry.Data)
                                  where alarm.Kind == NodeAlarms.KeyUnderfunded || alarm.Kind == GateWatch.Unsafe
                                  select $"{alarm.Cause} {alarm.Remedy}";
        return lasting.Length > 0 ? new("stuck", string.Join(' ', lasting))
            : all.Length > 0 ? new("starting", Step: all.MaxBy(static one => one.Remedy.Length).Cause)
            : new(RollupDocument.Running) { Warnings = [.. own] };
    }

    private static IEnumerable<(string, string, string)> ReasonsOf(KeyValuePair<string, HealthReportEntry> entry) =>
        AlarmHealthCheck.AlarmsIn(entry.Value.Data) is { IsEmpty: false } alarms
            ? from alarm in alarms
              where alarm.Kind.Severity == AlarmSeverity.NotReady
              select (alarm.Kind.Name, alarm.Cause, alarm.Remedy)
            : [(entry.Key, entry.Value.Description ?? "failed", "")];
}
