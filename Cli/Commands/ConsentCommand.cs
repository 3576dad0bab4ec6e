using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud validator consent</c>: lets another operator's deployment register a validator.</summary>
internal static class ConsentCommand
{
    public static Command Create(Terminal terminal)
    {
        Option<Address?> rollup = new("--rollup")
        {
            Description = "Address that the rollup will have",
            Required = true,
            CustomParser = OptionValues.Account,
        };
        Option<ulong?> chainId = new("--chain-id")
        {
            Description = "Chain id of the L2",
            Required = true,
            CustomParser = OptionValues.Quantity,
        };
        Option<Address?> withdrawer = new("--withdrawer")
        {
            Description = "Account that can start the exit and gets the stake back",
            Required = true,
            CustomParser = OptionValues.Receiver,
        };
        Option<DirectoryInfo> data = RollupOptions.Data();
        Option<FileInfo?> password = KeyOptions.PasswordFile();
        ValidatorKeyOptions keys = new(terminal, data, password);
        Command command = new(
            "consent",
            "Signs a validator's registration, for --consent of a deployment that names it with --validator. That "
                + "deployment prints the values, and pays the stake. Nothing is sent.")
        {
            rollup, chainId, withdrawer, data, password,
        };
        keys.AddTo(command);
        command.SetAction(async (arguments, token) =>
        {
            using HttpClient? http = keys.Connect(arguments);
            if (http is null || await keys.ReadAsync(arguments, http, [], token).ConfigureAwait(false) is not { } found)
            {
                return ExitCode.Unusable;
            }

            if (found.Length == 0)
            {
                terminal.Fail("no validator's key is named", "give --key, or --signer with --address");
                return ExitCode.Unusable;
            }

            byte[] message = RollupDigests.Registration(
                arguments.GetValue(chainId)!.Value,
                arguments.GetValue(rollup)!.Value,
                arguments.GetValue(withdrawer)!.Value);
            foreach (IL1Signer key in found)
            {
                SigningOutcome outcome = await key.SignAsync(message, token).ConfigureAwait(false);
                if (outcome is not SigningOutcome.Signed { Signature: var consent })
                {
                    terminal.Fail(((SigningOutcome.Failed)outcome).Message, "check the signer, and try again");
                    return ExitCode.Unusable;
                }

                terminal.Say(Hex.Encode(consent.ToArray()));
            }

            return ExitCode.Right;
        });
        return command;
    }
}
