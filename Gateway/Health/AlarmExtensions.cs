using Cloud.Duties.Alarms;
using Cloud.Gateway.Status;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Health;

/// <summary>Connects a host's <see cref="AlarmRegistry"/> to its log, health and metrics.</summary>
public static class AlarmExtensions
{
    /// <summary>Adds the reporting of alarms, and a registry if the host has none. Call it once.</summary>
    /// <param name="services">The host's services.</param>
    /// <returns>The same services.</returns>
    public static IServiceCollection AddAlarms(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton<AlarmRegistry>();
        services.AddHostedService<AlarmReporter>();
        services.AddHealthChecks().AddCheck<AlarmHealthCheck>("alarms", tags: [HealthEndpoints.ReadyTag]);

        // The health check service would log an active alarm again on every probe.
        return services.AddLogging(static logging =>
            logging.AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None));
    }
}
