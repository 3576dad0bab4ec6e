using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Cloud.Duties.Alarms;
using Cloud.Gateway.Status;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Health;

/// <summary>Writes alarms to the log and to the metrics.</summary>
internal sealed partial class AlarmReporter : IHostedService, IAlarmListener
{
    private readonly AlarmRegistry _registry;
    private readonly ILogger<AlarmReporter> _logger;
    private readonly Counter<long> _raised;

    // A kind that was raised once keeps its series, so that the gauge returns to 0 and does not go stale.
    private readonly ConcurrentDictionary<string, AlarmKind> _seen = new(StringComparer.Ordinal);

    /// <summary>Makes the instruments.</summary>
    public AlarmReporter(AlarmRegistry registry, IMeterFactory meters, ILogger<AlarmReporter> logger)
    {
        _registry = registry;
        _logger = logger;
        Meter meter = meters.Create("PreconfCloud.Alarms");
        _raised = meter.CreateCounter<long>("preconf.alarms.raised", "{alarm}", "Alarms that became active, by name");
        meter.CreateObservableGauge("preconf.alarms.active", Measure, "{alarm}", "Active alarms by name and status");
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _registry.Subscribe(this);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        _registry.Unsubscribe(this);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void OnRaised(Alarm alarm, Exception? exception)
    {
        _seen[alarm.Kind.Name] = alarm.Kind;
        _raised.Add(1, new KeyValuePair<string, object?>("alarm", alarm.Kind.Name));
        LogRaised(alarm.Kind.Name, alarm.Cause, alarm.Remedy, exception);
    }

    /// <inheritdoc/>
    public void OnCleared(Alarm alarm) => LogCleared(alarm.Kind.Name, alarm.Cause);

    private IEnumerable<Measurement<int>> Measure()
    {
        ImmutableArray<Alarm> active = _registry.Active;
        return _seen.Values.Select(kind => new Measurement<int>(
            active.Count(alarm => alarm.Kind.Name == kind.Name),
            new KeyValuePair<string, object?>("alarm", kind.Name),
            new KeyValuePair<string, object?>("status", AlarmHealthCheck.StatusOf(kind))));
    }

    [LoggerMessage(1, LogLevel.Error, "Alarm {Alarm}: {Cause} {Remedy}")]
    private partial void LogRaised(string alarm, string cause, string remedy, Exception? exception);

    [LoggerMessage(2, LogLevel.Warning, "Alarm {Alarm} is resolved. Its last cause was: {Cause}")]
    private partial void LogCleared(string alarm, string cause);
}
