using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Services;
using Cloud.Cli.Sites;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Inputs;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud services</c>: what a supervisor needs to run a rollup, or one party's prover.</summary>
internal static class ServicesCommand
{
    private enum Kind
    {
        Systemd,
        Compose,
        Shell,
    }

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Argument<Kind?> kind = new("supervisor")
        {
            Description = "systemd, compose (Docker), or shell, which restarts nothing and is for a rehearsal",
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = result => OptionValues.Choice<Kind>(result, "systemd, compose or shell"),
        };
        Option<FileInfo?> config = new("--config") { Description = $"The plan (default: {Site.DefaultPlan})" };
        Command command = new(
            "services",
            "Writes the folder services, whose start.sh starts the node and each prover whose key is in parties/. "
            + $"With a domain in the plan it adds a proxy for TLS, and with {ServiceSet.AlertsVariable}, the URL of a "
            + $"webhook, the alerts. The services keep {L1Options.L1Variable}, {SecretUrls.BeaconVariable} and the "
            + "archive's variables as they are now. In a party's folder it writes the service of that prover. "
            + "Exit code 2: no service was written.")
        {
            kind, config,
        };
        command.SetAction((arguments, _) =>
        {
            FileInfo? plan = arguments.GetValue(config);
            ServiceSet? set = plan is null && Party.Load(Environment.CurrentDirectory) is { } party
                ? OfParty(party)
                : OfOperator(terminal, plan ?? new(Site.DefaultPlan));
            if (set is null)
            {
                return Task.FromResult(ExitCode.Unusable);
            }

            Supervisor supervisor = arguments.GetValue(kind) switch
            {
                Kind.Systemd => new SystemdUnits(),
                Kind.Compose => new ComposeFile(),
                _ => new ShellScript(),
            };
            supervisor.Write(set);
            Report(terminal, set);
            return Task.FromResult(ExitCode.Right);
        });
        return command;
    }

    private static ServiceSet OfParty(Party party) => party.HasKey
        ? ServiceSet.Of(party, ReadL1())
        : throw new SettingException(
            $"this folder has no {Site.KeyName}",
            $"put the keystore of {party.Address} there, and its password into the file {Site.PasswordName}");

    private static ServiceSet? OfOperator(Terminal terminal, FileInfo plan)
    {
        if (Site.Read(terminal, plan) is not { } site)
        {
            return null;
        }

        RollupDeployment deployment = site.LoadDeployment();
        (Dictionary<string, string> l1, Uri? alerts) = (ReadL1(), ReadAlerts());
        if (site.PasswordFile is null)
        {
            throw new SettingException($"there is no file {site.Password}", "write the password of the keys into it");
        }

        List<Party> parties = PartyFolders.Assign(site, deployment);
        parties.ForEach(ShellScript.WriteFor);
        if (PartyFolders.FindRisk(site, deployment.L1ChainId) is { } risk)
        {
            terminal.Warn(PartyFolders.IsRehearsal(deployment.L1ChainId)
                ? $"{risk}; that is accepted only on a test network"
                : throw new SettingException(risk, PartyFolders.RiskRemedy));
        }

        if (alerts is null)
        {
            // A standby that is offline starts only when somebody hears of a veto.
            (string cause, string remedy) =
                ("no alert reaches anybody", $"set {ServiceSet.AlertsVariable} to the URL of a webhook");
            terminal.Warn(PartyFolders.IsRehearsal(deployment.L1ChainId)
                ? $"{cause}; {remedy}"
                : throw new SettingException(cause, remedy));
        }

        return ServiceSet.Of(site, parties, l1, alerts);
    }

    private static Dictionary<string, string> ReadL1() =>
        ((string[])[L1Options.L1Variable, SecretUrls.BeaconVariable]).ToDictionary(
            static name => name,
            static name => Environment.GetEnvironmentVariable(name) is var urls
                && OptionValues.TryReadServers(urls) is not null
                    ? urls!
                    : throw new SettingException(
                        $"{name} is not set to a URL", "set it; the services keep the value that it has now"));

    private static Uri? ReadAlerts() => Environment.GetEnvironmentVariable(ServiceSet.AlertsVariable) switch
    {
        null or "" => null,
        var url => TypedUrl.Http(url) ?? throw new SettingException(
            $"{ServiceSet.AlertsVariable} is no http or https URL", "set it to the webhook that gets the alerts"),
    };

    private static void Report(Terminal terminal, ServiceSet set)
    {
        ILookup<bool, string> names = set.Services.ToLookup(static one => one.IsHeldBack, static one => one.Name);
        terminal.Say($"wrote the services {string.Join(", ", names[false])}");
        if (names[true].Any())
        {
            terminal.Say($"not started until they are needed: {string.Join(", ", names[true])}");
        }

        string start = Site.Shown(Path.Combine(set.Folder, Supervisor.StartScript));
        terminal.Say($"start them with: {Supervisor.Word(start)}");
    }
}
