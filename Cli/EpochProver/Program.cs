using Cloud.Cli;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Commands;
using Spectre.Console;

LineEnds.RemoveFromVariables();
args = LineEnds.RemoveFrom(args);

// The name under which cloud prove was released first. What was refused then ended with 1, whatever the reason.
return await CloudCommand.RunAsync(["prove", .. args], AnsiConsole.Console, Console.Out, Console.Error, TimeProvider.System) == ExitCode.Right ? 0 : 1;
