using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Cli;
using Cloud.Cli.Commands;
using Cloud.Duties.Alarms;
using Cloud.Harness;
using Cloud.Silo.Hosting;
using Spectre.Console;
using static Cloud.Host.Tests.Reference.ReferencePage;

namespace Cloud.Host.Tests.Reference;

/// <summary>The pages of docs/reference say what the program has. scripts/reference.sh rewrites them.</summary>
public sealed partial class ReferenceTests
{
    [Fact]
    public void The_settings_are_current()
    {
        ReferencePage page = new("settings.md");
        foreach (IGrouping<string, HostSetting> section in
            HostSettings.Defaults.GroupBy(static setting => setting.Name[..setting.Name.LastIndexOf(':')]))
        {
            page.SetTable(section.Key, ["setting", "default", "meaning"], section.Select(setting => new[]
            {
                $"`{setting.Name[(section.Key.Length + 1)..]}`",
                setting.Name == "Gateway:Rpc:MaxConcurrentCalls" ? "number of CPUs" : setting.Value,
                null,
            }));
        }

        page.Check();
    }

    [Fact]
    public void The_commands_are_current()
    {
        ReferencePage page = new("commands.md");
        Terminal terminal = new(AnsiConsole.Console, TextWriter.Null, TextWriter.Null, TimeProvider.System);
        page.SetSections(string.Join('\n', Sections(new RunCommand(), "preconf-cloud")
            .Concat(Sections(CloudCommand.Create(terminal), "cloud"))));
        page.Check();
    }

    /// <summary>The tests of API keys call each route, and compare the answers with who may call it.</summary>
    [Fact]
    public void The_routes_are_current()
    {
        ReferencePage page = new("routes.md");
        Set("Routes of a rollup", "Gateway/Status/status.openapi.json", "Gateway/Operators/operator.openapi.json");
        Set("Routes of a process with many rollups", "Fleet/fleet.openapi.json");
        page.Check();

        void Set(string heading, params string[] documents)
        {
            string?[][] described =
            [
                .. from document in documents
                   let api = JsonElement.Parse(File.ReadAllText(Path.Combine(Checkout.Root, document)))
                   from path in api.GetProperty("paths").EnumerateObject()
                   from method in path.Value.EnumerateObject()
                   where method.Name != "parameters"
                   select new[]
                   {
                       $"`{method.Name.ToUpperInvariant()} {path.Name}`",
                       null,
                       Cell(method.Value.GetProperty("summary").GetString()),
                   },
            ];

            // JSON-RPC, streams and metrics are in no OpenAPI document.
            string?[][] others =
            [
                .. page.Rows(heading).Values.Where(row =>
                    !row[0].Contains("/v1/", StringComparison.Ordinal) && described.All(known => known[0] != row[0])),
            ];
            page.SetTable(heading, ["route", "who may call it", "what it does"], [.. others, .. described]);
        }
    }

    [Fact]
    public void The_alarms_are_current()
    {
        const BindingFlags Statics = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        AlarmKind[] kinds =
        [
            .. from project in ProductFolders()
               where File.Exists(Path.Combine(AppContext.BaseDirectory, $"Cloud.{Path.GetFileName(project)}.dll"))
               from type in Assembly.Load($"Cloud.{Path.GetFileName(project)}").GetTypes()
               from field in type.GetFields(Statics)
               where field.FieldType == typeof(AlarmKind)
               select (AlarmKind)field.GetValue(null)!,
        ];
        ReferencePage page = new("alarms.md");
        foreach (IGrouping<AlarmSeverity, AlarmKind> group in kinds.Distinct().GroupBy(static kind => kind.Severity))
        {
            page.SetTable(
                group.Key == AlarmSeverity.NotReady ? "Unavailable" : "Degraded",
                ["alarm", "raised when", "remedy"],
                group.OrderBy(static kind => kind.Name, StringComparer.Ordinal)
                    .Select(static kind => new[] { $"`{kind.Name}`", null, Cell(kind.Remedy) }));
        }

        page.Check();
    }

    /// <summary>From the sources, since no one process has every instrument.</summary>
    [Fact]
    public void The_metrics_are_current()
    {
        ReferencePage page = new("metrics.md");
        IEnumerable<string?[]> rows =
            from project in ProductFolders()
            from file in Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
            from Match call in Instrument().Matches(File.ReadAllText(file))
            let maker = call.Groups["maker"].Value
            where maker != "SetTag"
            let type = maker switch
            {
                "CreateCounter" or "CreateObservableCounter" => "counter",
                "CreateHistogram" => "histogram",
                _ => "gauge",
            }
            let unit = maker == "Seconds" ? "s" : call.Groups["unit"].Value
            let name = call.Groups["name"].Value.Replace('.', '_')
                + unit switch { "s" => "_seconds", "By" => "_bytes", _ => "" }
                + (type == "counter" ? "_total" : "")
            select new[] { $"`{name}`", type, null, null };
        page.SetTable(
            "Metrics",
            ["metric", "type", "labels", "meaning"],
            rows.DistinctBy(static row => row[0]).OrderBy(static row => row[0], StringComparer.Ordinal));
        page.Check();
    }

    private static IEnumerable<string> ProductFolders() => Directory.EnumerateDirectories(Checkout.Root)
        .Concat(Directory.EnumerateDirectories(Path.Combine(Checkout.Root, "Core")))
        .Where(static folder => Directory.EnumerateFiles(folder, "*.csproj").Any());

    private static IEnumerable<string> Sections(System.CommandLine.Command command, string name)
    {
        string[][] rows =
        [
            .. command.Arguments.Where(static argument => !argument.Hidden).Select(static argument =>
                new[] { $"`{argument.Name.ToUpperInvariant()}`", "", Cell(argument.Description) }),
            .. command.Options.Where(static option => option is not (HelpOption or VersionOption) && !option.Hidden)
                .Select(static option => new[] { NamesOf(option), DefaultOf(option), Cell(option.Description) }),
        ];
        string table = rows.Length == 0 ? "" : $"\n{TableOf(["argument", "default", "meaning"], rows)}";
        return command.Subcommands.Where(static inner => !inner.Hidden)
            .OrderBy(static inner => inner.Name, StringComparer.Ordinal)
            .SelectMany(inner => Sections(inner, $"{name} {inner.Name}"))
            .Prepend($"## {name}\n\n{Cell(command.Description)}\n{table}");
    }

    private static string NamesOf(Option option) =>
        string.Join(", ", option.Aliases.Prepend(option.Name).Select(static name => $"`{name}`"));

    /// <summary>A default that the description gives is left out, since it can depend on the environment.</summary>
    private static string DefaultOf(Option option) => option switch
    {
        { Required: true } => "required",
        { HasDefaultValue: false } => "",
        { Description: { } text } when text.Contains("(default:", StringComparison.Ordinal) => "",
        _ => option.GetDefaultValue() is not (null or false) and var value
            ? Cell(Convert.ToString(value, CultureInfo.InvariantCulture))
            : "",
    };

    [GeneratedRegex("""(?<maker>\w+)(<\w+>)?\(\s*"(?<name>preconf\.[a-z_.]+)",([^";]*"(?<unit>s|By)")?""")]
    private static partial Regex Instrument();
}
