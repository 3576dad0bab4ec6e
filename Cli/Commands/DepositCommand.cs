using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud deposit</c>: funds from L1 to the L2, or a call there that no proposer can leave out.</summary>
internal static class DepositCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<Address?> token = new("--token")
        {
            Description = "An ERC-20 token, by its address on either chain (default: ETH). "
                + "The first deposit of any token deploys the bridge, which opens after a withdrawal's delay",
            CustomParser = OptionValues.Account,
        };
        AmountInput<string> amount = new(
            "Amount of ETH or tokens to deposit, such as 0.5; 0 for a call without funds",
            result => Ether.ReadOrTokens(result, token));
        Option<Address?> to = new("--to")
        {
            Description = "Recipient on the L2 (default: the paying account)",
            CustomParser = OptionValues.Receiver,
        };
        Option<string?> call = new("--call") { Description = "Calldata on the L2 in hex (default: none)" };
        Option<int?> gas = Gas();
        BridgeOptions options = new("Wait without a time limit for the result on the L2, and for the bridge to open");
        Command command = new(
            "deposit",
            "Deposits ETH or tokens on the L2, and can call a contract there as the paying L1 account. "
                + "Proposers have to include it. It is simulated first, and followed on the L2 for two minutes. "
                + $"The key comes from --keystore or {L1Options.PayerVariable}. Exit code 1: it failed on L1 or "
                + "the L2, or the bridge for tokens is not open yet; 2: the deposit was not sent; 4: it is sent, and "
                + "L1 does not show it yet.")
        {
            to, token, call, gas,
        };
        amount.AddTo(command);
        options.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(token) is not null && result.GetResult(call) is not null)
            {
                result.AddError("Give either --token or --call: tokens come without a call.");
            }
        });
        command.SetAction((arguments, cancellationToken) =>
        {
            if (ReadCalldata(terminal, arguments.GetValue(call)) is not { } payload)
            {
                return Task.FromResult(ExitCode.Unusable);
            }

            bool needsGateway = arguments.GetValue(token) is not null;
            return options.RunAsync(terminal, arguments, needsGateway, RunAsync, cancellationToken);

            async Task<int> RunAsync(BridgeSession session)
            {
                string number = amount.Of(arguments)!;
                Address receiver = arguments.GetValue(to) ?? session.Account;
                TimeSpan followFor = options.FollowFor(arguments);
                if (arguments.GetValue(token) is not { } erc20)
                {
                    UInt256 wei = TokenAmount.ToUnits(number, EtherAmount.Decimals)!.Value;
                    L2Message message =
                        new("the deposit", receiver, wei, payload, true, (ulong?)arguments.GetValue(gas));
                    return await DepositAsync(session, message, followFor, cancellationToken).ConfigureAwait(false);
                }

                return session.Rollup.Portal is { } portal
                    ? await new DepositTokensRun(session, portal, arguments.GetValue(options.Wait), followFor)
                        .RunAsync(erc20, number, receiver, cancellationToken).ConfigureAwait(false)
                    : session.Rollup.Lacks("a bridge for tokens").Report(terminal);
            }
        });
        return command;
    }

    /// <summary>The gas limit of a message on the L2.</summary>
    internal static Option<int?> Gas() => new("--gas")
    {
        Description = "Gas on the L2 (default: 1.5 times the gateway's estimate, at least 125000)",
        CustomParser = result => OptionValues.Number(result, InboxSender.BaseGas, InboxSender.MostGas),
    };

    /// <summary>Reads calldata.</summary>
    /// <param name="terminal">Where a refusal goes.</param>
    /// <param name="text">Hex digits; null for none.</param>
    /// <returns>Null where it is refused.</returns>
    internal static Bytes? ReadCalldata(Terminal terminal, string? text)
    {
        if (Hex.TryDecode(text ?? "0x", out byte[] payload))
        {
            return payload;
        }

        terminal.Fail($"--call is '{text}'", "give calldata as hex digits after 0x");
        return null;
    }

    private static async Task<int> DepositAsync(
        BridgeSession session, L2Message message, TimeSpan followFor, CancellationToken cancellationToken)
    {
        if (!session.SkipsChecks && !message.Value.IsZero
            && (await session.Rollup.CheckBackedAsync(cancellationToken).ConfigureAwait(false)
                ?? await session.Rollup.CheckProvingAsync(cancellationToken).ConfigureAwait(false)) is { } risk)
        {
            return risk.Report(session.Terminal);
        }

        if (!session.SkipsChecks && !message.Value.IsZero
            && await Receivers.CheckExistsAsync(session.L1, session.Gateway, message.To, cancellationToken)
                .ConfigureAwait(false) is { } absent)
        {
            return absent.Report(session.Terminal);
        }

        if (!(await new InboxSender(session).SendAsync(message, cancellationToken).ConfigureAwait(false))
            .TryGet(out QueuedMessage? queued, out Refusal? refusal))
        {
            return refusal.Report(session.Terminal);
        }

        string amount = EtherAmount.Text(message.Value);
        session.Say($"message {queued.Message.Index}: {amount} for {message.To}, "
            + $"in L1 transaction {queued.Receipt.TransactionHash}");
        Arrival arrival =
            await Arrival.FollowAsync(session, queued.Transaction, followFor, cancellationToken).ConfigureAwait(false);
        if (session.IsJson)
        {
            session.Terminal.Json(new
            {
                transaction = queued.Receipt.TransactionHash.ToString(),
                l2Transaction = queued.Transaction.ToString(),
                index = queued.Message.Index,
                to = message.To.ToString(),
                wei = message.Value.ToString(),
                gasUsed = queued.Receipt.GasUsed,
                l2Status = arrival.Status,
            });
        }

        return arrival.Report(
            session, message.Purpose, $"the {amount} are on the L2, with the sender {session.Account}");
    }
}
