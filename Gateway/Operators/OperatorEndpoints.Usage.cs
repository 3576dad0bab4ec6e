using System.Collections.Immutable;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Status;
using Cloud.Tenants;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Operators;

/// <summary>Usage: a key's own, that of all keys, and the rollup's by month.</summary>
internal sealed partial class OperatorEndpoints
{
    /// <summary>Any key may ask, so the answer comes from this gateway's copy and costs the store nothing.</summary>
    private Task<object> MeAsync(HttpContext context) => Task.FromResult<object>(new
    {
        Key = KeyDocument(KeyOf(context)),
        Usage = UsageOf(KeyOf(context)),
        CanRegister = MayPay(KeyOf(context)),
    });

    private async Task<object> UsageAsync(HttpContext context)
    {
        await usage.SyncAsync(context.RequestAborted);
        return keys.All.Select(UsageOf).ToImmutableArray();
    }

    private async Task<object> MonthsAsync(HttpContext context)
    {
        UsageExport export = new(context.Request.Query["month"], context.Request.Query["format"]);
        if (export.FindFault() is var (parameter, rule))
        {
            return Problems.Invalid(parameter, rule);
        }

        await usage.SyncAsync(context.RequestAborted);
        context.Response.ContentType = export.ContentType;
        string name = services.GetRequiredService<StatusOptions>().Name;
        return export.Write([new(name, usage.Stored, _hosted?.Payments ?? [])]);
    }

    private object UsageOf(ApiKey key) => UsageOf(key.Id, key.Quota);

    private object UsageOf(string id, KeyQuota? limit)
    {
        DateTimeOffset now = time.GetUtcNow();
        KeyUsage? used = usage.Find(id);
        return new
        {
            Id = id,
            Day = Counts(used?.Today ?? UsageCounts.None, limit?.PerDay, QuotaPeriod.Day),
            Month = Counts(used?.Month ?? UsageCounts.None, limit?.PerMonth, QuotaPeriod.Month),
            Total = used?.Total ?? UsageCounts.None,
            Connections = connections.CountOf(id),
            used?.LastUsedAt,
        };

        object Counts(UsageCounts counts, long? quota, QuotaPeriod period) => new
        {
            counts.Units, counts.Requests, counts.Refused, Quota = quota, ResetsAt = UsageBook.ResetOf(period, now),
        };
    }
}
