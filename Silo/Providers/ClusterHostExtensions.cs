using Cloud.Consensus.Settings;
using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Migrations;
using Cloud.Migrations.Clusters;
using Cloud.Silo.Archiving;
using Cloud.Silo.Clustering;
using Cloud.Silo.Roles;
using Cloud.Silo.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cloud.Silo.Providers;

/// <summary>What a process in a cluster needs beside its silo.</summary>
public static partial class ClusterHostExtensions
{
    /// <summary>Watches the store that the cluster shares, for health and log, and keeps it small.</summary>
    /// <param name="builder">The host.</param>
    /// <param name="options">The silo's options; nothing is done where no store is shared.</param>
    /// <param name="healthTag">Tag of the health check.</param>
    public static void AddClusterStoreWatch(this IHostApplicationBuilder builder, SiloOptions options, string healthTag)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(options);
        if (!options.HasSharedStore)
        {
            return;
        }

        builder.Services.AddSingleton(services => OpenGuard(services, options));
        builder.Services.AddSingleton(services => OpenPulse(services, options));
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(
            static services => services.GetRequiredService<ClusterPulse>());
        builder.Services.AddHostedDuties(services => new ClusterStoreWatch(
            options,
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<ILogger<ClusterStoreWatch>>(),
            services.GetRequiredService<DutyRunner>())
        {
            Check = token => CheckAsync(services).WaitAsync(token),
            Risk = () => services.GetService<PostgreSqlHosts>()?.Risk,
        });
        builder.Services.AddHealthChecks().AddCheck<ClusterStoreWatch>("database", tags: [healthTag]);
        if (options.GrainStorage == GrainStorageKind.PostgreSql && RoleChoice.HostsGrains(options))
        {
            builder.Services.AddDuties<StateVacuum>();
        }
    }

    private static ClusterGuard OpenGuard(IServiceProvider services, SiloOptions options)
    {
        ClusterGuard guard = new(
            services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.ClusterStorage),
            services.GetRequiredService<RollupSettings>(),
            services.GetRequiredService<ILocalSiloDetails>().Name,
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<ILogger<ClusterGuard>>());
        SiloMeter.Of(services)?.CreateObservableGauge(
            "preconf.cluster.format", () => guard.Format, description: "The format that the cluster uses");
        return guard;
    }

    private static ClusterPulse OpenPulse(IServiceProvider services, SiloOptions options) => new(
        services.GetRequiredService<ClusterGuard>(),
        options,
        services.GetRequiredService<RollupSettings>(),
        () => services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values,
        services.GetRequiredService<TimeProvider>(),
        services.GetRequiredService<ILogger<ClusterPulse>>())
    {
        TakeLease = services.GetService<NodeArchive>() is { Lease: not null } archive
            ? (marks, token) => archive.OpenAsync(marks, options.DataFolder, token)
            : null,
        Migrate = token => MigrateAsync(services, options, token),
    };

    private static Task MigrateAsync(IServiceProvider services, SiloOptions options, CancellationToken token)
    {
        bool isAzure = options.GrainStorage == GrainStorageKind.Azure;
        RollupDeployment deployment = services.GetRequiredService<RollupDeployment>();
        ClusterStates states = new(
            deployment.Genesis.Rollup,
            deployment.Contract,
            services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.ClusterStorage),
            isAzure ? AzureProviders.StatesOf(services) : null,
            ending => isAzure
                ? AzureProviders.ListLedgersAsync(services, ending)
                : PostgreSqlProviders.ListLedgersAsync(services, options, ending),
            services.GetRequiredService<ClusterGuard>().NoteLossAsync);
        ILogger logger = services.GetRequiredService<ILogger<ClusterPulse>>();
        return ClusterMigration.RunAsync(states, line => LogMigration(logger, line), token);
    }

    [LoggerMessage(2, LogLevel.Information, "{Line}")]
    private static partial void LogMigration(ILogger logger, string line);

    /// <summary>A fault counts only if a new connection has it too: one late answer takes no gateway away.</summary>
    private static async Task<StoreFault?> CheckAsync(IServiceProvider services)
    {
        StoreFault? fault = await CheckOnceAsync(services).ConfigureAwait(false);
        if (fault is not { IsSilent: true })
        {
            return fault;
        }

        services.GetService<PostgreSqlHosts>()?.Clear();
        return await CheckOnceAsync(services).ConfigureAwait(false);
    }

    private static async Task<StoreFault?> CheckOnceAsync(IServiceProvider services)
    {
        try
        {
            // First, so that the write below is refused for what this finds.
            await (services.GetService<PostgreSqlHosts>()?.RefreshRiskAsync() ?? Task.CompletedTask)
                .ConfigureAwait(false);
            StoreFault? fault = await services.GetRequiredService<ClusterPulse>().CheckAsync().ConfigureAwait(false);

            // On Azure the cluster's record is a blob, and signatures also need the table service.
            await (services.GetService<AzureLedgerTable>()?.ProbeAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            return fault;
        }
        catch (Exception exception)
        {
            return StoreFault.Of(exception);
        }
    }
}
