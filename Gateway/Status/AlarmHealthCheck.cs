using System.Collections.Immutable;
using Cloud.Duties.Alarms;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Gateway.Status;

/// <summary>As bad as the worst active alarm. Reports list each alarm as a check of its own.</summary>
internal sealed class AlarmHealthCheck(AlarmRegistry registry) : IHealthCheck
{
    private const string DataKey = "alarms";

    /// <summary>The alarms in the data of a check's result; empty for other checks.</summary>
    public static ImmutableArray<Alarm> AlarmsIn(IReadOnlyDictionary<string, object> data) =>
        data.GetValueOrDefault(DataKey) is ImmutableArray<Alarm> alarms ? alarms : [];

    /// <summary>The health status that an alarm stands for, in the words of the API.</summary>
    public static string StatusOf(AlarmKind kind) =>
        kind.Severity == AlarmSeverity.NotReady ? "unavailable" : "degraded";

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ImmutableArray<Alarm> alarms = registry.Active;
        HealthStatus status = alarms.IsEmpty ? HealthStatus.Healthy
            : alarms.Any(static alarm => alarm.Kind.Severity == AlarmSeverity.NotReady) ? HealthStatus.Unhealthy
            : HealthStatus.Degraded;
        Dictionary<string, object> data = new(StringComparer.Ordinal) { [DataKey] = alarms };
        return Task.FromResult(new HealthCheckResult(status, data: data));
    }
}
