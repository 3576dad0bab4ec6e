using System.CommandLine;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud publish</c>: posts locked checkpoints on L1 in their proposers' place.</summary>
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
            $"Posts the locked checkpoints that L1 lacks, one by one. Anybody can do this. The data comes from a gateway or a follower, and is verified first. The key that signs and pays comes from --keystore or {L1Options.PayerVariable}. Exit code 1: one was not posted; 2: nothing was sent.")
        {
            url, payer.L1, rollup, data, payer.Keystore, payer.Password, json,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            Address contract = RollupOptions.Find(arguments.GetValue(rollup), arguments.GetRequiredValue(data)).Rollup;
            using Payer? paying = payer.Open(terminal, arguments);
            if (paying is null)
            {
                return ExitCode.Unusable;
            }

            using GatewayClient gateway = CommonOptions.Connect(arguments.GetRequiredValue(url));
            BacklogDrain drain = new(terminal, gateway, paying, contract, arguments.GetValue(json));
            return await drain.RunAsync(cancellationToken).ConfigureAwait(false);
        });
        return command;
    }
}
