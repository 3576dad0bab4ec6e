using System.CommandLine;
using System.Data.Common;
using System.Globalization;
using System.Net;
using System.Text.Json;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Migrations;
using Cloud.Protocol.Crypto;
using Cloud.Replica.Recovery;
using Cloud.Silo;
using Cloud.Silo.Clustering;
using Cloud.Silo.Hosting;
using Cloud.Storage;
using Microsoft.Extensions.Configuration;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud doctor</c>: looks at this machine and at a gateway, and says what to fix.</summary>
internal static class DoctorCommand
{
    private const long LeastFree = 5L << 30;
    private const double MaxSkewSeconds = 0.5;

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<string> url = CommonOptions.Url();
        Option<DirectoryInfo> data = new("--data") { Description = "The data folder, to check its disk", DefaultValueFactory = _ => new DirectoryInfo("data") };
        Option<bool> json = CommonOptions.Json();
        Option<bool> verify = new("--verify")
        {
            Description = "Read and check every store in the data folder of a stopped node. No gateway is asked",
        };
        Command command = new("doctor", "Checks native libraries, disk, clock, gateway, L1 and publisher, and says what to fix. Exit code 0: no problem found; 1: something needs fixing.") { url, data, verify, json };
        command.SetAction((arguments, cancellationToken) => arguments.GetValue(verify)
            ? Task.FromResult(
                Verify(terminal, arguments.GetRequiredValue(data), arguments.GetValue(json), cancellationToken))
            : RunAsync(terminal, arguments.GetRequiredValue(url), arguments.GetRequiredValue(data), arguments.GetValue(json), cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(Terminal terminal, string url, DirectoryInfo data, bool isJson, CancellationToken cancellationToken)
    {
        List<Finding> findings =
        [
            Library("secp256k1", Secp256k1.EnsureLoaded),
            Library("kzg", Kzg.EnsureLoaded),
            Library("precompiles", NativeLibraries.LoadForPrecompiles),
            Disk(data),
        ];
        if (await DatabaseAsync(cancellationToken).ConfigureAwait(false) is { } database)
        {
            findings.Add(database);
        }

        using (GatewayClient? client = CommonOptions.Connect(terminal, url))
        {
            if (client is null)
            {
                return ExitCode.Unusable;
            }

            await AskAsync(terminal, client, findings, cancellationToken).ConfigureAwait(false);
        }

        return Show(terminal, findings, isJson);
    }

    private static int Verify(Terminal terminal, DirectoryInfo data, bool isJson, CancellationToken cancellationToken)
    {
        if (RollupOptions.Find(terminal, null, data) is not { Deployment: { } deployment })
        {
            return ExitCode.Unusable;
        }

        try
        {
            deployment.CheckGenesis(data.FullName);
            new FolderMigration(data.FullName, terminal.Errors.WriteLine).Run();
            IReadOnlyList<FolderCheck> checks = FolderCheck.Run(data.FullName, cancellationToken);
            return Show(terminal, [.. checks.Select(one => new Finding(one.Store, one.Found, one.Remedy))], isJson);
        }
        catch (StorageException exception)
        {
            terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
            return ExitCode.Unusable;
        }
    }

    private static int Show(Terminal terminal, List<Finding> findings, bool isJson)
    {
        if (isJson)
        {
            terminal.Json(new { isWell = findings.TrueForAll(finding => finding.Remedy is null), findings });
        }
        else
        {
            foreach (Finding finding in findings)
            {
                terminal.Console.MarkupLineInterpolated($"{(finding.Remedy is null ? "ok  " : "FIX ")} {finding.Name,-12} {finding.Said}");
                if (finding.Remedy is not null)
                {
                    terminal.Console.MarkupLineInterpolated($"                  {finding.Remedy}");
                }
            }
        }

        return findings.TrueForAll(finding => finding.Remedy is null) ? ExitCode.Right : ExitCode.Wrong;
    }

    private static Finding Library(string name, Action load)
    {
        try
        {
            load();
            return new Finding(name, "the native library works", null);
        }
        catch (Exception exception) when (exception is NativeLibraryMissingException or DllNotFoundException)
        {
            return new Finding(name, exception.Message, Launcher.NativeRemedy);
        }
    }

    private static Finding Disk(DirectoryInfo folder)
    {
        DirectoryInfo existing = folder;
        while (!existing.Exists && existing.Parent is { } parent)
        {
            existing = parent;
        }

        long free = new DriveInfo(existing.FullName).AvailableFreeSpace;
        string said = string.Create(CultureInfo.InvariantCulture, $"{free / (double)(1L << 30):F1} GiB free below {existing.FullName}");
        return new Finding("disk", said, free < LeastFree ? $"free at least {LeastFree >> 30} GiB: a full disk stops the node" : null);
    }

    /// <summary>Asks the database of the silos' variables itself: a node that refuses it does not run.</summary>
    private static async Task<Finding?> DatabaseAsync(CancellationToken cancellationToken)
    {
        const string Name = "durability";
        try
        {
            SiloOptions options =
                HostConfiguration.ReadSilo(new ConfigurationBuilder().AddEnvironmentVariables().Build());
            if (options is not { GrainStorage: GrainStorageKind.PostgreSql, StorageConnection.Length: > 0 })
            {
                return null;
            }

            return await ClusterStore.FindRiskAsync(options, cancellationToken).ConfigureAwait(false) switch
            {
                null => new Finding(Name, "the database keeps the writes that it acknowledges", null),
                var risk when options.AcceptsLostWrites =>
                    new Finding(Name, $"{risk}. Silo:AcceptsLostWrites accepts that.", null),
                var risk => new Finding(Name, risk, ClusterStore.DurabilityRemedy),
            };
        }
        catch (RollupStartException wrong)
        {
            return new Finding(Name, wrong.What, wrong.Remedy);
        }
        catch (Exception exception) when (exception is DbException or ArgumentException or TimeoutException)
        {
            return new Finding(Name, $"the database does not answer: {exception.Message}", ClusterStore.Remedy);
        }
    }

    private static async Task AskAsync(Terminal terminal, GatewayClient client, List<Finding> findings, CancellationToken cancellationToken)
    {
        DateTimeOffset before = terminal.Time.GetUtcNow();
        (JsonElement? document, string? refusal) = await client.GetAsync("overview", cancellationToken).ConfigureAwait(false);
        DateTimeOffset after = terminal.Time.GetUtcNow();
        if (document is not { } overview)
        {
            // A silo has no status API, and in a cluster most alarms are the silos'.
            bool isOther = client.LastStatus == HttpStatusCode.NotFound;
            IEnumerable<Finding>? found = !isOther ? null
                : await client.GetHealthReasonsAsync(cancellationToken).ConfigureAwait(false) is { } reasons
                    ? [new Finding("silo", "answers", null), .. reasons.EnumerateArray().Select(FindingOf)]
                : await AskHostAsync(client, cancellationToken).ConfigureAwait(false);
            findings.AddRange(found ?? [new Finding("gateway", refusal!, GatewayClient.UnreachableRemedy)]);
            return;
        }

        findings.Add(new Finding("gateway", $"answers, version {overview.GetProperty("network").GetProperty("version").GetString()}", null));
        DateTimeOffset theirs = overview.GetProperty("now").GetDateTimeOffset();
        double skew = theirs < before ? (before - theirs).TotalSeconds : theirs > after ? (theirs - after).TotalSeconds : 0;
        findings.Add(new Finding(
            "clock",
            string.Create(CultureInfo.InvariantCulture, $"the gateway's clock differs from this machine's by {skew:F1} s"),
            skew > MaxSkewSeconds ? "synchronise both with NTP; a chain with a local L1 has its own clock, which pauses while the node is stopped" : null));
        foreach (JsonElement check in overview.GetProperty("health").GetProperty("checks").EnumerateArray())
        {
            if (check.TryGetProperty("remedy", out JsonElement remedy))
            {
                string name = check.GetProperty("name").GetString()!;
                findings.Add(new Finding(name, check.GetProperty("reason").GetString()!, remedy.GetString()));
                continue;
            }

            bool isOk = check.GetProperty("status").GetString() == "ok";
            string said = check.TryGetProperty("note", out JsonElement note) ? note.GetString()!
                : isOk ? "is well"
                : check.GetProperty("status").GetString()!;
            findings.Add(new Finding(
                check.GetProperty("name").GetString()!, said, isOk ? null : check.GetProperty("reason").GetString()));
        }

        // The overview has the checks of its last poll, which may be old. Readiness runs them now.
        if (await client.GetHealthReasonsAsync(cancellationToken).ConfigureAwait(false) is { } present)
        {
            Finding[] news = [.. present.EnumerateArray().Select(FindingOf)
                .Where(one => !findings.Exists(known => known.Name == one.Name && known.Remedy is not null))];
            findings.RemoveAll(known => Array.Exists(news, one => one.Name == known.Name));
            findings.AddRange(news);
        }

        foreach (JsonElement publisher in overview.GetProperty("publishers").EnumerateArray())
        {
            string address = publisher.GetProperty("address").GetString()!;
            JsonElement runway = publisher.GetProperty("runwayCheckpoints");
            bool isLow = runway.ValueKind == JsonValueKind.Number && runway.GetDouble() < 100;
            findings.Add(new Finding("balance", $"publisher {address} has {publisher.GetProperty("balance").GetString()} wei", isLow ? $"send ETH to {address}: it lasts for {runway} checkpoints" : null));
        }
    }

    /// <summary>A line for each rollup of a process that hosts several; null if it is none.</summary>
    private static async Task<IEnumerable<Finding>?> AskHostAsync(GatewayClient client, CancellationToken token)
    {
        (byte[]? list, string? refusal) =
            await client.OperateAsync(HttpMethod.Get, "rollups", null, token).ConfigureAwait(false);
        if (list is null)
        {
            return client.LastStatus == HttpStatusCode.Unauthorized
                ? [new Finding(
                    "host",
                    refusal!,
                    $"set {CommonOptions.UrlVariable} and {CommonOptions.KeyVariable}, or end --url with /NAME/")]
                : null;
        }

        return JsonElement.Parse(list).EnumerateArray()
            .Select(static rollup => new Finding(
                rollup.Text("name")!,
                rollup.Text("state")!,
                rollup.Text("state") is "running" or "stopped" ? null
                    : rollup.Text("reason") ?? rollup.Field("progress").Text("text") ?? "wait until it runs"))
            .Prepend(new Finding("host", "answers", null));
    }

    private static Finding FindingOf(JsonElement reason) => new(
        reason.GetProperty("check").GetString()!,
        reason.GetProperty("reason").GetString()!,
        reason.TryGetProperty("remedy", out JsonElement remedy) ? remedy.GetString() : "see the node's log");

    private sealed record Finding(string Name, string Said, string? Remedy);
}
