using System.CommandLine;
using System.CommandLine.Parsing;
using Cloud.Cli.Funds;
using Cloud.Cli.Governance;
using Cloud.Deployment.Governance;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud govern</c>: the changes that a rollup's owner makes, and its guardian's pause.</summary>
internal static class GovernCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal) => new(
        "govern", "Shows, schedules, cancels and executes changes of a rollup, and pauses its payouts.")
    {
        Show(terminal),
        ScheduleCommand.Create(terminal),
        UpgradeCommand.Create(terminal, byCouncil: false),
        ScheduleCommand.CreateForCouncil(terminal),
        WithId(terminal, "cancel", "Cancels a scheduled change, by the owner.", static (all, id) => all.Cancel(id)),
        WithId(
            terminal,
            "execute",
            "Executes a change whose delay is over. Any key may pay for it.",
            static (all, id) => all.Execute(id)),
        new GovernOptions(terminal).Sending(
            "pause",
            "Stops all payouts on L1 for a limited time, by the guardian. The chain and its deposits go on.",
            static (_, all, _) => Task.FromResult(all.Pause())),
        new GovernOptions(terminal).Sending(
            "unpause", "Ends a pause early, by the guardian.", static (_, all, _) => Task.FromResult(all.Unpause())),
        LimitSeats(terminal),
    };

    private static Command LimitSeats(Terminal terminal)
    {
        Argument<int?> count = ScheduleCommand.SeatCount();
        Command command = new GovernOptions(terminal).Sending(
            "limit-seats",
            "Takes the sending key off the allow-list at once, and leaves it a number of validators to register.",
            (typed, all, _) => Task.FromResult(all.LimitSeats((ulong)typed.GetValue(count)!.Value)));
        command.Arguments.Add(count);
        return command;
    }

    private static Command Show(Terminal terminal)
    {
        GovernOptions options = new(terminal);
        Command command = options.Reading(
            "show",
            "Shows owner, delay, guardian, council, pause, provers, standby, terms, forks, vetoes and scheduled "
                + "changes. Exit code 2: they cannot be read.");
        command.SetAction((arguments, token) => options.ReadAsync(
            arguments,
            async (rollup, state) =>
            {
                GovernanceDetails details =
                    await new GovernanceReader(rollup.L1.Client, rollup.Address).ReadDetailsAsync(state.Block, token);
                if (arguments.GetValue(options.Json))
                {
                    terminal.Json(GovernReport.Document(state, details));
                }
                else
                {
                    GovernReport.Lines(state, details).ToList().ForEach(terminal.Say);
                }

                return ExitCode.Right;
            },
            token));
        return command;
    }

    private static Command WithId(
        Terminal terminal, string name, string description, Func<GovernActions, Hash256, Checked<GovernAction>> plan)
    {
        Argument<Hash256> id = new("id")
        {
            Description = "The change's id, as schedule and show print it",
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = ReadId,
        };
        Command command = new GovernOptions(terminal).Sending(
            name, description, (arguments, all, _) => Task.FromResult(plan(all, arguments.GetValue(id))));
        command.Arguments.Add(id);
        return command;
    }

    private static Hash256 ReadId(ArgumentResult result)
    {
        if (!Hash256.TryParse(result.Tokens[0].Value, null, out Hash256 id))
        {
            result.AddError($"id is '{result.Tokens[0].Value}'; it is 0x and 64 hex digits.");
        }

        return id;
    }
}
