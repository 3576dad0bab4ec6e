using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Operators;

/// <summary>The quotas of the whole rollup, and of its requests without a key.</summary>
internal sealed partial class OperatorEndpoints
{
    private void MapQuotas(IEndpointRouteBuilder application)
    {
        application.MapGet($"{Root}/quotas", Guarded(ApiScope.OperatorRead, null, ReadQuotasAsync));
        application.MapPut(
            $"{Root}/quotas/rollup",
            Guarded(ApiScope.Host, "set-rollup-quota", context => SetQuotaAsync(context, isKeyless: false)));
        application.MapPut(
            $"{Root}/quotas/keyless",
            Guarded(ApiScope.Operator, "set-keyless-quota", context => SetQuotaAsync(context, isKeyless: true)));
    }

    private async Task<object> ReadQuotasAsync(HttpContext context)
    {
        await usage.SyncAsync(context.RequestAborted);
        TenantConfig config = keys.Present.Config;
        JsonNode keyless = JsonSerializer.SerializeToNode(
            UsageOf(TenantConfig.KeylessAccount, config.KeylessQuota), StatusJson.Options)!;
        keyless["perAddress"] = config.KeylessPerAddress;
        return new { Rollup = UsageOf(TenantConfig.RollupAccount, config.RollupQuota), Keyless = keyless };
    }

    private async Task<object> SetQuotaAsync(HttpContext context, bool isKeyless)
    {
        const string Expected = """JSON such as {"perDay": 100000}""";
        if (!TryParse(await ReadAsync(context), Expected, out QuotaRequest? quota, out ProblemDocument? refusal))
        {
            return refusal;
        }

        if (quota is { PerDay: < 0 } or { PerMonth: < 0 })
        {
            return Problems.Invalid(quota.PerDay < 0 ? "perDay" : "perMonth", "A quota is a number of units from 0.");
        }

        if (quota.PerAddress is { } each && (each < 1 || !isKeyless))
        {
            return Problems.Invalid("perAddress", "perAddress is a number of units from 1, for quotas/keyless.");
        }

        if (services.GetRequiredService<KeyOptions>().RequireForRpc && !KeyOf(context).Allows(ApiScope.Host))
        {
            return Problems.Forbidden("The host requires a key for JSON-RPC, so this needs the scope host.");
        }

        await ChangeConfigAsync(new SetQuota(isKeyless, KeyQuota.Of(quota.PerDay, quota.PerMonth), quota.PerAddress));
        return await ReadQuotasAsync(context);
    }

    private sealed record QuotaRequest(long? PerDay, long? PerMonth, long? PerAddress);
}
