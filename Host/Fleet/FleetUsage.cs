using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Gateway.Operators;
using Cloud.Protocol.Primitives;
using Cloud.Silo.Operating;
using Cloud.Silo.Tenants;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Host.Fleet;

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
        Reading[] removed =
            await Task.WhenAll(fleet.Removed.Select(one => ReadAsync(one.Name, one.Folder, null, aborted)));

        // A backup carries the months along, so a node that was added again has those of its removed folders.
        Reading[] all = [.. hosted.Concat(removed).DistinctBy(static one => one.Identity)];
        string[] missing = [.. all.Where(static one => one.Source is null).Select(static one => one.Name)];
        return missing.Length > 0 && partial != "true"
            ? Results.Problem(
                $"The usage of {string.Join(", ", missing)} cannot be read now. Add partial=true to leave them out.",
                statusCode: StatusCodes.Status503ServiceUnavailable)
            : Results.Bytes(
                export.Write(all.Select(static one => one.Source).OfType<UsageExport.Source>()), export.ContentType);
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
    private sealed record Reading(string Name, string Identity, UsageExport.Source? Source);
}
