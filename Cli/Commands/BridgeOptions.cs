using System.CommandLine;
using Cloud.Cli.Funds;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Commands;

/// <summary>
/// Options of the commands that cross the bridge, and the checks of both chains that they start with.
/// </summary>
internal sealed class BridgeOptions
{
    private readonly PayerOptions _payer = new();
    private readonly Option<Address?> _rollup = RollupOptions.Rollup();
    private readonly Option<DirectoryInfo> _data = RollupOptions.Data();
    private readonly Option<string> _url = CommonOptions.Url();
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Option<bool> _noWait = new("--no-wait")
    {
        Description = "Return once the message is on L1, without waiting for its result on the L2",
    };

    private readonly Option<bool> _skipChecks = new("--skip-checks")
    {
        Description = "Send without checking the receiver and the effect on the other chain; funds can be lost",
    };

    /// <summary>Makes the options.</summary>
    /// <param name="wait">The help of <c>--wait</c>.</param>
    public BridgeOptions(string wait) => Wait = new Option<bool>("--wait") { Description = wait };

    /// <summary>Whether to wait without a limit.</summary>
    public Option<bool> Wait { get; }

    /// <summary>Adds the options to a command.</summary>
    public void AddTo(Command command)
    {
        Option[] options =
            [Wait, _noWait, _skipChecks, _url, _payer.L1, _rollup, _data, _payer.Keystore, _payer.Password, _json];
        foreach (Option option in options)
        {
            command.Options.Add(option);
        }

        command.Validators.Add(result =>
        {
            if (result.GetValue(Wait) && result.GetValue(_noWait))
            {
                result.AddError("Give either --wait or --no-wait.");
            }
        });
    }

    /// <summary>How long a message from L1 is followed on the L2.</summary>
    public TimeSpan FollowFor(ParseResult arguments) => arguments.GetValue(Wait) ? TimeSpan.MaxValue
        : arguments.GetValue(_noWait) ? TimeSpan.Zero
        : Arrival.DefaultLimit;

    /// <summary>Checks that L1 has the rollup and that the gateway serves it, then runs a command.</summary>
    /// <param name="terminal">Where refusals go.</param>
    /// <param name="arguments">What was typed.</param>
    /// <param name="needsGateway">Whether the command cannot work through L1 alone.</param>
    /// <param name="run">The command.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(
        Terminal terminal,
        ParseResult arguments,
        bool needsGateway,
        Func<BridgeSession, Task<int>> run,
        CancellationToken cancellationToken)
    {
        var named = RollupOptions.Find(arguments.GetValue(_rollup), arguments.GetRequiredValue(_data));
        string url = arguments.GetRequiredValue(_url);
        using Payer? payer = _payer.Open(terminal, arguments);
        using GatewayClient? gateway = payer is null ? null : CommonOptions.Connect(url);
        if (payer is null || gateway is null)
        {
            return ExitCode.Unusable;
        }

        return await payer.RunAsync(terminal, named.Rollup, named.Deployment, RunOnAsync, cancellationToken)
            .ConfigureAwait(false);

        async Task<int> RunOnAsync(RollupOnL1 rollup)
        {
            using HttpJsonRpc rpc = CommonOptions.ConnectRpc(terminal, url);
            Chain l2 = Chain.L2(rpc);
            bool skips = arguments.GetValue(_skipChecks);

            // What answers at the default address may be another project's chain, which the user did not mean.
            bool isMeant = needsGateway || (url != CommonOptions.DefaultUrl && !skips);
            BridgeSession session = new(terminal, rollup, l2, payer.Key, arguments.GetValue(_json), skips);
            GatewayCheck check =
                await GatewayCheck.RunAsync(gateway, l2, rollup, cancellationToken).ConfigureAwait(false);
            switch (check)
            {
                case GatewayCheck.Other when isMeant:
                    return new Refusal(
                        check.Message, $"nothing was sent; name a gateway of {rollup.Address} with --url")
                        .Report(terminal);
                case GatewayCheck.Unreachable when needsGateway:
                    return new Refusal(check.Message, GatewayClient.UnreachableRemedy).Report(terminal);
                case GatewayCheck.Unknown when isMeant:
                    terminal.Warn(check.Message);
                    break;
                case not GatewayCheck.Same:
                    terminal.Warn($"the transaction is neither simulated nor followed on the L2: {check.Message}");
                    session = session with { Gateway = null };
                    break;
            }

            return await run(session).ConfigureAwait(false);
        }
    }
}
