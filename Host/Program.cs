using System.CommandLine;
using System.CommandLine.Invocation;
using Cloud.Cli.CommandLine;
using Cloud.Host;
using Cloud.L1.JsonRpc;
using Cloud.Legacy;
using Cloud.Silo;
using Cloud.Silo.Runtime;

LineEnds.RemoveFromVariables();
HomePaths.ExpandInVariables();
args = [.. LineEnds.RemoveFrom(args).Select(HomePaths.Expand)];
LoopbackBypass.Install();
OlderContracts.Register();
if (SecretUrls.Find(args) is var (secret, instead))
{
    return Refuse(secret, instead, 2);
}

RunCommand command = new();
SettingsHelp.AddTo(command);
IConfiguration? file = null;
command.SetAction((arguments, cancellationToken) => RepairingRun.RunAsync(command.Read(arguments) with { Settings = file }, cancellationToken));
ParseResult parsed = command.ParseLiterally(args);
if (parsed.Errors is [var mistake, ..])
{
    return Refuse(mistake.Message, "see --help", 2);
}

// Help and version need no settings.
if (parsed.Action is AsynchronousCommandLineAction)
{
    SettingReading reading = SettingSources.Complete(command, args, Environment.GetEnvironmentVariable);
    if (reading is not SettingReading.Complete settings)
    {
        SettingReading.Refused refused = (SettingReading.Refused)reading;
        return Refuse(refused.What, refused.Remedy, 1);
    }

    parsed = command.ParseLiterally(settings.Arguments);
    file = settings.File;
    if (parsed.Errors is [var wrong, ..])
    {
        return Refuse(settings.Explain(wrong.Message), "see --help", 1);
    }
}

RuntimeTuning? tuning = null;
try
{
    if (parsed.Action is AsynchronousCommandLineAction)
    {
        tuning = RuntimeTuning.Start(Preflight.WithVariables(file), TimeProvider.System);
    }
}
catch (RollupStartException wrong)
{
    return Refuse(wrong.What, wrong.Remedy, 1);
}

using (tuning)
{
    return await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
}

static int Refuse(string what, string remedy, int code)
{
    Console.Error.WriteLine($"error: {what}");
    Console.Error.WriteLine($"       {remedy}");
    return code;
}
