using Cloud.Gateway.Http;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Status;
using Cloud.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Operators;

/// <summary>Asks for an API key before the metrics, where <see cref="KeyOptions.RequireForMetrics"/> is set.</summary>
internal static class MetricsGuard
{
    private const string Needed = "The metrics need a key with the scope operator-read: Authorization: Bearer KEY.";

    /// <summary>Guards the endpoint. A silo without a gateway knows the configured key alone.</summary>
    public static void Add(WebApplication application, IEndpointConventionBuilder metrics)
    {
        KeyOptions options = application.Services.GetService<KeyOptions>()
            ?? application.Configuration.GetSection(KeyOptions.Section).Get<KeyOptions>()
            ?? new KeyOptions();
        if (!options.RequireForMetrics)
        {
            return;
        }

        ClientResolver clients = application.Services.GetService<ClientResolver>()
            ?? new ClientResolver(new LimitOptions(), new KeyCache(options, TimeProvider.System));
        metrics.Add(endpoint =>
        {
            RequestDelegate scrape = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = context =>
            {
                if (!clients.TryResolve(context, out ApiKey? key, out _) || key is null)
                {
                    context.Response.Headers.WWWAuthenticate = "Bearer";
                    return Problems.WriteAsync(context, Problems.Unauthorized(Needed));
                }

                return key.Allows(ApiScope.OperatorRead)
                    ? scrape(context)
                    : Problems.WriteAsync(context, Problems.Forbidden(Needed));
            };
        });
    }
}
