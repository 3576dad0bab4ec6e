using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Sites;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Archiving;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud deploy</c>: puts a new rollup on an L1 and makes the data folder of the process that will run it.</summary>
internal static class DeployCommand
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    private static bool HasPayerVariable =>
        !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(L1Options.PayerVariable));

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<FileInfo?> config = new("--config")
        {
            Description = "The plan of cloud init, in place of the options that describe the rollup. The payer's key, "
                + "the password, the data folder and the backup are beside it",
        };
        Option<bool> yes = new("--yes") { Description = "With --config: deploy without asking" };
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Option<DirectoryInfo> data = new("--data") { Description = "The new data folder: keys, genesis and deployment", DefaultValueFactory = _ => new DirectoryInfo("data") };
        Option<FileInfo?> keystore = KeyOptions.Keystore();
        Option<FileInfo?> password = KeyOptions.PasswordFile();
        Option<bool> json = CommonOptions.Json();
        Command command = new(
            "deploy",
            "Deploys a rollup's contracts on an L1, registers its validators, and writes the node's data folder. With "
            + "--config it first shows the plan and its cost and asks, and writes a backup at the end. The paying key "
            + $"comes from --keystore, {L1Options.PayerVariable} or the plan's folder. On a development chain (id "
            + "31337 or 1337) most periods are just seconds. On any other L1 it rejects a plan that is not safe, and "
            + "lists what is missing. Exit code 2: the rollup is not deployed. The same command resumes an interrupted "
            + "deployment.")
        {
            config, yes, l1, data, keystore, password, json,
        };
        DescriptionOptions options = new(command, FieldUse.Deploy);
        NamedValidatorOptions named = new();
        named.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(config) is not null && result.GetResult(data) is { Implicit: false })
            {
                result.AddError("--data and --config exclude each other: the data folder is beside the plan.");
            }
        });
        command.SetAction(async (arguments, cancellationToken) =>
        {
            if (options.Read(terminal, arguments, RollupDescription.Empty) is not { } typed)
            {
                return ExitCode.Unusable;
            }

            FileInfo? file = arguments.GetValue(config);
            Site? site = file is null ? null : PlannedDeployment.Read(terminal, file, typed);
            RollupDescription description = site?.Description ?? typed;
            RollupPlan plan = description.ToPlan();
            if ((file is not null && site is null) || !PlanChecks.Fits(terminal, description, plan))
            {
                return ExitCode.Unusable;
            }

            using FailoverJsonRpc rpc = L1Options.Connect(terminal, arguments.GetValue(l1));
            L1Client client = new(rpc);
            if (description["network"] is L1Network meant
                && await CheckNetworkAsync(terminal, client, meant, cancellationToken)
                    .ConfigureAwait(false) is { } refused)
            {
                return refused;
            }

            using HttpClient? http = named.Connect(terminal, arguments, arguments.GetValue(password));
            Address[] others = [.. description.Accounts("validators")];
            if (http is null
                || await named.ReadAsync(terminal, arguments, http, plan, others, cancellationToken)
                    is not { } validators)
            {
                return ExitCode.Unusable;
            }

            // A dry run needs no payer, but judges the one that the deployment would use.
            bool isDry = typed["dryRun"] is true || description["dryRun"] is true;
            (FileInfo? payerKey, FileInfo? payerPassword) = (arguments.GetValue(keystore), arguments.GetValue(password));
            if (payerKey is null && site is not null && UsesOwnPayer(site))
            {
                (payerKey, payerPassword) = (new(site.PayerKey), site.PasswordFile ?? payerPassword);
            }

            bool hasPayer = !isDry || payerKey is not null || HasPayerVariable;
            IL1Signer? payer =
                hasPayer ? KeyOptions.ReadPayer(terminal, payerKey, payerPassword, L1Options.PayerVariable) : null;
            if (hasPayer && payer is null)
            {
                return ExitCode.Unusable;
            }

            bool isJson = arguments.GetValue(json);
            DirectoryInfo folder = site is null ? arguments.GetRequiredValue(data) : new(site.Data);
            Request request = new(plan, (ulong?)(long?)description["chainId"], folder)
            {
                Site = site,
                Asks = site is not null && !arguments.GetValue(yes),
                PasswordFile = site?.PasswordFile ?? arguments.GetValue(password),
                Archive = site?.Archive ?? (typed.Text("blobs") is [_, ..] blobs ? blobs : ArchiveOption.Inherited),
                Payer = payer,
                Validators = validators,
                IsDry = isDry,
            };
            try
            {
                return await (isDry
                    ? DryRunAsync(terminal, request, client, isJson, cancellationToken)
                    : RunAsync(terminal, request, client, isJson, cancellationToken)).ConfigureAwait(false);
            }
            catch (IOException unanswered) when (unanswered is not StorageException)
            {
                return L1Options.Fail(terminal, new L1Failure.Unavailable(unanswered.Message));
            }
        });
        return command;
    }

    /// <summary>Whether the key beside a plan pays. The variable comes first, as for every other command.</summary>
    internal static bool UsesOwnPayer(Site site) => !HasPayerVariable && File.Exists(site.PayerKey);

    /// <summary>An exit code where L1 is not the named network.</summary>
    private static async Task<int?> CheckNetworkAsync(
        Terminal terminal, L1Client client, L1Network network, CancellationToken cancellationToken)
    {
        ulong chainId = await client.GetChainIdAsync(cancellationToken).ConfigureAwait(false);
        if (chainId == (ulong)network)
        {
            return null;
        }

        terminal.Fail(
            $"{network} is chain {(ulong)network}, but {client.Endpoint} is on chain {chainId}, so nothing was sent",
            $"name an endpoint of {network} with --l1, or change --network");
        return ExitCode.Unusable;
    }

    private static bool HoldsRollup(Terminal terminal, DirectoryInfo data)
    {
        if (RollupDeployment.Load(data.FullName) is not { } other)
        {
            return false;
        }

        terminal.Fail($"{data.FullName} holds the rollup {other.Genesis.Rollup}", "name another folder with --data for a new rollup");
        return true;
    }

    /// <summary>Fits the plan to L1 and to an interrupted deployment; null after its faults were reported.</summary>
    private static async Task<(RollupPlan Plan, ulong L1ChainId, string? Password)?> FitAsync(
        Terminal terminal, Request request, L1Client client, CancellationToken cancellationToken)
    {
        string folder = request.Data.FullName;
        bool isNew = !RollupKeys.IsSealed(Path.Combine(folder, RollupKeys.FileName));
        if (HoldsRollup(terminal, request.Data)
            || !KeyOptions.TryReadPassword(terminal, request.PasswordFile, isNew, out string? password))
        {
            return null;
        }

        ulong l1ChainId = await client.GetChainIdAsync(cancellationToken).ConfigureAwait(false);
        RollupKeys? keys = RollupKeys.Peek(Path.Combine(folder, RollupKeys.FileName), password);
        RollupPlan plan = request.Plan.For(l1ChainId).Resuming(folder) with
        {
            OwnProver = keys?.Prover.Address ?? default,
            ChainId = request.ChainId ?? (RollupPlan.IsDevelopmentChain(l1ChainId)
                ? request.Plan.ChainId
                : DeploymentRecord.Load(folder)?.ChainId ?? PublicGate.DrawChainId()),
        };
        IL1Signer?[] others =
            [request.Payer, keys?.Publisher, keys?.Keeper, .. keys?.Signers ?? [], .. request.Validators];
        Deployer deployer = new(
            l1ChainId,
            PasswordSeal.IsLong(password),
            request.Archive,
            new(plan.OwnProver, [.. others.OfType<IL1Signer>().Select(static key => key.Address)]),
            await GuardingParties.IsKeyAsync(client, l1ChainId, plan.Safeguards.Council, cancellationToken)
                .ConfigureAwait(false),
            await RehearsalLeftovers.IsRealAsync(client, cancellationToken).ConfigureAwait(false));
        OpenPoint? unfit = await (request.IsDry
            ? ArchiveCheck.FindFaultWithoutTraceAsync(request.Archive, folder, l1ChainId, cancellationToken)
            : ArchiveCheck.FindFaultAsync(request.Archive, folder, l1ChainId, cancellationToken));
        List<OpenPoint> open = [.. PublicGate.Check(plan, deployer).Append(unfit).OfType<OpenPoint>()];
        if (request.Site is { } site && !PartyFolders.IsRehearsal(l1ChainId)
            && PartyFolders.FindRisk(site, l1ChainId) is { } risk)
        {
            open.Add(new("keys", risk, PartyFolders.RiskRemedy));
        }

        if (request.Site is { PublicUrl: null } && !PartyFolders.IsRehearsal(l1ChainId))
        {
            open.Add(new(
                "domain",
                "The plan has no domain, so the other parties' provers could neither report nor get old blobs.",
                "Put the gateway's domain into the plan, also if you run a proxy of your own."));
        }

        open.ForEach(point => terminal.Fail(point.What, point.Remedy));
        if (!PlanChecks.IsSound(terminal, plan))
        {
            return null;
        }

        // A dry run prints the cost, so that the payer can be funded afterwards.
        bool isFunded = request.IsDry
            || await IsFundedAsync(terminal, client, plan, request, cancellationToken).ConfigureAwait(false);
        if (!isFunded || open.Count > 0)
        {
            return null;
        }

        plan.Risks().ToList().ForEach(terminal.Warn);
        return (plan, l1ChainId, password);
    }

    /// <summary>Whether the payer can pay all steps that are left.</summary>
    /// <exception cref="IOException">L1 does not answer.</exception>
    private static async Task<bool> IsFundedAsync(
        Terminal terminal, L1Client client, RollupPlan plan, Request request, CancellationToken token)
    {
        (Address payer, string folder) = (request.Payer!.Address, request.Data.FullName);

        // Of one block, so that a step is either missing from the balance or still owed.
        BlockTag block = BlockTag.Of((await client.GetHeadAsync(token).ConfigureAwait(false)).Number);
        ulong nonce = await client.GetNonceAsync(payer, block, token).ConfigureAwait(false);
        UInt256 balance = await client.GetBalanceAsync(payer, block, token).ConfigureAwait(false);
        DeploymentRecord? record = DeploymentRecord.Load(folder);
        if (record is not null && record.Payer != payer)
        {
            // The deployment refuses another payer, and that is the true cause.
            return true;
        }

        string journal = Path.Combine(folder, DeploymentRecord.JournalFileName);
        int paid = record is null ? 0 : SendJournal.CountBelow(journal, payer, nonce);
        DeploymentQuote rest =
            await DeploymentQuote.ReadAsync(client, plan, folder, paid, token).ConfigureAwait(false);

        // A transaction bids twice the base fee, and L1 takes it only if the sender could pay that.
        UInt256 needed = rest.Value + (rest.Fees * 2UL);
        if (balance < needed)
        {
            terminal.Fail(
                $"The payer {payer} has {EtherAmount.Text(balance)} on L1, and the deployment needs "
                + $"{EtherAmount.Text(needed)}.",
                "Send ETH to the payer; --dry-run lists the cost.");
        }

        return balance >= needed;
    }

    private static async Task<int> DryRunAsync(
        Terminal terminal, Request request, L1Client client, bool isJson, CancellationToken cancellationToken)
    {
        if (await FitAsync(terminal, request, client, cancellationToken).ConfigureAwait(false)
            is not var (plan, l1ChainId, _))
        {
            return ExitCode.Unusable;
        }

        if (request.Site is { } site && !isJson)
        {
            PlannedDeployment.Show(terminal, site, plan, l1ChainId, request.Payer?.Address);
        }

        int code = await DeployDryRun.RunAsync(terminal, client, plan, request.Data.FullName, isJson, cancellationToken)
            .ConfigureAwait(false);
        if (code == ExitCode.Right && !isJson)
        {
            terminal.Say("nothing was sent");
        }

        return code;
    }

    /// <summary>Shows a file's plan with its cost, and asks whether to pay it.</summary>
    private static async Task<bool> ConfirmAsync(
        Terminal terminal, Request request, L1Client client, RollupPlan plan, ulong l1ChainId, CancellationToken token)
    {
        PlannedDeployment.Show(terminal, request.Site!, plan, l1ChainId, request.Payer!.Address);
        if (await DeployDryRun.RunAsync(terminal, client, plan, request.Data.FullName, false, token) != ExitCode.Right)
        {
            return false;
        }

        if (request.Asks && terminal.Ask("Deploy and pay? [y/N]")?.ToUpperInvariant() is not ("Y" or "YES"))
        {
            terminal.Fail("the deployment is not confirmed, so nothing was sent", "answer yes, or give --yes");
            return false;
        }

        return true;
    }

    private static async Task<int> RunAsync(
        Terminal terminal, Request request, L1Client client, bool isJson, CancellationToken cancellationToken)
    {
        DirectoryInfo data = request.Data;
        using DirectoryLock folder = DirectoryLock.Take(data.FullName);

        // A command that was interrupted after the last transaction has not written the backup yet.
        if (request.Site is not null && RollupDeployment.Load(data.FullName) is { } earlier
            && earlier.Genesis.Chain.ChainId == (request.ChainId ?? earlier.Genesis.Chain.ChainId))
        {
            terminal.Warn("this folder's rollup is deployed already; only cloud govern can change it");
            return KeyOptions.TryReadPassword(terminal, request.PasswordFile, isNew: false, out string? known)
                ? await FinishAsync(terminal, request, earlier, null, known, isJson, cancellationToken)
                : ExitCode.Unusable;
        }

        if (request.Site is { Backup: var backup } && File.Exists(backup))
        {
            terminal.Fail(
                $"{backup} exists, so this plan was deployed before; nothing was sent",
                "bring that rollup back with cloud restore, or run cloud init in an empty folder for another one");
            return ExitCode.Unusable;
        }

        if (await FitAsync(terminal, request, client, cancellationToken).ConfigureAwait(false)
            is not var (plan, l1ChainId, password))
        {
            return ExitCode.Unusable;
        }

        Terminal forPeople = isJson ? terminal.WithoutOutput() : terminal;
        if (request.Site is not null
            && !await ConfirmAsync(forPeople, request, client, plan, l1ChainId, cancellationToken))
        {
            return ExitCode.Unusable;
        }

        // The plan has passed the gate. Nothing is paid or signed before this line.
        int own = plan.CommitteeSize - request.Validators.Length;
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(data.FullName, RollupKeys.FileName), own, password)
            .With(null, request.Validators);
        if (keys.Signers.Length != plan.CommitteeSize)
        {
            terminal.Fail($"{data.FullName} holds the keys of {keys.Validators.Length} validators", $"give --committee {keys.Signers.Length}, or name another folder with --data");
            return ExitCode.Unusable;
        }

        // Without --json the deployment's progress has it.
        if (isJson && plan.CheckPredeploys().Warning is { } lack)
        {
            terminal.Warn(lack);
        }

        RollupProvisioner provisioner = new(client, l1ChainId, request.Payer!, Poll, terminal.Time);
        IAnsiConsoleOutput console = terminal.Console.Profile.Out;
        ProgressWriter progress = new(console.Writer, console.IsTerminal ? ProgressWriter.TerminalColumns : null);
        ProvisioningOutcome outcome = await provisioner.DeployIntoAsync(
            data.FullName, plan, keys, isJson ? null : progress.Write, cancellationToken).ConfigureAwait(false);
        if (outcome is ProvisioningOutcome.Failed failed)
        {
            terminal.Fail(failed.What, failed.Remedy);
            return ExitCode.Unusable;
        }

        RollupDeployment deployment = ((ProvisioningOutcome.Deployed)outcome).Deployment;
        return await FinishAsync(terminal, request, deployment, keys, password, isJson, cancellationToken);
    }

    private static async Task<int> FinishAsync(
        Terminal terminal,
        Request request,
        RollupDeployment deployment,
        RollupKeys? keys,
        string? password,
        bool isJson,
        CancellationToken cancellationToken)
    {
        (DirectoryInfo data, ulong l1ChainId) = (request.Data, deployment.L1ChainId);
        ulong chainId = deployment.Genesis.Chain.ChainId;
        keys ??= RollupKeys.Peek(Path.Combine(data.FullName, RollupKeys.FileName), password)
            ?? throw new SettingException($"{data.FullName} has no keys", "restore its backup with cloud restore");
        ArchiveStore? archive = string.IsNullOrWhiteSpace(request.Archive) ? null : ArchiveStore.Open(request.Archive);
        if (archive is not null)
        {
            await ArchiveCheck.ClaimAsync(archive, deployment, data.FullName, cancellationToken).ConfigureAwait(false);
        }

        if (request.Site is not null)
        {
            PlannedDeployment.Complete(terminal, request.Site, deployment, password);
        }

        if (isJson)
        {
            terminal.Json(new
            {
                l1ChainId,
                chainId,
                rollup = deployment.Genesis.Rollup.ToString(),
                portal = deployment.Portal?.ToString(),
                verifier = deployment.Verifier.ToString(),
                governor = deployment.Governor?.ToString(),
                deploymentBlock = deployment.DeploymentBlock,
                deploymentHash = deployment.DeploymentHash.ToString(),
                genesis = deployment.Genesis.Timing.Genesis,
                validators = deployment.Genesis.Validators.Select(static validator => validator.ToString()),
                publisher = keys.Publisher.Address.ToString(),
                keeper = keys.Keeper.Address.ToString(),
                prover = keys.Prover.Address.ToString(),
                dataFolder = data.FullName,
                backup = request.Site?.Backup,
            });
        }
        else
        {
            terminal.Console.WriteLine($"rollup {deployment.Genesis.Rollup} is deployed on L1 chain {l1ChainId}; its keys and genesis are in {data.FullName}");
            terminal.Console.WriteLine($"its chain id is {chainId}");
            if (request.Site is { } site)
            {
                PlannedDeployment.SayNext(terminal, site);
                return ExitCode.Right;
            }

            if (!RollupPlan.IsDevelopmentChain(l1ChainId))
            {
                terminal.Say("only that folder has its keys: run cloud backup now, and copy the file off this machine");
            }

            string blobs =
                archive is null || request.Archive == ArchiveOption.Inherited ? "" : $" --blobs {archive.Address}";
            terminal.Say($"run it with: {Launcher.Node} --l1 URL --data {data.FullName}{blobs}");
        }

        return ExitCode.Right;
    }

    /// <summary>What was typed, before L1 is known. A chain id of null is left to that L1's default.</summary>
    private sealed record Request(RollupPlan Plan, ulong? ChainId, DirectoryInfo Data)
    {
        /// <summary>The folder of <c>--config</c>; null without one.</summary>
        public required Site? Site { get; init; }

        public required bool Asks { get; init; }

        public required FileInfo? PasswordFile { get; init; }

        public required string? Archive { get; init; }

        /// <summary>Null only in a dry run.</summary>
        public required IL1Signer? Payer { get; init; }

        /// <summary>Those whose keys are not in the data folder.</summary>
        public required IL1Signer[] Validators { get; init; }

        public required bool IsDry { get; init; }
    }
}
