using System.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Cli.Governance;
using Cloud.Deployment.Governance;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;

namespace Cloud.Cli.Commands;

/// <summary>The options that the forms of <c>cloud govern</c> share, and the steps that follow from them.</summary>
internal sealed class GovernOptions(Terminal terminal)
{
    private readonly PayerOptions _payer = new();
    private readonly SignerOptions _signer = new();
    private readonly Option<Address?> _rollup = RollupOptions.Rollup();
    private readonly Option<DirectoryInfo> _data = RollupOptions.Data();

    private readonly Option<bool> _calldata = new("--calldata")
    {
        Description = "Send nothing and need no key: print to, value and calldata, for a multisig such as a Safe",
    };

    /// <summary>Whether the result is JSON.</summary>
    public Option<bool> Json { get; } = CommonOptions.Json();

    /// <summary>Makes a command that only reads.</summary>
    public Command Reading(string name, string description) =>
        new(name, description) { _payer.L1, _rollup, _data, Json };

    /// <summary>Makes a command that sends transactions, or prints them.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="description">What it does, in sentences.</param>
    /// <param name="plan">Makes the action from what was typed.</param>
    public Command Sending(
        string name,
        string description,
        Func<ParseResult, GovernActions, CancellationToken, Task<Checked<GovernAction>>> plan)
    {
        Command command = Reading(
            name,
            $"{description} The key comes from --keystore, --signer or {L1Options.PayerVariable}. "
                + "Exit code 1: it failed on L1; 2: nothing was sent.");
        command.Options.Add(_calldata);
        command.Options.Add(_payer.Keystore);
        command.Options.Add(_payer.Password);
        _signer.Url.Description = "URL of a Web3Signer that holds the sending key; needs --address";
        _signer.Account.Description = "Address of the sending key in the signer";
        _signer.AddTo(command);
        command.SetAction((arguments, token) => ReadAsync(
            arguments,
            async (rollup, state) => (await plan(arguments, new GovernActions(terminal, rollup, state), token))
                .TryGet(out GovernAction? action, out Refusal? refusal)
                    ? await SendAsync(arguments, rollup, action, token)
                    : refusal.Report(terminal),
            token));
        return command;
    }

    /// <summary>Finds the rollup, reads its governance, and runs a command with it.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> ReadAsync(
        ParseResult arguments, Func<RollupOnL1, GovernanceState, Task<int>> run, CancellationToken cancellationToken)
    {
        var (address, deployment) = RollupOptions.Find(arguments.GetValue(_rollup), arguments.GetRequiredValue(_data));
        using FailoverJsonRpc rpc = L1Options.Connect(terminal, arguments.GetValue(_payer.L1));
        try
        {
            Chain l1 = Chain.L1(rpc);
            if (!(await RollupOnL1.FindAsync(l1, address, deployment, cancellationToken))
                .TryGet(out RollupOnL1? rollup, out Refusal? refusal))
            {
                return refusal.Report(terminal);
            }

            return await new GovernanceReader(l1.Client, address).ReadAsync(cancellationToken) is { } state
                ? await run(rollup, state)
                : rollup.Lacks("governance").Report(terminal);
        }
        catch (ChainException exception)
        {
            return exception.Refusal.Report(terminal);
        }
    }

    private async Task<int> SendAsync(
        ParseResult arguments, RollupOnL1 rollup, GovernAction action, CancellationToken cancellationToken)
    {
        GovernSender sender = new(terminal, rollup, arguments.GetValue(Json));
        if (arguments.GetValue(_calldata))
        {
            return await sender.RunAsync(action, null, cancellationToken);
        }

        (FileInfo? keystore, FileInfo? password) =
            (arguments.GetValue(_payer.Keystore), arguments.GetValue(_payer.Password));
        bool isRemote = arguments.GetValue(_signer.Url) is not null;
        if (isRemote != arguments.GetValue(_signer.Account).HasValue || (isRemote && keystore is not null))
        {
            return new Refusal(
                "--signer and --address belong together, and replace --keystore",
                "name the signer and the address of its key, or a keystore file").Report(terminal);
        }

        using HttpClient? http = _signer.Open(terminal, arguments, password);
        IL1Signer? key = http is null ? null
            : isRemote ? await _signer.FindKeyAsync(terminal, arguments, http, cancellationToken)
            : KeyOptions.ReadPayer(terminal, keystore, password, L1Options.PayerVariable);
        return key is null ? ExitCode.Unusable : await sender.RunAsync(action, key, cancellationToken);
    }
}
