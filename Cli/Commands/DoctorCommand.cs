using System.CommandLine;
using System.Data.Common;
using System.Globalization;
using System.Net;
using System.Text.Json;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Diagnosis;
using Cloud.Cli.Funds;
using Cloud.Cli.Sites;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Migrations;
using Cloud.Replica.Recovery;
using Cloud.Silo;
using Cloud.Silo.Clustering;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Microsoft.Extensions.Configuration;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud doctor</c>: looks at this machine and at a gateway, and says what to fix.</summary>
internal static class DoctorCommand
{
    private const long LeastFree = 5L << 30;
    private const double MaxSkewSeconds = 0.5;

    private static readonly TimeSpan LongestStart = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(2);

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
        Option<FileInfo?> config = new("--config")
        {
            Description = $"The plan, for its gateway and folders (default: {Site.DefaultPlan}, if it is beside a data folder)",
        };
        Option<bool> rehearse = new("--rehearse")
        {
            Description = $"Wait until all is well. Then deposit {Rehearsal.Deposited} ETH of the plan's payer, "
                + $"withdraw {Rehearsal.Withdrawn} ETH through a proof, and rebuild the chain from the backup and the "
                + "archive while the node runs. With the default periods that takes about three hours",
        };
        Command command = new(
            "doctor",
            "Checks native libraries, disk, clock, gateway, L1, publisher, provers and archive, and says what to fix. "
            + "Exit code 0: no problem found; 1: something needs fixing.")
        {
            url, data, config, verify, rehearse, json,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            bool isJson = arguments.GetValue(json);
            if (arguments.GetValue(verify))
            {
                return arguments.GetValue(rehearse)
                    ? throw new SettingException("--verify and --rehearse exclude each other", "give one of them")
                    : Verify(terminal, arguments.GetRequiredValue(data), isJson, cancellationToken);
            }

            FileInfo plan = arguments.GetValue(config) ?? new(Site.DefaultPlan);

            // Other programs have files of that name too.
            bool hasPlan = (plan.Exists && File.Exists(Path.Combine("data", RollupKeys.FileName)))
                || arguments.GetValue(config) is not null || arguments.GetValue(rehearse);
            Site? site = hasPlan ? Site.Read(terminal, plan) : null;
            bool isNamed = arguments.GetResult(url) is { Implicit: false }
                || Environment.GetEnvironmentVariable(CommonOptions.UrlVariable) is not null;
            string gateway = site is null || isNamed ? arguments.GetRequiredValue(url) : site.LocalUrl;
            if (hasPlan && site is null)
            {
                return ExitCode.Unusable;
            }

            using GatewayClient client = CommonOptions.Connect(gateway);
            DirectoryInfo folder = site is null || arguments.GetResult(data) is { Implicit: false }
                ? arguments.GetRequiredValue(data)
                : new(site.Data);
            Task<List<Finding>> ExamineAsync() => FindAsync(terminal, client, folder, site, cancellationToken);
            Terminal progress = isJson ? terminal.WithoutOutput() : terminal;
            List<Finding> findings = await (arguments.GetValue(rehearse)
                ? RehearseAsync(progress, new(progress, site!, gateway), ExamineAsync, cancellationToken)
                : ExamineAsync());
            return Show(terminal, findings, isJson);
        });
        return command;
    }

    /// <summary>Pays nothing before all is well, and gives services that have just started some time for that.</summary>
    private static async Task<List<Finding>> RehearseAsync(
        Terminal terminal, Rehearsal rehearsal, Func<Task<List<Finding>>> examine, CancellationToken token)
    {
        rehearsal.Prepare();
        HashSet<string> awaited = [];
        long begin = terminal.Time.GetTimestamp();
        List<Finding> findings;
        while ((findings = await examine()).Find(static one => one.Remedy is not null) is { } open)
        {
            if (terminal.Time.GetElapsedTime(begin) > LongestStart)
            {
                return findings;
            }

            if (awaited.Add(open.Name))
            {
                terminal.Say(
                    $"waiting up to {LongestStart.TotalMinutes} minutes for {open.Name}: {open.Said}; {open.Remedy}");
            }

            await Task.Delay(Poll, terminal.Time, token);
        }

        List<Finding> steps = [];
        await rehearsal.RunAsync(steps, token);
        return [.. await examine(), .. steps];
    }

    private static async Task<List<Finding>> FindAsync(
        Terminal terminal, GatewayClient client, DirectoryInfo data, Site? site, CancellationToken cancellationToken)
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

        if (site is not null && RollupDeployment.Load(site.Data) is { L1ChainId: var l1ChainId }
            && PartyFolders.FindRisk(site, l1ChainId) is { } risk)
        {
            findings.Add(PartyFolders.IsRehearsal(l1ChainId)
                ? new("keys", $"{risk}; that is accepted only on a test network", null) { IsWarning = true }
                : new("keys", risk, PartyFolders.RiskRemedy));
        }

        string unreachable = site is null
            ? GatewayClient.UnreachableRemedy
            : "start the services that cloud services writes, and read the node's log";
        await AskAsync(terminal, client, findings, unreachable, cancellationToken).ConfigureAwait(false);
        return findings;
    }

    private static int Verify(Terminal terminal, DirectoryInfo data, bool isJson, CancellationToken cancellationToken)
    {
        RollupDeployment deployment = RollupOptions.Load(data);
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
                string verdict = finding switch
                {
                    { Remedy: not null } => "FIX",
                    { IsWarning: true } => "WARN",
                    _ => "ok",
                };
                terminal.Say($"{verdict,-4} {finding.Name,-14} {finding.Said}");
                if (finding.Remedy is not null)
                {
                    terminal.Say($"{"",-19} {finding.Remedy}");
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

    private static async Task AskAsync(Terminal terminal, GatewayClient client, List<Finding> findings, string unreachable, CancellationToken cancellationToken)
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
            findings.AddRange(found ?? [new Finding("gateway", refusal!, unreachable)]);
            return;
        }

        findings.Add(new Finding("gateway", $"answers, version {overview.GetProperty("network").GetProperty("version").GetString()}", null));
        DateTimeOffset theirs = overview.GetProperty("now").GetDateTimeOffset();
        double skew = theirs < before ? (before - theirs).TotalSeconds : theirs > after ? (theirs - after).TotalSeconds : 0;
        JsonElement network = overview.GetProperty("network");
        string differs = FormattableString.Invariant($"the gateway's clock differs from this machine's by {skew:F1} s");

        // The node of a development chain keeps that chain's time, which stands still while the node is stopped.
        findings.Add(RollupPlan.IsDevelopmentChain(network.GetProperty("l1ChainId").GetUInt64())
            ? new Finding("clock", $"{differs}; a development chain has its own time", null)
            : new Finding("clock", differs, skew > MaxSkewSeconds ? "synchronise both with NTP" : null));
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
                : isOk ? "no fault"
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

        // Older contracts have no roster, and a new process has not read it yet.
        (JsonElement? proving, string? unread) = await client.GetAsync("proving", cancellationToken);
        if (proving?.Field("roster") is { ValueKind: JsonValueKind.Array } roster && roster.GetArrayLength() > 0)
        {
            TimeSpan slot = TimeSpan.FromMilliseconds(network.GetProperty("timing").GetProperty("slotMs").GetInt64());
            findings.AddRange(ProverFindings.Of(proving.Value, theirs, slot));
        }
        else if (client.LastStatus != HttpStatusCode.NotFound)
        {
            findings.Add(new Finding("provers", unread ?? "they are not read from L1 yet", "ask again in a minute"));
        }

        foreach (JsonElement publisher in overview.GetProperty("publishers").EnumerateArray())
        {
            string address = publisher.GetProperty("address").GetString()!;
            JsonElement runway = publisher.GetProperty("runwayCheckpoints");
            bool isLow = runway.ValueKind == JsonValueKind.Number && runway.GetDouble() < 100;
            string balance = publisher.Text("balance") is { } wei ? EtherAmount.Text(UInt256.Parse(wei)) : "an unknown balance";
            findings.Add(new Finding("balance", $"publisher {address} has {balance}", isLow ? $"send ETH to {address}: it lasts for {runway} checkpoints" : null));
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
}
