using System.Diagnostics.Metrics;
using Cloud.Builder;
using Cloud.Execution.Ordering;
using Cloud.Gateway.Status;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Builders;

/// <summary>Tells health, metrics, the log and the book what the builder does.</summary>
internal sealed partial class BuilderMonitor(
    ExternalBuilder builder, BuilderBook book, IMeterFactory meters, ILogger<BuilderMonitor> logger)
    : IHealthCheck, IHostedService
{
    private BuilderFault? _logged;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        Meter meter = meters.Create("PreconfCloud.Node");
        Counter<long> chunks = meter.CreateCounter<long>(
            "preconf.builder.chunks", description: "Chunks sealed here, by who ordered them.");
        Counter<long> refusals = meter.CreateCounter<long>(
            "preconf.builder.refusals", description: "Faults of the external builder.");
        builder.Built += (slot, index, by) =>
        {
            book.Note(slot, index, by);
            chunks.Add(1, new KeyValuePair<string, object?>("built_by", BuilderNames.Of(by)));
            _logged = builder.Fault is null ? null : _logged;
        };
        builder.Refused += (fault, isFinal) =>
        {
            refusals.Add(1, new KeyValuePair<string, object?>("reason", fault.Name));
            if (isFinal && Interlocked.Exchange(ref _logged, fault)?.Kind != fault.Kind)
            {
                LogFailed(fault.Name, fault.Detail);
            }
        };
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        BuilderStanding now = book.Standing;
        string by = BuilderNames.Of(now.BuiltBy ?? BuiltBy.Local);
        return Task.FromResult(now.Fault is { } fault
            ? HealthCheckResult.Degraded(
                $"The mempool orders the chunks. The builder: {fault.Reason}, {fault.Detail}. Check it, or disable it.")
            : HealthCheckResult.Healthy($"mode: {BuilderNames.Of(now.Mode)}, built by: {by}"));
    }

    [LoggerMessage(1, LogLevel.Warning, "The builder has failed ({Reason}), and the mempool orders chunks: {Detail}")]
    private partial void LogFailed(string reason, string detail);
}
