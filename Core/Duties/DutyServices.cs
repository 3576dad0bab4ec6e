using System.Diagnostics.Metrics;
using Cloud.Duties.Alarms;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Duties;

/// <summary>Adds background work to a host. Services start in the order of these calls, and stop in reverse.</summary>
internal static class DutyServices
{
    /// <summary>Adds a service whose constructor takes only services.</summary>
    public static IServiceCollection AddDuties<T>(this IServiceCollection services)
        where T : class, IDutyService => services.AddDuties(static all => ActivatorUtilities.CreateInstance<T>(all));

    /// <summary>Adds a service, which others can resolve too. A second one of the same type is ignored.</summary>
    public static IServiceCollection AddDuties<T>(this IServiceCollection services, Func<IServiceProvider, T> create)
        where T : class, IDutyService => services.Any(static known => known.ServiceType == typeof(T))
        ? services
        : services.AddSingleton(create).AddHost(static all => all.GetRequiredService<T>());

    /// <summary>Adds loops that need no service of their own.</summary>
    public static IServiceCollection AddLoops(
        this IServiceCollection services, Func<IServiceProvider, IEnumerable<DutyLoop>> create) =>
        services.AddHost(all => new LoopList(create(all)));

    /// <summary>Adds a service that is its own host, which others can resolve too.</summary>
    public static IServiceCollection AddHostedDuties<T>(
        this IServiceCollection services, Func<IServiceProvider, T> create)
        where T : HostedDuties =>
        services.AddRunner().AddSingleton(create).AddHostedService(static all => all.GetRequiredService<T>());

    private static IServiceCollection AddHost(
        this IServiceCollection services, Func<IServiceProvider, IDutyService> create) => services.AddRunner()
        .AddSingleton<IHostedService>(all => new DutyHost(create(all), all.GetRequiredService<DutyRunner>()));

    private static IServiceCollection AddRunner(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<AlarmRegistry>();
        services.TryAddSingleton<Spans>();

        // For a host without a committee. A silo registers its own, which knows the exceptions of its runtime.
        services.TryAddSingleton(static all => new DutyRunner(
            all.GetRequiredService<TimeProvider>(),
            DutyRunner.UsualBackoff,
            new DutyFailures(
                all.GetRequiredService<AlarmRegistry>(),
                all.GetService<IMeterFactory>()
                    ?.Create(new MeterOptions("PreconfCloud.Duties")),
                DutyRunner.IsUsuallyTransient,
                all.GetRequiredService<ILogger<DutyRunner>>()),
            all.GetRequiredService<Spans>()));
        return services;
    }

    private sealed class LoopList(IEnumerable<DutyLoop> loops) : IDutyService
    {
        public IEnumerable<DutyLoop> Loops() => loops;
    }
}
