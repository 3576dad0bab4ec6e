using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Sites;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud init</c>: writes a plan that passes the gate, and the keys that it names.</summary>
internal static class InitCommand
{
    private const string SchemaName = "plan.schema.json";

    /// <summary>A plan belongs in a repository, and nothing else of its folder does.</summary>
    private const string Secrets = "/password\n/payer/\n/parties/\n/data/\n/services/\n/settings.json\n/*.tar.gz\n";

    private static readonly (string Field, string Text, bool IsNeeded)[] Questions =
    [
        ("name", "Name of the rollup, in lowercase letters", true),
        ("network", "L1: mainnet, sepolia or hoodi; nothing for another one", false),
        ("owner", "Address of the owner, who can change every rule, such as a Safe", true),
        ("blobs", "Archive: s3://BUCKET/PREFIX, an Azure container's URL, or a folder on another disk", true),
        ("domain", "Public host name of the gateway, for TLS; nothing for none", false),
    ];

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Command command = new(
            "init",
            $"Writes {Site.DefaultPlan}, a safe plan for a new rollup, into the working folder. It makes the keys of "
            + "the payer, of two provers for each implementation and of a standby, each in its own folder, unless "
            + "options name such provers. In a terminal it asks for name, network, owner, archive and domain, unless "
            + "--owner is given. It pays nothing, and replaces no file. Exit code 2: nothing was written.");
        DescriptionOptions options = new(command, FieldUse.Init);
        command.SetAction((arguments, _) => Task.FromResult(
            options.Read(terminal, arguments, RollupDescription.Empty) is { } typed
                ? Run(terminal, new Site(Path.GetFullPath(Site.DefaultPlan), typed))
                : ExitCode.Unusable));
        return command;
    }

    /// <summary>Completes a description, and writes it with its keys.</summary>
    internal static int Run(Terminal terminal, Site site)
    {
        string[] made = [site.PlanFile, site.In(SchemaName), site.PayerKey, site.Parties, site.Data];
        if (Array.Find(made, Path.Exists) is { } earlier)
        {
            throw new SettingException(
                $"{earlier} exists, so this folder has a rollup or a part of one; nothing was changed",
                $"edit {Site.DefaultPlan} to change that plan, or run cloud init in an empty folder");
        }

        Dictionary<string, byte[]> keys = [];
        site = site with { Description = Complete(Ask(terminal, site.Description), site, keys) };
        Address? payer = string.IsNullOrEmpty(Environment.GetEnvironmentVariable(L1Options.PayerVariable))
            ? NewKey(keys, site.PayerKey)
            : null;
        if (ReadPassword(terminal, site) is not { } password || Check(terminal, site, password) is not { } plan)
        {
            return ExitCode.Unusable;
        }

        Write(site, keys, password);
        UInt256 value = DeploymentStep.Of(plan).Aggregate(UInt256.Zero, static (sum, step) => sum + step.Value);
        terminal.Say($"wrote {Site.DefaultPlan} for {site.Name}, with the chain id {plan.ChainId}");
        foreach ((string file, byte[] key) in keys)
        {
            terminal.Say($"  {AddressOf(key)}  {Site.Shown(file)}");
        }

        terminal.Say($"the file {Site.PasswordName} opens the node's and the payer's keys; each party has its own");
        terminal.Say(
            $"the payer {payer?.ToString() ?? $"in {L1Options.PayerVariable}"} needs {EtherAmount.Text(value)} on L1 "
            + "for stakes and keys, and about 1 ETH more for gas");
        if (payer is null && KeyOptions.ReadPayer(terminal, null, null, L1Options.PayerVariable) is { } given
            && RehearsalLeftovers.KnownAccounts.Contains(given.Address))
        {
            terminal.Warn($"everybody knows the key in {L1Options.PayerVariable}, so send it no real ETH");
        }

        if (site.Description["network"] is not (L1Network.Sepolia or L1Network.Hoodi)
            && PartyFolders.FindRisk(site, (ulong)L1Network.Mainnet) is not null)
        {
            terminal.Say($"unless L1 is a test network, {PartyFolders.RiskRemedy}");
        }

        terminal.Say($"next: cloud deploy --config {Site.DefaultPlan}");
        return ExitCode.Right;
    }

    /// <summary>Whoever gives the owner as an option wants no questions.</summary>
    private static RollupDescription Ask(Terminal terminal, RollupDescription description)
    {
        if (terminal.Input is null || description["owner"] is not null)
        {
            return description;
        }

        foreach ((string field, string text, bool isNeeded) in Questions)
        {
            while (description[field] is null && (field != "blobs" || ArchiveOption.Inherited is null))
            {
                string answer = terminal.Ask($"{text}:")
                    ?? throw new SettingException("the input has ended, and nothing was written", "see --help");
                if (answer.Length == 0 && !isNeeded)
                {
                    break;
                }

                if (FindFault(field, answer) is { } fault)
                {
                    terminal.Warn(fault);
                    continue;
                }

                description = description.With(field, answer);
            }
        }

        return description;
    }

    private static string? FindFault(string field, string answer) => field switch
    {
        _ when answer.Length == 0 => "this one is needed",
        "name" when !RollupFields.IsName(answer) => RollupFields.NameRule,
        "blobs" when SecretUrls.Find(["--blobs", answer]) is not null =>
            $"a plan holds no secret; end this command, and set {SecretUrls.ArchiveVariable} to that URL",
        _ => RollupFields.Named(field).Form.FindBrokenRule(answer) is { } rule ? $"{field} is {rule}" : null,
    };

    /// <summary>Adds the safe defaults, and keeps the keys that it makes by their files.</summary>
    private static RollupDescription Complete(RollupDescription plan, Site site, Dictionary<string, byte[]> keys)
    {
        foreach (ProverRole role in ProverRole.All)
        {
            IEnumerable<string> addresses = Enumerable.Range(1, role.DefaultCount).Select(number =>
                $"{NewKey(keys, Path.Combine(PartyFolders.FolderOf(site, role, number), Site.KeyName))}");
            plan = plan[role.Field] is null ? plan.With(role.Field, [.. addresses]) : plan;

            // More than half of a pair would be both, and leave no spare.
            plan = plan.Accounts(role.Field).Length is 1 or 2 ? plan.WithDefault(role.Threshold, "1") : plan;
        }

        // The ETH of a test network is hard to come by.
        bool isRehearsal = plan["network"] is L1Network network && PartyFolders.IsRehearsal((ulong)network);
        string folder = Path.GetFileName(site.Folder);
        return plan
            .WithDefault("name", RollupFields.IsName(folder) ? folder : site.Name)
            .WithDefault("chainId", Invariant($"{PublicGate.DrawChainId()}"))
            .WithDefault("committee", Invariant($"{new RollupPlan().CommitteeSize}"))
            .WithDefault("keyFunds", isRehearsal ? "1" : "10")
            .WithDefault("proverFunds", "0.5");
    }

    /// <summary>Applies the gate as far as it needs no L1; null after its points were reported.</summary>
    private static RollupPlan? Check(Terminal terminal, Site site, string password)
    {
        ulong l1ChainId = (ulong)((L1Network?)site.Description["network"] ?? L1Network.Mainnet);
        RollupPlan plan = site.Description.ToPlan().For(l1ChainId);
        if (!PlanChecks.Fits(terminal, site.Description, plan) || !PlanChecks.IsSound(terminal, plan))
        {
            return null;
        }

        // A name that is none fails here, before anything is written.
        _ = site.Name;
        Deployer deployer = new(l1ChainId, PasswordSeal.IsLong(password), site.Archive, OwnKeys.None, false);
        List<OpenPoint> open = [.. PublicGate.Check(plan, deployer)];
        open.ForEach(point => terminal.Fail(point.What, point.Remedy));
        return open.Count == 0 ? plan : null;
    }

    private static string? ReadPassword(Terminal terminal, Site site) =>
        site.PasswordFile is null && Environment.GetEnvironmentVariable(KeyOptions.PasswordVariable) is null or ""
            ? Site.NewSecret()
            : KeyOptions.ReadPassword(terminal, site.PasswordFile, isNew: true);

    private static void Write(Site site, Dictionary<string, byte[]> keys, string password)
    {
        if (password.AsSpan().ContainsAny('\r', '\n'))
        {
            throw new SettingException(
                "the password has a line break, which its file would lose; nothing was changed",
                "remove it, as from a variable that was read from a file of Windows");
        }

        try
        {
            // Of two commands at once, only one creates this file.
            using StreamWriter schema = new(new FileStream(site.In(SchemaName), FileMode.CreateNew));
            schema.Write(RollupDescription.Schema);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(site.In(SchemaName), exception);
        }

        string ignored = site.In(".gitignore");
        Site.Write(ignored, File.Exists(ignored) ? $"{DurableFile.Read(ignored).TrimEnd()}\n{Secrets}" : Secrets);
        WriteIfAbsent(site.Password, $"{password}\n");
        foreach ((string file, byte[] key) in keys)
        {
            string own = file == site.PayerKey ? password : Site.NewSecret();
            if (file != site.PayerKey)
            {
                Site.Write(Path.Combine(Path.GetDirectoryName(file)!, Site.PasswordName), $"{own}\n");
            }

            Site.Write(file, KeystoreFile.Encrypt(key, own));
        }

        // It comes last, so that no plan names a key that was not stored.
        Site.Write(site.PlanFile, site.Description.ToFile($"./{SchemaName}"));
    }

    private static void WriteIfAbsent(string file, string text)
    {
        if (!File.Exists(file))
        {
            Site.Write(file, text);
        }
    }

    private static Address NewKey(Dictionary<string, byte[]> keys, string file) =>
        AddressOf(keys[file] = RollupKeys.CreateKey());

    private static Address AddressOf(byte[] key) => Secp256k1.TryGetAddress(key, out Address address)
        ? address
        : throw new InvalidOperationException("A new key has no address.");
}
