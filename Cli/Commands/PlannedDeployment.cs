using Cloud.Cli.Services;
using Cloud.Cli.Sites;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Gateway.Status;
using Cloud.L1.Contracts;
using Cloud.Silo.Rollups;
using static System.FormattableString;

namespace Cloud.Cli.Commands;

/// <summary>What <c>cloud deploy --config</c> does before and after the deployment itself.</summary>
internal static class PlannedDeployment
{
    /// <summary>Reads a plan; null after a fault was reported.</summary>
    /// <param name="terminal">Where faults go.</param>
    /// <param name="file">The plan.</param>
    /// <param name="typed">The options. The services follow the file, so none may contradict it.</param>
    public static Site? Read(Terminal terminal, FileInfo file, RollupDescription typed)
    {
        if (typed.Fields.FirstOrDefault(static field => field.Name != "dryRun") is { } other)
        {
            terminal.Fail($"{other.Option} and --config exclude each other", $"write {other.Name} into {file.Name}");
            return null;
        }

        if (Site.Read(terminal, file) is not { } site)
        {
            return null;
        }

        // A name that is none fails here, before anything is paid.
        _ = site.Name;
        foreach (RollupField unused in site.Description.Fields.Where(static field => field.Use == FieldUse.Create))
        {
            terminal.Warn($"{unused.Name} is for a host, and has no effect on this deployment");
        }

        return site;
    }

    /// <summary>Prints what is about to be fixed on L1.</summary>
    public static void Show(Terminal terminal, Site site, RollupPlan plan, ulong l1ChainId, Address? payer)
    {
        RollupSafeguards guards = plan.Safeguards;
        RollupParameters terms = plan.ParametersFrom(DateTimeOffset.UnixEpoch.AddDays(365), default);
        string provers = $"{guards.ProversWith(default)}"
            .Replace($"{default(Address)}", "the node's own key", StringComparison.Ordinal);
        (string Name, string? Value)[] lines =
        [
            ("owner", guards.IsRenounced ? "nobody" : plan.Owner?.ToString() ?? "the payer"),
            ("payer", payer?.ToString()),
            ("guardian", guards.Guardian?.ToString()),
            ("council", guards.Council?.ToString()),
            ("provers", provers),
            ("standby", guards.StandbyProvers.IsEmpty ? "none" : $"{guards.Standby}"),
            ("committee", Invariant($"{plan.CommitteeSize} validators")),
            ("blocks", $"one each {Time(plan.Chunk.TotalSeconds)}, with a target of "
                + Invariant($"{plan.Capacity.MegagasPerSecond} Mgas/s")),
            ("proofs", $"one each {Time(plan.Slot.TotalSeconds * plan.EpochSlots)}"),
            ("withdrawals", $"paid {Time(terms.WithdrawalDelay)} after their proof if all provers sign, up to a "
                + $"tenth of all ETH in a day; otherwise after {Time(terms.ChallengePeriod)}"),
        ];
        terminal.Say(Invariant($"{site.Name}, with the chain id {plan.ChainId}, on L1 chain {l1ChainId}"));
        foreach ((string name, string? value) in lines.Where(static line => line.Value is not null))
        {
            terminal.Say($"  {name,-12} {value}");
        }
    }

    /// <summary>Writes the backup and completes the parties' folders. It can be repeated.</summary>
    /// <exception cref="Storage.StorageException">A file cannot be written.</exception>
    public static void Complete(Terminal terminal, Site site, RollupDeployment deployment, string? password)
    {
        RollupBackup.Write(site.Backup, IncidentBackup.Read(site.Data, terminal.Warn), password);
        PartyFolders.Assign(site, deployment).ForEach(ShellScript.WriteFor);
    }

    public static void SayNext(Terminal terminal, Site site)
    {
        string password = site.PasswordFile is null ? "the password" : Site.Shown(site.Password);
        string payer = File.Exists(site.PayerKey) ? $"{Site.Shown(site.PayerKey)}, " : "";
        terminal.Say($"copy {Site.Shown(site.Backup)}, {Site.Shown(site.PlanFile)}, {payer}and {password} off this "
            + "machine now, to two places: a restore needs them, and nothing else has these keys");
        terminal.Say($"give each folder of {Site.Shown(site.Parties)}/ to its party, and keep the standby's offline");
        terminal.Say("next: cloud services systemd, or compose, or shell");
    }

    private static string Time(double seconds) => seconds switch
    {
        >= 2 * TimeSpan.SecondsPerDay => Invariant($"{seconds / TimeSpan.SecondsPerDay:0.#} days"),
        >= 2 * TimeSpan.SecondsPerMinute => Invariant($"{seconds / TimeSpan.SecondsPerMinute:0.#} min"),
        _ => Invariant($"{seconds:0.###} s"),
    };
}
