using Cloud.Gateway.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Host;

/// <summary>Keeps a development chain unready until the deposits of its funded accounts have arrived.</summary>
internal sealed class FundingCheck : IHealthCheck
{
    private volatile bool _isFunded;

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(_isFunded
        ? HealthCheckResult.Healthy()
        : HealthCheckResult.Unhealthy("the funded accounts are waiting for their deposits from L1"));

    internal void AddTo(WebApplicationBuilder host) =>
        host.Services.AddHealthChecks().AddCheck("funded-accounts", this, tags: [HealthEndpoints.ReadyTag]);

    internal void MarkFunded() => _isFunded = true;
}
