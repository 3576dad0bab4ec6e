using Cloud.Cli.Funds;
using Cloud.L1.Client;
using Cloud.L1.Keys;

namespace Cloud.Cli.Governance;

/// <summary>Sends an action of <c>cloud govern</c>, or prints its transactions for a multisig wallet.</summary>
internal sealed class GovernSender(Terminal terminal, RollupOnL1 rollup, bool isJson)
{
    /// <summary>Checks the action, and then sends or prints it.</summary>
    /// <param name="action">The action.</param>
    /// <param name="key">Who sends it; null to print it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(GovernAction action, IL1Signer? key, CancellationToken cancellationToken)
    {
        if (CheckRole(action, key) is { } stranger)
        {
            return stranger.Report(terminal);
        }

        Address? from = action.Role?.Account ?? key?.Address;
        if (action is { NeedsCreations: false, Call: { } last } && (from is not null || !action.DependsOnSender)
            && await rollup.L1.SimulateAsync(last with { From = from ?? default }, cancellationToken)
                is { Failure: not null } failed)
        {
            return GovernRefusals.Of(action.Purpose, failed).Report(terminal);
        }

        action.Risks.ToList().ForEach(terminal.Warn);
        (string Purpose, L1Call Call)[] calls =
        [
            .. action.Creations.Select(static creation => (creation.Name, creation.Call)),
            .. action.Call is { } call ? [(action.Purpose, call)] : Array.Empty<(string, L1Call)>(),
        ];
        return key is null ? Print(action, calls) : await SendAsync(action, calls, key, cancellationToken);
    }

    private static Refusal? CheckRole(GovernAction action, IL1Signer? key) => action.Role switch
    {
        (var title, { IsZero: true }) => new Refusal(
            $"the rollup has no {title}", $"nothing was sent; only its {title} could send {action.Purpose}"),
        var (title, account) when key is not null && key.Address != account => new Refusal(
            $"{key.Address} is not the {title} of the rollup, which is {account}",
            $"nothing was sent; use the {title}'s key, or print the transaction for it with --calldata"),
        _ => null,
    };

    private int Print(GovernAction action, (string Purpose, L1Call Call)[] calls)
    {
        if (isJson)
        {
            terminal.Json(new
            {
                id = action.Id?.ToString(),
                chainId = rollup.L1ChainId,
                from = action.Role?.Account.ToString(),
                transactions = calls.Select(static one =>
                    new { to = one.Call.To.ToString(), value = "0", data = one.Call.Data.ToString() }),
            });
            return ExitCode.Right;
        }

        // Not through the console, which would wrap the calldata.
        string sender = action.Role is var (title, account) ? $"the {title} {account}"
            : action.DependsOnSender ? "the account that it is for"
            : "any account";
        terminal.Output.WriteLine($"Nothing was sent. Send this from {sender} on chain {rollup.L1ChainId}:");
        foreach ((string purpose, L1Call call) in calls)
        {
            terminal.Output.WriteLine($"\n{purpose}\n  to:    {call.To}\n  value: 0\n  data:  {call.Data}");
        }

        terminal.Output.WriteLine($"\nThen: {PlainText.Of(action.Result)}");
        return ExitCode.Right;
    }

    private async Task<int> SendAsync(
        GovernAction action, (string Purpose, L1Call Call)[] calls, IL1Signer key, CancellationToken cancellationToken)
    {
        Wallet wallet = new(rollup.L1, key, terminal.Time);
        Hash256 transaction = default;
        foreach ((string purpose, L1Call call) in calls)
        {
            if (ReferenceEquals(call, action.Call) && action.Rehearse is { } rehearse
                && await rehearse(cancellationToken) is { } wrong)
            {
                string remedy =
                    wrong.Remedy.Replace("nothing was sent", "only code was deployed", StringComparison.Ordinal);
                return (wrong with { Remedy = remedy, Code = ExitCode.Wrong }).Report(terminal);
            }

            if (!(await wallet.SendAsync(purpose, call, "try again", cancellationToken))
                .TryGet(out L1Receipt? receipt, out Refusal? refusal))
            {
                return refusal.Report(terminal);
            }

            transaction = receipt.TransactionHash;
        }

        if (isJson)
        {
            terminal.Json(new { id = action.Id?.ToString(), transaction = transaction.ToString() });
        }
        else
        {
            terminal.Say(action.Result);
            terminal.Say($"L1 transaction {transaction}");
        }

        return ExitCode.Right;
    }
}
