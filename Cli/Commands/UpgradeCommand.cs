using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Governance;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud govern upgrade</c>, and the council's form of it.</summary>
internal static class UpgradeCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal, bool byCouncil)
    {
        Option<int?> chainId = new("--chain-id")
        {
            Description = "Chain id of the L2, where there is no data folder",
            CustomParser = static result => OptionValues.Number(result, 1, int.MaxValue),
        };
        Option<int?> window = new("--proof-window")
        {
            Description = "Epochs of the proof window, no fewer than now (default: "
                + (byCouncil ? "as now)" : "at least those of 7 days; on a development chain as now)"),
            CustomParser = static result => OptionValues.Number(result, 1, int.MaxValue),
        };
        Option<bool> codeOnly = new("--code-only")
        {
            Description = "Only deploy the code, which any key can, so that a multisig sends one small transaction",
        };
        RemedyOptions remedies = new();
        Command command = new GovernOptions(terminal).Sending(
            "upgrade",
            byCouncil
                ? "Deploys this release's code, and switches to it at once."
                : "Deploys this release's code, and schedules the switch to it as one change, by the owner.",
            (arguments, all, token) => all.Upgrades.PlanAsync(
                new UpgradeActions.Request(
                    (ulong?)arguments.GetValue(chainId),
                    (uint?)arguments.GetValue(window),
                    byCouncil ? new() : remedies.Read(arguments),
                    byCouncil,
                    arguments.GetValue(codeOnly)),
                token));
        Array.ForEach<Option>([chainId, window, codeOnly], command.Add);
        if (!byCouncil)
        {
            remedies.AddTo(command);
        }

        return command;
    }
}
