using System.CommandLine;
using System.CommandLine.Invocation;
using Cloud.Cli.CommandLine;
using Cloud.L1.JsonRpc;
using Cloud.Legacy;
using Cloud.Storage;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary>The command line: everything that an operator or a user does from a terminal.</summary>
internal static class CloudCommand
{
    /// <summary>Runs a command.</summary>
    /// <param name="arguments">As the shell gives them.</param>
    /// <param name="console">For people.</param>
    /// <param name="output">For programs.</param>
    /// <param name="errors">What went wrong.</param>
    /// <param name="time">The clock.</param>
    /// <param name="input">Where a person answers; null if none is there.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(
        string[] arguments,
        IAnsiConsole console,
        TextWriter output,
        TextWriter errors,
        TimeProvider time,
        TextReader? input = null)
    {
        OlderContracts.Register();
        Terminal terminal = new(console, output, errors, time) { Input = input };
        if (SecretUrls.Find(arguments) is var (secret, instead))
        {
            terminal.Fail(secret, instead);
            return ExitCode.Unusable;
        }

        RootCommand root = Create(terminal);
        ReportFailures(root, terminal);

        // By default, a value that begins with @ would name a file of arguments.
        ParseResult parsed = root.Parse(
            arguments.Length == 0 ? ["--help"] : arguments,
            new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count > 0)
        {
            // Of several, the last one is about what was given, and those before it about what therefore lacks.
            terminal.Fail(string.Join(' ', parsed.Errors[^1].Message.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)), "see --help");
            return ExitCode.Unusable;
        }

        return await parsed.InvokeAsync(new InvocationConfiguration { Output = output, Error = errors }).ConfigureAwait(false);
    }

    /// <summary>Lets a command and those below it end with a message and an exit code if L1, a file or a setting fails.</summary>
    internal static void ReportFailures(Command command, Terminal terminal)
    {
        if (command.Action is AsynchronousCommandLineAction action)
        {
            command.SetAction(async (arguments, token) =>
            {
                try
                {
                    return await action.InvokeAsync(arguments, token).ConfigureAwait(false);
                }
                catch (L1Exception exception)
                {
                    return L1Options.Fail(terminal, exception.Failure);
                }
                catch (SettingException wrong)
                {
                    terminal.Fail(wrong.Message, wrong.Remedy);
                    return ExitCode.Unusable;
                }
                catch (StorageException failure)
                {
                    terminal.Fail($"{failure.File}: {failure.Rule}", failure.Remedy);
                    return ExitCode.Unusable;
                }
            });
        }

        foreach (Command below in command.Subcommands)
        {
            ReportFailures(below, terminal);
        }
    }

    /// <summary>Makes the tree of all commands.</summary>
    public static RootCommand Create(Terminal terminal) => GroupedHelp.CreateRoot(
        "Command line of Preconf Cloud: deploy and inspect rollups, move funds, verify proofs and diagnose problems.",
        new("For users",
        [
            (TransactionCommand.Create(terminal), "Show a transaction's status"),
            (VerifyCommand.Create(terminal), "Check a proof offline"),
            (DepositCommand.Create(terminal), "Deposit ETH or tokens on the L2"),
            (WithdrawCommand.Create(terminal), "Withdraw ETH or tokens to L1"),
            (ForceCommand.Create(terminal), "Send a transaction through L1, past any censor"),
            (new ChallengeCommand(terminal).Create(), "Bring a broken promise to L1"),
            (ClaimCommand.Create(terminal), "Get an account's funds after the chain has ended"),
        ]),
        new("For operators",
        [
            (InitCommand.Create(terminal), "Write the plan and the keys of a new rollup"),
            (DeployCommand.Create(terminal), "Deploy a rollup on an L1"),
            (ServicesCommand.Create(terminal), "Write the systemd units or the compose file"),
            (StatusCommand.Create(terminal), "Show the rollup's status"),
            (DoctorCommand.Create(terminal), "Find what is wrong, and say what to fix"),
            (InspectCommand.Create(terminal), "Show a rollup's contract on L1"),
            (FetchCommand.Create(terminal), "Get a rollup's files from L1"),
            (KeysCommand.Create(terminal), "Create, import and list keystores"),
            (BackupCommand.CreateBackup(terminal), "Back up what L1 cannot rebuild"),
            (BackupCommand.CreateRestore(terminal), "Create a data folder from a backup"),
            (SnapshotCommand.Create(terminal), "Manage snapshots of the state"),
            (ClusterCommand.Create(terminal), "Manage a cluster's database"),
            (RollupCommand.Create(terminal), "Manage the rollups of a host"),
            (LoadCommand.Create(terminal), "Send load and measure its latency"),
            (RelayCommand.Create(terminal), "Relay the flashblock stream to many clients"),
        ]),
        new("For members of a committee",
        [
            (new JoinCommand(terminal).Create(), "Prepare a data folder for another operator's rollup"),
            (ValidatorCommand.Create(terminal), "Register and exit validators, and withdraw stake"),
            (new RollbackCommand(terminal).Create(), "Remove the checkpoints that the provers dispute"),
            (LedgerCommand.Create(terminal), "Export, import and check slashing protection"),
        ]),
        new("For owners",
        [
            (GovernCommand.Create(terminal), "Schedule and execute changes, and pause payouts"),
            (new VaultCommand(terminal).Create(), "Show and collect fees"),
            (RewardCommand.Create(terminal), "Reward publishers from a fund"),
        ]),
        new("For provers, publishers and builders",
        [
            (ProveCommand.Create(terminal), "Re-execute the chain, and prove or veto its state"),
            (PublishCommand.Create(terminal), "Post the locked checkpoints that L1 lacks"),
            (new BuilderCommand(terminal).Create(), "Build blocks for a sequencer"),
        ]));
}
