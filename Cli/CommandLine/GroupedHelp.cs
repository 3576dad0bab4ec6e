using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Cloud.Cli.CommandLine;

/// <summary>The program's help: its commands by who uses them, one line each. A command keeps its own help.</summary>
internal sealed class GroupedHelp(HelpAction ofCommand, GroupedHelp.Group[] groups) : SynchronousCommandLineAction
{
    /// <inheritdoc/>
    public override bool ClearsParseErrors => true;

    /// <summary>Makes the root of the groups' commands, with this help.</summary>
    public static RootCommand CreateRoot(string description, params Group[] groups)
    {
        RootCommand root = new(description);
        foreach ((Command command, _) in groups.SelectMany(static group => group.Commands))
        {
            root.Add(command);
        }

        HelpOption help = root.Options.OfType<HelpOption>().Single();
        help.Action = new GroupedHelp((HelpAction)help.Action!, groups);
        return root;
    }

    /// <inheritdoc/>
    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root)
        {
            return ofCommand.Invoke(parseResult);
        }

        TextWriter output = parseResult.InvocationConfiguration.Output;
        output.WriteLine($"Description:\n  {root.Description}\n\nUsage:\n  {root.Name} [command] [options]");
        int width = root.Subcommands.Max(static command => command.Name.Length);
        foreach (Group group in groups)
        {
            output.WriteLine($"\n{group.Title}:");
            foreach ((Command command, string summary) in group.Commands)
            {
                output.WriteLine($"  {command.Name.PadRight(width)}  {summary}");
            }
        }

        output.WriteLine("""

            Options:
              -?, -h, --help  Show this help; after a command, its options and exit codes
              --version       Show the version
            """);
        return 0;
    }

    /// <summary>The commands of one kind of user.</summary>
    /// <param name="Title">Who uses them.</param>
    /// <param name="Commands">Each with a summary of at most 60 characters.</param>
    internal sealed record Group(string Title, (Command Command, string Summary)[] Commands);
}
