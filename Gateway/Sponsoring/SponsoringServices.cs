using Cloud.Gateway.Eth;
using Cloud.Tenants;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Sponsoring;

/// <summary>Adds sponsored gas to a gateway.</summary>
internal static class SponsoringServices
{
    /// <summary>It pays nothing until an operator has set a budget and funded the account.</summary>
    /// <param name="services">The host's services, with a gateway.</param>
    /// <param name="password">That of the rollup's keys; null or empty for none.</param>
    /// <param name="needsPassword">Whether a private key must not be stored without one.</param>
    public static IServiceCollection AddSponsoring(
        this IServiceCollection services, string? password = null, bool needsPassword = false) => services
        .AddSingleton(all => new Sponsor(
            all.GetRequiredService<ChainReader>(), all.GetRequiredService<AdmissionGate>(),
            all.GetRequiredService<ITenantStore>(), password, needsPassword))
        .AddSingleton<IGatewayModule, BundlerMethods>()
        .AddSingleton<IGatewayModule, SponsorRoutes>();
}
