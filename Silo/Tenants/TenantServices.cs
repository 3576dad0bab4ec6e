using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Tenants;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Streams;

namespace Cloud.Silo.Tenants;

/// <summary>Puts the tenants' state of a rollup into its grains.</summary>
internal static class TenantServices
{
    /// <summary>Call it after the silo is added and before the gateway: services stop in reverse order.</summary>
    public static void AddTenants(this IServiceCollection services, string folder, bool isClustered)
    {
        services.AddSingleton<ITenantStore>(all => new GrainTenantStore(
            all.GetRequiredService<RollupGrains>(),
            isClustered ? () => all.GetRequiredKeyedService<IStreamProvider>(FeedStreams.Provider) : null));
        string file = Path.Combine(folder, RollupBackup.TenantsFile);
        services.TryAddSingleton(new WebhookSeal(null));
        services.AddDuties(all => ActivatorUtilities.CreateInstance<TenantBackup>(all, file));
    }
}
