using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Gateway.Operators;
using Cloud.Silo.Operating;
using Cloud.Silo.Tenants;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Fleet;

/// <summary>The host's export: usage and costs by month of each rollup, also of a stopped or a removed one.</summary>
internal static class FleetUsage
{
    /// <summary>Answers a request. A bill must not lack a customer in silence, so one that is down fails it.</summary>
    public static async Task<IResult> ExportAsync(RollupFleet fleet, HttpRequest request)
    {
        UsageExport export = new(request.Query["month"], request.Query["format"]);
        string? partial = request.Query["partial"];
        if ((export.FindFault()?.Rule ?? (partial is null or "true" or "false" ? null : "partial is true or false."))
            is { } fault)
        {
            return Results.Problem(fault, statusCode: StatusCodes.Status400BadRequest);
        }

        CancellationToken aborted = request.HttpContext.RequestAborted;
        Reading[] hosted = await Task.WhenAll(fleet.All.Select(one => ReadAsync(one.Name, one.Folder, one, aborted)));
        Reading[] removed = await Task.WhenAll(fleet.Removed.Select(
            async one => await ReadAsync(one.Name, one.Folder, null, aborted) with { Id = one.Id }));

        // A name that has had two holders is the newest one's, so that no two customers have the same row.
        HashSet<string> names = [];
        Reading[] all =
        [
            .. hosted.Concat(removed).GroupBy(static one => one.Identity, static (_, same) => same.Aggregate(Join))
                .Select(one => names.Add(one.Name) || one.Source is null
                    ? one
                    : one with { Source = one.Source with { Rollup = one.Id } }),
        ];
        string[] missing = [.. all.Where(static one => one.Source is null).Select(static one => one.Name)];
        return missing.Length > 0 && partial != "true"
            ? Results.Problem(
                $"The usage of {string.Join(", ", missing)} cannot be read now. Add partial=true to leave them out.",
                statusCode: StatusCodes.Status503ServiceUnavailable)
            : Results.Bytes(
                export.Write(all.Select(static one => one.Source).OfType<UsageExport.Source>()), export.ContentType);
    }

    /// <summary>A node that was added again has the months of its backup, which may lack later ones.</summary>
    private static Reading Join(Reading newer, Reading older)
    {
        if (newer.Source is not { } kept || older.Source is not { } before)
        {
            return newer;
        }

        IEnumerable<MonthUsage> months = kept.Usage.Months.Concat(before.Usage.Months)
            .GroupBy(static one => one.Month, static (_, same) => same.MaxBy(static one => one.Counts.Units)!);
        TenantUsage usage = kept.Usage with { Months = [.. months.OrderBy(static one => one.Month)] };
        return newer with { Source = kept with { Usage = usage, Payments = kept.Payments.Union(before.Payments) } };
    }

    private static async Task<Reading> ReadAsync(
        string name, string folder, HostedRollup? hosted, CancellationToken token)
    {
        string node = folder;
        try
        {
            if (RollupDeployment.Load(folder) is { Genesis.Rollup: Address contract, Prover: var prover })
            {
                node = $"{contract} {prover}";
            }

            TenantUsage? usage = hosted switch
            {
                { State: HostedState.Running, Tenants: { } store } =>
                    (await store.ReadAsync(TenantUsage.Part, token)).As<TenantUsage>(),
                null or { State: HostedState.Stopped } =>
                    TenantBackup.Load(Path.Combine(folder, RollupBackup.TenantsFile))?.Usage.State ?? TenantUsage.Empty,
                _ => null,
            };
            ImmutableArray<ValidatorPayment> payments =
                new PaymentBook(Path.Combine(folder, RollupBackup.PaymentsFile)).All;
            return new(name, node, usage is null ? null : new(name, usage, payments));
        }
        catch (Exception exception) when (exception is TenantStoreException or StorageException)
        {
            // The answer names the rollup. One that runs has an alarm with the cause.
            return new(name, node, null);
        }
    }

    /// <param name="Name">The rollup's name.</param>
    /// <param name="Identity">The same for all folders with one node's keys.</param>
    /// <param name="Source">Null where it cannot be read.</param>
    private sealed record Reading(string Name, string Identity, UsageExport.Source? Source)
    {
        /// <summary>The id of a removed rollup.</summary>
        public string Id { get; init; } = Name;
    }
}
