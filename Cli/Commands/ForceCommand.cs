using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud force</c>: a transaction on the L2 that no proposer can leave out.</summary>
internal static class ForceCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Argument<Address?> to = new("to")
        {
            Description = "Target address on the L2",
            CustomParser = OptionValues.Receiver,
        };
        Option<UInt256?> value = new("--amount", "--value")
        {
            Description = "ETH to send from the account's L2 balance (default: 0)",
            CustomParser = Ether.Read,
        };
        Option<string?> call = new("--call") { Description = "Calldata in hex (default: none)" };
        Option<int?> gas = DepositCommand.Gas();
        BridgeOptions options = new("Wait without a time limit for the result on the L2");
        Command command = new(
            "force",
            "Sends an L2 transaction through L1, so that no proposer can censor it: the contract accepts no "
                + "checkpoint that skips it for long. It needs no gateway; with one, it is simulated first and "
                + $"followed for two minutes. The key comes from --keystore or {L1Options.PayerVariable}. "
                + "Exit code 1: it failed on L1 or the L2; 2: nothing was sent; 4: it is sent, and L1 does not show "
                + "it yet.")
        {
            to, value, call, gas,
        };
        options.AddTo(command);
        command.SetAction((arguments, cancellationToken) =>
        {
            if (DepositCommand.ReadCalldata(terminal, arguments.GetValue(call)) is not { } payload)
            {
                return Task.FromResult(ExitCode.Unusable);
            }

            L2Message message = new(
                "the transaction",
                arguments.GetValue(to)!.Value,
                arguments.GetValue(value) ?? default,
                payload,
                IsDeposit: false,
                (ulong?)arguments.GetValue(gas))
            {
                MayLackFunds = true,
            };
            return options.RunAsync(
                terminal,
                arguments,
                needsGateway: false,
                session => ForceAsync(session, message, options.FollowFor(arguments), cancellationToken),
                cancellationToken);
        });
        return command;
    }

    private static async Task<int> ForceAsync(
        BridgeSession session, L2Message message, TimeSpan followFor, CancellationToken cancellationToken)
    {
        if (!session.Rollup.Deployed.Contract.HasPortal)
        {
            return session.Rollup.Lacks("forced transactions").Report(session.Terminal);
        }

        UInt256 slots = await session.L1.ReadAsync(session.Rollup.Address, RollupAbi.ForcedAfter, cancellationToken)
            .ConfigureAwait(false);
        if (!(await new InboxSender(session).SendAsync(message, cancellationToken).ConfigureAwait(false))
            .TryGet(out QueuedMessage? queued, out Refusal? refusal))
        {
            return refusal.Report(session.Terminal);
        }

        session.Say($"message {queued.Message.Index}: after {slots} slots no checkpoint can skip it");
        Arrival arrival =
            await Arrival.FollowAsync(session, queued.Transaction, followFor, cancellationToken).ConfigureAwait(false);
        if (session.IsJson)
        {
            session.Terminal.Json(new
            {
                transaction = queued.Transaction.ToString(),
                index = queued.Message.Index,
                sender = queued.Message.Sender.ToString(),
                forcedAfter = (ulong)slots,
                l2Status = arrival.Status,
            });
        }

        return arrival.Report(session, message.Purpose, "the account's funds on the L2 have not moved");
    }
}
