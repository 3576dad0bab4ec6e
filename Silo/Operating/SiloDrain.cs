using Cloud.Grains.Publishing;
using Cloud.L1.Sending;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Operating;

/// <summary>The routes <c>drain</c> and <c>state</c> of a silo without a gateway, for the host's key alone.</summary>
/// <remarks>A silo hands its grains over when it stops, so it keeps working during a drain.</remarks>
internal sealed partial class SiloDrain(
    IConfiguration configuration,
    PublisherPresence presence,
    PublicationQueue queue,
    ILogger<SiloDrain> logger,
    BacklogPoster? poster = null) : IHealthCheck
{
    private volatile bool _isDraining;

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            _isDraining ? HealthCheckResult.Unhealthy("The silo is draining.") : HealthCheckResult.Healthy());

    internal void Map(IEndpointRouteBuilder application)
    {
        string key = configuration["Gateway:Keys:OperatorKey"] ?? "";
        RouteGroupBuilder routes = application.MapGroup("/operator/v1").AddEndpointFilter(new HostKeyFilter(key));
        routes.MapPost("/drain", Drain);
        routes.MapGet("/state", ReadStateAsync);
    }

    private IResult Drain()
    {
        poster?.Flush();
        _isDraining = true;
        LogDraining();
        return Results.Json(new { isDraining = true });
    }

    private async Task<IResult> ReadStateAsync(CancellationToken aborted)
    {
        List<string> reasons = _isDraining ? [] : ["The silo is not draining: POST /operator/v1/drain first."];
        PublicationLedger ledger =
            presence.IsHere ? await queue.ReadAsync(aborted).ConfigureAwait(false) : PublicationLedger.Empty;
        if (ledger.CountUnmined() is > 0 and var waiting)
        {
            reasons.Add($"{waiting} checkpoints are on their way to L1.");
        }

        if (poster?.Unflushed is > 0 and var locked)
        {
            reasons.Add($"{locked} locked checkpoints are not on L1 yet.");
        }

        return Results.Json(new { isDraining = _isDraining, canShutdown = reasons.Count == 0, reasons });
    }

    [LoggerMessage(1, LogLevel.Warning, "The silo is draining, as the host's key has asked")]
    private partial void LogDraining();
}
