using Cloud.Cli.CommandLine;
using Cloud.Cli.Commands;
using Spectre.Console;

LineEnds.RemoveFromVariables();
args = LineEnds.RemoveFrom(args);
if (Console.IsOutputRedirected)
{
    // Lines for other programs are not folded.
    AnsiConsole.Profile.Width = 4096;

    // CI services and some terminals say that they know colours, also where a file or a pipe gets them.
    AnsiConsole.Profile.Capabilities.Ansi = false;
    AnsiConsole.Profile.Capabilities.ColorSystem = ColorSystem.NoColors;
}

return await CloudCommand.RunAsync(args, AnsiConsole.Console, Console.Out, Console.Error, TimeProvider.System);
