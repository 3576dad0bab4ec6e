using Cloud.Duties;
using Cloud.Gateway.Health;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Relays;

/// <summary>Puts a relay of the flashblock stream into a host that needs no node.</summary>
public static class RelayExtensions
{
    /// <summary>Adds the relay's services.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="relay">What it passes on.</param>
    /// <param name="configuration">Where the sections <c>Gateway:*</c> are, for keys and limits; null for the defaults.</param>
    /// <returns>The same services.</returns>
    public static IServiceCollection AddFlashblockRelay(this IServiceCollection services, RelayOptions relay, IConfiguration? configuration = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        GatewayExtensions.AddStreaming(services, configuration);
        services.AddSingleton(relay);
        services.AddDuties<FlashblockRelay>();
        services.AddHealthChecks().AddCheck<FlashblockRelay>("upstream", tags: [HealthEndpoints.ReadyTag]);
        return services;
    }

    /// <summary>Maps the stream on <c>/flashblocks</c>, health and metrics.</summary>
    /// <param name="application">The host.</param>
    /// <returns>The same host.</returns>
    public static WebApplication MapFlashblockRelay(this WebApplication application)
    {
        ArgumentNullException.ThrowIfNull(application);
        application.UseWebSockets();
        application.MapMetrics();
        application.MapHealth();
        GatewayExtensions.MapFlashblocks(application);
        return application;
    }
}
