using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Cloud.Silo.Hosting;

namespace Cloud.Host;

/// <summary>Lists the settings of silo and gateway after the options.</summary>
internal sealed class SettingsHelp(HelpAction options) : SynchronousCommandLineAction
{
    /// <summary>Puts it in the place of the usual help.</summary>
    public static void AddTo(Command command)
    {
        HelpOption help = command.Options.OfType<HelpOption>().Single();
        help.Action = new SettingsHelp((HelpAction)help.Action!);
    }

    /// <inheritdoc/>
    public override int Invoke(ParseResult parseResult)
    {
        int code = options.Invoke(parseResult);
        TextWriter output = parseResult.InvocationConfiguration.Output;
        output.WriteLine("Settings of silo and gateway, with their defaults. They come from a file (--config), or from variables: Gateway__Rpc__MaxBatch. docs/reference/settings.md says what each does.");
        foreach (HostSetting setting in HostSettings.Defaults)
        {
            output.WriteLine($"  {setting.Name,-42} {setting.Value}");
        }

        return code;
    }
}
