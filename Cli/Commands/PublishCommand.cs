using System.CommandLine;
using System.Text.Json;
using Cloud.Cli.CommandLine;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.L1;
using Cloud.Settlement.LatePublishing;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud publish</c>: posts a locked checkpoint on L1 in its proposer's place.</summary>
internal static class PublishCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<string> url = CommonOptions.Url();
        PayerOptions payer = new();
        Option<Address?> rollup = RollupOptions.Rollup();
        Option<DirectoryInfo> data = RollupOptions.Data();
        Option<bool> json = CommonOptions.Json();
        Command command = new(
            "publish",
            $"Posts the next locked checkpoint to L1 if its proposer has not. Anybody can do this. The data comes from a gateway and is verified first. The key that signs and pays comes from --keystore or {L1Options.PayerVariable}. Exit code 1: L1 rejected it; 2: nothing was sent.")
        {
            url, payer.L1, rollup, data, payer.Keystore, payer.Password, json,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            if (RollupOptions.Find(terminal, arguments.GetValue(rollup), arguments.GetRequiredValue(data))?.Rollup is not { } contract)
            {
                return CloudCommand.Unusable;
            }

            using Payer? paying = payer.Open(terminal, arguments);
            if (paying is null)
            {
                return CloudCommand.Unusable;
            }

            using GatewayClient? gateway = CommonOptions.Connect(terminal, arguments.GetRequiredValue(url));
            if (gateway is null)
            {
                return CloudCommand.Unusable;
            }

            (JsonElement? document, string? refusal) = await gateway.GetAsync("late-publication", cancellationToken).ConfigureAwait(false);
            if (document is not { } answer)
            {
                terminal.Fail(refusal!, GatewayClient.UnreachableRemedy);
                return CloudCommand.Unusable;
            }

            if (answer.GetProperty("publication").GetString() is not { } encoded)
            {
                terminal.Console.WriteLine("nothing is missing on L1");
                return CloudCommand.Right;
            }

            if (!Hex.TryDecode(encoded, out byte[] bytes) || LatePublication.Decode(bytes) is not { } publication || publication.Checkpoint.Lock.Context is var context && context.Rollup != contract)
            {
                terminal.Fail($"the gateway gives no checkpoint of the rollup {contract}", "name another gateway with --url, or the rollup that it serves with --rollup");
                return CloudCommand.Unusable;
            }

            L1Client client = new(paying.Rpc);
            if (await L1Options.OpenAsync(terminal, client, paying.Key, cancellationToken).ConfigureAwait(false) is not { } sender)
            {
                return CloudCommand.Unusable;
            }

            ContractCallOutcome outcome = await new LockedCheckpointPoster(new ContractCaller(sender, client, contract), paying.Key, context).PostAsync(publication, cancellationToken).ConfigureAwait(false);
            return Report(terminal, publication.Checkpoint.Header, outcome, arguments.GetValue(json));
        });
        return command;
    }

    private static int Report(Terminal terminal, CheckpointHeader header, ContractCallOutcome outcome, bool isJson)
    {
        switch (outcome)
        {
            case ContractCallOutcome.Mined { Receipt: { } receipt } when isJson:
                terminal.Json(new { slot = header.Slot, checkpoint = header.Hash.ToString(), transaction = receipt.TransactionHash.ToString(), gasUsed = receipt.GasUsed });
                return CloudCommand.Right;
            case ContractCallOutcome.Mined { Receipt: { } receipt }:
                terminal.Console.WriteLine($"the checkpoint of slot {header.Slot} is on L1: transaction {receipt.TransactionHash}");
                return CloudCommand.Right;
            case ContractCallOutcome.Refused refused:
                terminal.Fail($"the checkpoint of slot {header.Slot} cannot be posted: {refused.Reason}", $"nothing was sent; somebody else may have posted it, check with {Launcher.Cli} status");
                return CloudCommand.Wrong;
            case ContractCallOutcome.Delayed delayed:
                terminal.Fail(delayed.Reason, "try again; what is on L1 already is never posted twice");
                return CloudCommand.Wrong;
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }
}
