using Cloud.Cli.CommandLine;
using Cloud.Cli.Commands;
using Cloud.L1.JsonRpc;
using Spectre.Console;

LineEnds.RemoveFromVariables();
HomePaths.ExpandInVariables();
args = [.. LineEnds.RemoveFrom(args).Select(HomePaths.Expand)];
LoopbackBypass.Install();
if (Console.IsOutputRedirected)
{
    // Lines for other programs are not folded.
    AnsiConsole.Profile.Width = 4096;

    // CI services and some terminals say that they know colours, also where a file or a pipe gets them.
    AnsiConsole.Profile.Capabilities.Ansi = false;
    AnsiConsole.Profile.Capabilities.ColorSystem = ColorSystem.NoColors;
}

TextReader? person = Console.IsInputRedirected ? null : Console.In;
return await CloudCommand.RunAsync(args, AnsiConsole.Console, Console.Out, Console.Error, TimeProvider.System, person);
