using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Inputs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Storage;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud validator</c>: a validator's life on L1, from its stake to the stake's return.</summary>
internal static class ValidatorCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal) => new("validator", "Manages validators on L1: registration, exit, roll call and withdrawal of the stake.")
    {
        Register(terminal), ConsentCommand.Create(terminal), Exit(terminal), Withdraw(terminal), Status(terminal),
        RollCallCommand.Report(terminal), RollCallCommand.Answer(terminal), RollCallCommand.Remove(terminal),
    };

    private static Command Register(Terminal terminal)
    {
        Options options = new();
        Option<FileInfo?> key = new("--key") { Description = "Keystore file with the validator's key (default: a new key)" };
        SignerOptions signer = new();
        Option<Address?> withdrawer = new("--withdrawer")
        {
            Description = "Account that can start the exit and gets the stake back (default: the paying account on a "
                + "development chain; on a public L1 the owner, if this data folder has deployed the rollup for it)",
            CustomParser = OptionValues.Receiver,
        };
        Command command = new(
            "register",
            $"Registers a validator: stores its key in the data folder and pays the stake on L1. It joins the set in the next epoch, and signs after the node restarts. The paying key comes from --keystore or {L1Options.PayerVariable}. Exit code 1: L1 rejected it; 2: nothing was paid.")
        {
            key, withdrawer,
        };
        signer.AddTo(command);
        options.AddTo(command);
        command.SetAction(async (arguments, cancellationToken) =>
        {
            Uri? remote = arguments.GetValue(signer.Url);
            if ((remote is null) != (arguments.GetValue(signer.Account) is null) || (remote is not null && arguments.GetValue(key) is not null))
            {
                terminal.Fail("--signer and --address belong together, and replace --key", "name the signer and the address of its key, or a keystore file");
                return ExitCode.Unusable;
            }

            using HttpClient? http = signer.Open(terminal, arguments, arguments.GetValue(options.Payer.Password));
            if (http is null)
            {
                return ExitCode.Unusable;
            }

            byte[] secret = RollupKeys.CreateKey();
            if (arguments.GetValue(key) is { } file && !ReadKey(terminal, file, arguments.GetValue(options.Payer.Password), out secret))
            {
                return ExitCode.Unusable;
            }

            IL1Signer? validator = remote is null
                ? ((KeyResult.Loaded)LocalSigner.Create(secret)).Signer
                : await signer.FindKeyAsync(terminal, arguments, http, cancellationToken).ConfigureAwait(false);
            if (validator is null)
            {
                return ExitCode.Unusable;
            }

            DirectoryInfo data = arguments.GetRequiredValue(options.Data);
            RollupDeployment deployment = RollupOptions.Load(data);
            using Connection? l1 = await ConnectAsync(terminal, arguments, options, deployment.Genesis.Rollup, cancellationToken).ConfigureAwait(false);
            if (l1 is null)
            {
                return ExitCode.Unusable;
            }

            Address? to = arguments.GetValue(withdrawer);
            int checks = await l1.Payer
                .RunAsync(terminal, deployment.Genesis.Rollup, deployment, CheckAsync, cancellationToken)
                .ConfigureAwait(false);
            if (checks != ExitCode.Right)
            {
                return checks;
            }

            ValidatorOutcome? outcome = await l1.Registry.RegisterAsync(
                validator,
                deployment.Genesis.Chain.ChainId,
                to,
                _ => remote is not null || Keep(terminal, data, secret, arguments.GetValue(options.Payer.Password)),
                cancellationToken).ConfigureAwait(false);
            if (outcome is ValidatorOutcome.Done)
            {
                string[] warnings = await SeatShare.WarnAsync(
                    new L1Client(l1.Payer.Rpc), deployment.Genesis.Rollup, [validator.Address], [], cancellationToken)
                    .ConfigureAwait(false);
                Array.ForEach(warnings, terminal.Warn);
            }

            string next = remote is null ? "restart the node, so that it signs with the new key" : "name its address in Silo:Keys:Validators and restart the node, so that it signs with the key";
            return outcome is null ? ExitCode.Unusable : Report(terminal, outcome, arguments.GetValue(options.Json), next);

            async Task<int> CheckAsync(RollupOnL1 rollup)
            {
                Checked<Address> chosen = to is { } named ? named : await StakeChecks
                    .ChooseWithdrawerAsync(rollup, deployment, l1.Payer.Key.Address, cancellationToken)
                    .ConfigureAwait(false);
                if (chosen.TryGet(out Address account, out Refusal? refusal))
                {
                    to = account;
                    refusal = await StakeChecks
                        .CheckAsync(rollup, l1.Payer.Key, account, terminal.Time, cancellationToken)
                        .ConfigureAwait(false);
                }

                return refusal?.Report(terminal) ?? ExitCode.Right;
            }
        });
        return command;
    }

    private static Command Exit(Terminal terminal)
    {
        Option<bool> force = new("--force")
        {
            Description = "Exit even if fewer validators than min-committee remain. That gives notice; repeat it "
                + "after the governance delay",
        };
        Command command = Change(
            terminal,
            "exit",
            "Begins a validator's exit, unless too few would stay. It keeps its seats for two or more epochs after "
                + "it has left the set. Its stake can be withdrawn after the exit delay. The key that pays has to be "
                + "the withdrawer's.",
            (registry, arguments) => arguments.GetValue(force) ? registry.ForceExitAsync : registry.ExitAsync,
            "it keeps its seats for two or more epochs after that, so let it sign until cloud validator status says "
                + "that its last seat is over");
        command.Options.Add(force);
        return command;
    }

    private static Command Withdraw(Terminal terminal) => Change(
        terminal,
        "withdraw",
        "Pays the stake of a validator that has left to its withdrawer. Any key may pay for it.",
        static (registry, _) => registry.WithdrawAsync,
        "");

    private static Command Status(Terminal terminal)
    {
        Argument<Address[]> validators = Validators();
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Option<Address?> rollup = RollupOptions.Rollup();
        Option<DirectoryInfo> data = RollupOptions.Data();
        Option<bool> json = CommonOptions.Json();
        Command command = new("status", "Shows the status, stake and withdrawer of validators on L1; cloud inspect lists the whole set. Exit code 2: it cannot be read.") { validators, l1, rollup, data, json };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            var named = RollupOptions.Find(arguments.GetValue(rollup), arguments.GetRequiredValue(data));
            using FailoverJsonRpc rpc = L1Options.Connect(terminal, arguments.GetValue(l1));
            List<ValidatorDuties> found = [];
            foreach (Address validator in arguments.GetRequiredValue(validators))
            {
                found.Add(await ValidatorDuties
                    .ReadAsync(new L1Client(rpc), named.Rollup, validator, null, cancellationToken)
                    .ConfigureAwait(false));
            }

            if (arguments.GetValue(json))
            {
                terminal.Json(found.Select(static one => DocumentOf(one.Validator, one)).ToArray());
            }
            else
            {
                found.ForEach(one => terminal.Console.WriteLine($"{one.Validator.Address}: {one.Describe()}"));
            }

            return ExitCode.Right;
        });
        return command;
    }

    /// <summary>A command that does one thing with one registered validator.</summary>
    private static Command Change(
        Terminal terminal,
        string name,
        string description,
        Func<ValidatorRegistry, ParseResult, Func<Address, CancellationToken, Task<ValidatorOutcome>>> change,
        string next)
    {
        Options options = new();
        Argument<Address?> validator = new("validator") { Description = "Address of a validator", Arity = ArgumentArity.ExactlyOne, CustomParser = OptionValues.Account };
        Option<Address?> rollup = RollupOptions.Rollup();
        Command command = new(name, $"{description} The key comes from --keystore or {L1Options.PayerVariable}. Exit code 1: L1 rejected it; 2: nothing was sent.") { validator, rollup };
        options.AddTo(command);
        command.SetAction(async (arguments, cancellationToken) =>
        {
            var named = RollupOptions.Find(arguments.GetValue(rollup), arguments.GetRequiredValue(options.Data));
            using Connection? l1 = await ConnectAsync(terminal, arguments, options, named.Rollup, cancellationToken).ConfigureAwait(false);
            return l1 is null
                ? ExitCode.Unusable
                : Report(terminal, await change(l1.Registry, arguments)(arguments.GetValue(validator)!.Value, cancellationToken).ConfigureAwait(false), arguments.GetValue(options.Json), next);
        });
        return command;
    }

    private static Argument<Address[]> Validators() => new("validator")
    {
        Description = "Address of a validator",
        Arity = ArgumentArity.OneOrMore,
        CustomParser = result =>
        {
            Address[] addresses = new Address[result.Tokens.Count];
            for (int i = 0; i < addresses.Length; i++)
            {
                if (TypedAddress.Read(result.Tokens[i].Value, out addresses[i]) is { } rule)
                {
                    result.AddError($"The validator is '{result.Tokens[i].Value}'; it is {rule}.");
                    return null;
                }
            }

            return addresses;
        },
    };

    private static async Task<Connection?> ConnectAsync(Terminal terminal, ParseResult arguments, Options options, Address rollup, CancellationToken cancellationToken)
    {
        Payer? payer = options.Payer.Open(terminal, arguments);
        if (payer is null)
        {
            return null;
        }

        try
        {
            L1Client client = new(payer.Rpc);
            L1Sender sender =
                await L1Options.OpenAsync(terminal, client, payer.Key, cancellationToken).ConfigureAwait(false);
            return new Connection(payer, new ValidatorRegistry(client, sender, rollup));
        }
        catch (L1Exception)
        {
            payer.Dispose();
            throw;
        }
    }

    private static int Report(Terminal terminal, ValidatorOutcome outcome, bool isJson, string next)
    {
        switch (outcome)
        {
            case ValidatorOutcome.Done done when isJson:
                terminal.Json(DocumentOf(done.Validator));
                return ExitCode.Right;
            case ValidatorOutcome.Done done:
                next = done.Validator.NoticeEnd is null ? next : "";
                terminal.Console.WriteLine($"{done.Validator.Address}: {done.Validator.Describe()}, by L1 transaction {done.Receipt.TransactionHash}{(next.Length == 0 ? "" : $"; {next}")}");
                return ExitCode.Right;
            case ValidatorOutcome.Refused refused:
                terminal.Fail(refused.Message, RemedyOf(refused.Why));
                return ExitCode.Unusable;
            case ValidatorOutcome.Unknown unknown:
                return L1Options.Fail(terminal, unknown.Failure);
            case ValidatorOutcome.NotDone failed:
                return SenderFailure.Report(terminal, failed.Outcome);
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    private static string RemedyOf(ValidatorRefusal why) => why switch
    {
        ValidatorRefusal.IsRegistered => "a key can be used again once its stake is withdrawn; leave --key out for a new one",
        ValidatorRefusal.OthersWithdraw => "name the withdrawer's keystore with --keystore",
        ValidatorRefusal.IsNotInSetYet => "try again in the next epoch",
        ValidatorRefusal.CannotLeave => "cloud inspect lists the validators of the set",
        ValidatorRefusal.HasNotLeft => "begin its exit with cloud validator exit",
        ValidatorRefusal.WouldStopChain =>
            "register another validator first (cloud validator register), or take that risk with --force",
        ValidatorRefusal.IsNotAllowed =>
            "pay with a key that is on it, or ask the rollup's owner for cloud govern schedule seats PAYER 1 "
                + "(on a rollup without seats: cloud govern schedule allow ADDRESS)",
        ValidatorRefusal.IsReplayed => "pay with the withdrawer's key, or leave --key out for a new validator key",
        _ => "try again then",
    };

    private static bool ReadKey(Terminal terminal, FileInfo file, FileInfo? passwordFile, out byte[] secret)
    {
        secret = [];
        if (terminal.ReadText(file, "name a keystore file; cloud keys create makes one") is not { } text || KeyOptions.ReadPassword(terminal, passwordFile) is not { } password)
        {
            return false;
        }

        if (KeystoreFile.Decrypt(text, password, out secret) is KeyResult.Refused refused)
        {
            terminal.Fail(refused.Message, "name the validator's keystore with --key, and its password with --password-file");
            return false;
        }

        return true;
    }

    /// <summary>Writes the validator's key to the data folder's others, sealed as they are.</summary>
    private static bool Keep(Terminal terminal, DirectoryInfo data, byte[] secret, FileInfo? passwordFile)
    {
        string file = Path.Combine(data.FullName, RollupKeys.FileName);
        if (!File.Exists(file))
        {
            terminal.Fail($"{file} is not there", "run the command on the data folder that holds the node's keys");
            return false;
        }

        try
        {
            if (!KeyOptions.TryUnlock(terminal, data.FullName, passwordFile, out string? password))
            {
                return false;
            }

            // Where it is there already, an earlier attempt ended before L1 had it.
            _ = RollupKeys.AddValidator(file, secret, password);
            return true;
        }
        catch (StorageException exception)
        {
            terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
            return false;
        }
    }

    private static object DocumentOf(RegisteredValidator validator, ValidatorDuties? duties = null) => new
    {
        validator = validator.Address.ToString(),
        status = validator.Status.ToString().ToLowerInvariant(),
        withdrawer = validator.Withdrawer.ToString(),
        stakeWei = validator.Stake.ToString(),
        withdrawableAt = validator.WithdrawableAt,
        mustSign = duties?.MustSign ?? validator.Status != RegistrationStatus.None,
        signsUntil = duties?.End,
    };

    /// <summary>What commands that pay have in common.</summary>
    private sealed class Options
    {
        internal PayerOptions Payer { get; } = new();

        internal Option<DirectoryInfo> Data { get; } = RollupOptions.Data();

        internal Option<bool> Json { get; } = CommonOptions.Json();

        internal void AddTo(Command command)
        {
            foreach (Option option in (Option[])[Payer.L1, Data, Payer.Keystore, Payer.Password, Json])
            {
                command.Options.Add(option);
            }
        }
    }

    private sealed record Connection(Payer Payer, ValidatorRegistry Registry) : IDisposable
    {
        public void Dispose() => Payer.Dispose();
    }
}
