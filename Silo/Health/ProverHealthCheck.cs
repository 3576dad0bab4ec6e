using Cloud.Settlement.Proving;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Silo.Health;

/// <summary>Says whether this process proves. Either is healthy: the provers can run on other machines.</summary>
internal sealed class ProverHealthCheck(ProvingMonitor monitor) : IHealthCheck
{
    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(HealthCheckResult.Healthy(monitor.Describe()));
}
