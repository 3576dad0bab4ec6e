using Cloud.Duties;
using Cloud.Silo.Pipeline;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Cloud.Silo.Health;

/// <summary>Healthy once the silo of this process has started and caught up with the others, until it is asked to stop or its replica has failed.</summary>
/// <remarks>Whoever restarts silos one after the other waits for this: one that is behind takes long to go on with the work of the next.</remarks>
internal sealed class NodeHealthCheck(IHostApplicationLifetime lifetime, SiloNode silo) : IHealthCheck
{
    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            !lifetime.ApplicationStarted.IsCancellationRequested ? HealthCheckResult.Unhealthy("the silo is starting")
            : silo.Replica.Completion.Exception is { } failure
                ? HealthCheckResult.Unhealthy($"the node has stopped: {PublicCause.Of(failure)}")
            : lifetime.ApplicationStopping.IsCancellationRequested ? HealthCheckResult.Unhealthy("the silo is stopping")
            : silo.HasCaughtUp ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy("the silo is catching up with the others"));
}
