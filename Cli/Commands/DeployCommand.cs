using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Inputs;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Archiving;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud deploy</c>: puts a new rollup on an L1 and makes the data folder of the process that will run it.</summary>
internal static class DeployCommand
{
    private static readonly UInt256 Funds = UInt256.Parse("10000000000000000000000");
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Option<DirectoryInfo> data = new("--data") { Description = "The new data folder: keys, genesis and deployment", DefaultValueFactory = _ => new DirectoryInfo("data") };
        Option<int?> chainId = new("--chain-id")
        {
            Description = "Chain id of the L2 (default: a random one; 7357 on a development chain)",
            CustomParser = result => OptionValues.Number(result, 1, int.MaxValue),
        };
        Option<int?> committee = new("--committee") { Description = "Members of the committee, 1 to 128 (default: 4)", CustomParser = result => OptionValues.Number(result, PlanRanges.Committee) };
        Option<TimingProfile?> profile = new("--profile") { Description = "continuous, pipelined or sequential (default: continuous)", CustomParser = OptionValues.Profile };
        Option<TimeSpan?> l1Block = new("--l1-block") { Description = "Time between L1's blocks (default: 12s)", CustomParser = OptionValues.Duration };
        Option<TimeSpan?> slot = new("--slot") { Description = "Duration of a slot (default: six L1 blocks)", CustomParser = OptionValues.Duration };
        Option<TimeSpan?> chunk = new("--chunk") { Description = "Duration of a chunk, an L2 block (default: 6s)", CustomParser = OptionValues.Duration };
        Option<int?> maxGas = CapacityOptions.MaxGas();
        Option<int?> maxData = CapacityOptions.MaxData();
        Option<int?> maxBlobs = CapacityOptions.MaxBlobs();
        Option<TimeSpan?> maxBacklog = CapacityOptions.MaxBacklog();
        Option<TimeSpan?> longestRest = new("--longest-rest")
        {
            Description = "How long the unused chain goes without a block on all its nodes, up to 1d; 0 posts in every "
                + "slot (default: the founder's Silo:LongestRest; a host fixes its own)",
            CustomParser = static result => Durations.Parse(result.Tokens[0].Value) ?? OptionValues.Duration(result),
        };
        Option<IngestMode?> ingest = IngestOptions.Ingest();
        Option<TimeSpan?> batchInterval = IngestOptions.BatchInterval();
        Option<BatchScheme?> batchSignatures = IngestOptions.BatchSignatures();
        Option<int?> epochSlots = new("--epoch-slots") { Description = "Slots per epoch, 1 to 1024; one proof covers an epoch (default: those of --max-backlog; 4 on a development chain)", CustomParser = result => OptionValues.Number(result, PlanRanges.EpochSlots) };
        Option<int?> proofWindow = new("--proof-window") { Description = "Proof window: how many epochs after its end an epoch can still be proven (default: those of 7 days)", CustomParser = result => OptionValues.Number(result, PlanRanges.ProofWindow) };
        Option<TimeSpan?> withdrawalDelay = new("--withdrawal-delay") { Description = "Time from a withdrawal's proof on L1 to its payment (default: 60m)", CustomParser = OptionValues.Duration };
        Option<TimeSpan?> closeDelay = new("--close-delay") { Description = "Time without a proof after which anyone may begin to end the chain; at least the proof window plus one epoch (default: 30d)", CustomParser = OptionValues.Duration };
        Option<int?> withholding = new("--withholding-penalty") { Description = "Share of stake that a proposer loses for passing by a locked checkpoint that was called for on L1, in basis points; 0 for none (default: 1700)", CustomParser = result => OptionValues.Number(result, PlanRanges.Penalty) };
        Option<Address[]> fund = new("--fund")
        {
            Description = "On a development chain: an account that gets 10000 ETH in the L2 genesis, which nothing on "
                + "L1 backs; can be repeated",
            CustomParser = OptionValues.Accounts,
        };
        Option<L1Network?> network = new("--network")
        {
            Description = "mainnet, sepolia or hoodi: sets L1's block time, and checks that --l1 is that network",
            CustomParser = result => OptionValues.Choice<L1Network>(result, "mainnet, sepolia or hoodi"),
        };
        Option<bool> dryRun = new("--dry-run")
        {
            Description = "Check the plan, print the steps and their cost at today's prices, and send nothing",
        };
        ArchiveOption blobs = new($"The node's archive: {ArchiveStore.Forms}. A public L1 needs one");
        Option<FileInfo?> keystore = KeyOptions.Keystore();
        Option<FileInfo?> password = KeyOptions.PasswordFile();
        Option<bool> json = CommonOptions.Json();
        Command command = new(
            "deploy",
            $"Deploys a rollup's contracts on an L1, registers its validators, and writes the data folder with which {Launcher.Node} --l1 URL --data FOLDER runs it. The paying key comes from --keystore or {L1Options.PayerVariable}. It needs the stake of each validator, up to 30 ETH for the node's keys, and gas. On a development chain (id 31337 or 1337) the default periods are seconds. On any other L1 it rejects a plan that is not safe, and lists what is missing. Exit code 2: the rollup is not deployed. The same command resumes an interrupted deployment.")
        {
            l1, data, chainId, committee, profile, l1Block, slot, chunk, maxGas, maxData, maxBlobs, ingest, batchInterval, batchSignatures,
            maxBacklog, longestRest, epochSlots, proofWindow, withdrawalDelay, closeDelay, withholding, fund, network,
            blobs, dryRun, keystore, password, json,
        };
        SafeguardOptions safeguards = new();
        safeguards.AddTo(command);
        NamedValidatorOptions named = new();
        named.AddTo(command);
        command.SetAction(async (arguments, cancellationToken) =>
        {
            RollupPlan plan = RollupPlan.On(arguments.GetValue(l1Block) ?? RollupPlan.EthereumSlot);
            plan = plan with
            {
                CommitteeSize = arguments.GetValue(committee) ?? plan.CommitteeSize,
                Profile = arguments.GetValue(profile) ?? plan.Profile,
                Slot = arguments.GetValue(slot) ?? plan.Slot,
                Chunk = arguments.GetValue(chunk) ?? plan.Chunk,
                Capacity = plan.Capacity.With(arguments.GetValue(maxGas), arguments.GetValue(maxData), arguments.GetValue(maxBlobs)),
                Ingest = arguments.GetValue(ingest) ?? plan.Ingest,
                BatchInterval = arguments.GetValue(batchInterval),
                BatchScheme = arguments.GetValue(batchSignatures),
                MaxBacklog = arguments.GetValue(maxBacklog),
                LongestRest = arguments.GetValue(longestRest),
                WithholdingPenalty = (ushort)(arguments.GetValue(withholding) ?? plan.WithholdingPenalty),
                WithdrawalDelay = arguments.GetValue(withdrawalDelay) ?? plan.WithdrawalDelay,
                Accounts = [.. (arguments.GetValue(fund) ?? []).Distinct().Select(static account => new GenesisAccount(account, Funds))],
            };
            plan = arguments.GetValue(epochSlots) is { } slots ? plan with { EpochSlots = (uint)slots } : plan;
            plan = arguments.GetValue(proofWindow) is { } epochs ? plan with { ProofWindow = (uint)epochs } : plan;
            plan = arguments.GetValue(closeDelay) is { } delay ? plan with { CloseDelay = delay } : plan;
            plan = safeguards.ApplyTo(plan, arguments);
            if (!Fits(terminal, plan, arguments.GetValue(network)))
            {
                return ExitCode.Unusable;
            }

            using FailoverJsonRpc? rpc = L1Options.Connect(terminal, arguments.GetValue(l1));
            if (rpc is null)
            {
                return ExitCode.Unusable;
            }

            L1Client client = new(rpc);
            if (arguments.GetValue(network) is { } meant
                && await CheckNetworkAsync(terminal, client, meant, cancellationToken)
                    .ConfigureAwait(false) is { } refused)
            {
                return refused;
            }

            using HttpClient? http = named.Connect(terminal, arguments, arguments.GetValue(password));
            if (http is null
                || await named.ReadAsync(terminal, arguments, http, plan, cancellationToken).ConfigureAwait(false)
                    is not { } validators)
            {
                return ExitCode.Unusable;
            }

            // A dry run needs no payer, but judges the one that the deployment would use.
            bool isDry = arguments.GetValue(dryRun);
            bool hasPayer = !isDry || arguments.GetValue(keystore) is not null
                || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(L1Options.PayerVariable));
            IL1Signer? payer = hasPayer
                ? KeyOptions.ReadPayer(
                    terminal, arguments.GetValue(keystore), arguments.GetValue(password), L1Options.PayerVariable)
                : null;
            if (hasPayer && payer is null)
            {
                return ExitCode.Unusable;
            }

            bool isJson = arguments.GetValue(json);
            Request request = new(plan, (ulong?)arguments.GetValue(chainId), arguments.GetRequiredValue(data))
            {
                PasswordFile = arguments.GetValue(password),
                Archive = blobs.AddressOf(arguments),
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
            catch (StorageException exception)
            {
                terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
                return ExitCode.Unusable;
            }
            catch (IOException unanswered)
            {
                return L1Options.Fail(terminal, new L1Failure.Unavailable(unanswered.Message));
            }
        });
        return command;
    }

    private static bool Fits(Terminal terminal, RollupPlan plan, L1Network? network)
    {
        if (network is { } named && plan.L1Slot != RollupPlan.EthereumSlot)
        {
            terminal.Fail(
                $"{named} has a block each {RollupPlan.EthereumSlot.TotalSeconds} s, "
                + $"and --l1-block says {plan.L1Slot.TotalSeconds} s",
                "leave out --l1-block, or --network");
            return false;
        }

        // L1 is not known yet, and a period may fit only the defaults of a public one.
        return plan.For((ulong)L1Network.Mainnet).Check().IsEmpty || IsSound(terminal, plan);
    }

    private static bool IsSound(Terminal terminal, RollupPlan plan)
    {
        if (plan.Check() is { IsEmpty: false } faults)
        {
            terminal.Fail($"these options are incompatible: {string.Join(' ', faults)}", "change --slot, --chunk, --l1-block, --profile, --committee, --epoch-slots or the option of that value");
            return false;
        }

        return true;
    }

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
            !string.IsNullOrEmpty(password),
            request.Archive,
            new(plan.OwnProver, [.. others.OfType<IL1Signer>().Select(static key => key.Address)]),
            await GuardingParties.IsKeyAsync(client, l1ChainId, plan.Safeguards.Council, cancellationToken)
                .ConfigureAwait(false));
        OpenPoint? unfit = await ArchiveCheck.FindFaultAsync(request.Archive, folder, l1ChainId, cancellationToken)
            .ConfigureAwait(false);
        List<OpenPoint> open = [.. PublicGate.Check(plan, deployer).Append(unfit).OfType<OpenPoint>()];
        open.ForEach(point => terminal.Fail(point.What, point.Remedy));
        if (!IsSound(terminal, plan))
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
        Terminal terminal, Request request, L1Client client, bool isJson, CancellationToken cancellationToken) =>
        await FitAsync(terminal, request, client, cancellationToken).ConfigureAwait(false) is var (plan, _, _)
            ? await DeployDryRun.RunAsync(terminal, client, plan, request.Data.FullName, isJson, cancellationToken)
                .ConfigureAwait(false)
            : ExitCode.Unusable;

    private static async Task<int> RunAsync(
        Terminal terminal, Request request, L1Client client, bool isJson, CancellationToken cancellationToken)
    {
        DirectoryInfo data = request.Data;
        using DirectoryLock folder = DirectoryLock.Take(data.FullName);
        if (await FitAsync(terminal, request, client, cancellationToken).ConfigureAwait(false)
            is not var (plan, l1ChainId, password))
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
        ArchiveStore? archive = string.IsNullOrWhiteSpace(request.Archive) ? null : ArchiveStore.Open(request.Archive);
        if (archive is not null)
        {
            await ArchiveCheck.ClaimAsync(archive, deployment, data.FullName, cancellationToken).ConfigureAwait(false);
        }

        if (isJson)
        {
            terminal.Json(new
            {
                l1ChainId,
                chainId = plan.ChainId,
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
            });
        }
        else
        {
            terminal.Console.WriteLine($"rollup {deployment.Genesis.Rollup} is deployed on L1 chain {l1ChainId}; its keys and genesis are in {data.FullName}");
            terminal.Console.WriteLine($"its chain id is {plan.ChainId}");
            string blobs =
                archive is null || request.Archive == ArchiveOption.Inherited ? "" : $" --blobs {archive.Address}";
            terminal.Say($"run it with: {Launcher.Node} --l1 URL --data {data.FullName}{blobs}");
        }

        return ExitCode.Right;
    }

    /// <summary>What was typed, before L1 is known. A chain id of null is left to that L1's default.</summary>
    private sealed record Request(RollupPlan Plan, ulong? ChainId, DirectoryInfo Data)
    {
        public required FileInfo? PasswordFile { get; init; }

        public required string? Archive { get; init; }

        /// <summary>Null only in a dry run.</summary>
        public required IL1Signer? Payer { get; init; }

        /// <summary>Those whose keys are not in the data folder.</summary>
        public required IL1Signer[] Validators { get; init; }

        public required bool IsDry { get; init; }
    }
}
