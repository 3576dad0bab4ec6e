using Cloud.Tenants;

namespace Cloud.Host.Fleet;

/// <summary>The host's export: usage and L1 costs of each rollup, by month.</summary>
internal static class FleetUsage
{
    /// <summary>Answers a request. A bill must not lack a customer in silence, so one that is down fails it.</summary>
    public static async Task<IResult> ExportAsync(IEnumerable<HostedRollup> rollups, HttpRequest request)
    {
        UsageExport export = new(request.Query["month"], request.Query["format"]);
        string? partial = request.Query["partial"];
        if ((export.FindFault()?.Rule ?? (partial is null or "true" or "false" ? null : "partial is true or false."))
            is { } fault)
        {
            return Results.Problem(fault, statusCode: StatusCodes.Status400BadRequest);
        }

        (string Name, TenantUsage? Usage)[] all = await Task.WhenAll(
            rollups.Select(async rollup => (rollup.Name, await ReadAsync(rollup, request.HttpContext.RequestAborted))));
        string[] missing = [.. all.Where(one => one.Usage is null).Select(one => one.Name)];
        return missing.Length > 0 && partial != "true"
            ? Results.Problem(
                $"The usage of {string.Join(", ", missing)} cannot be read now. Add partial=true to leave them out.",
                statusCode: StatusCodes.Status503ServiceUnavailable)
            : Results.Bytes(
                export.Write(all.Where(one => one.Usage is not null).Select(one => (one.Name, one.Usage!))),
                export.ContentType);
    }

    private static async Task<TenantUsage?> ReadAsync(HostedRollup rollup, CancellationToken token)
    {
        try
        {
            return rollup is { State: HostedState.Running, Tenants: { } store }
                ? (await store.ReadAsync(TenantUsage.Part, token)).As<TenantUsage>()
                : null;
        }
        catch (TenantStoreException)
        {
            // The answer names the rollup, and its own alarm has the cause.
            return null;
        }
    }
}
