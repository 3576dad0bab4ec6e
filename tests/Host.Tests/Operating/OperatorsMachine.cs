using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Cli.Sites;
using Cloud.Harness;

namespace Cloud.Host.Tests.Operating;

/// <summary>An empty folder and a shell with the installed programs. It reads services as supervisors do.</summary>
internal sealed partial class OperatorsMachine : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("operator-").FullName;
    private readonly List<RunningProgram> _running = [];
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    internal OperatorsMachine()
    {
        // Each of these characters has a meaning in a unit, a compose file or a shell.
        Folder = Directory.CreateDirectory(Path.Combine(_root, "Bob's 100% $HOME")).FullName;
        Install("cloud", $"dotnet '{Launch.Cloud().Arguments[0]}'");
        Install("preconf-cloud", $"dotnet '{Launch.Node().Arguments[0]}'");
        Install("preconf-prover", $"node '{Checkout.PathOf("clients/prover/dist/cli.js")}' --workers 1");
        Variables["PATH"] = $"{_root}/bin:{Environment.GetEnvironmentVariable("PATH")}";

        void Install(string name, string command) =>
            Site.Write(Path.Combine(_root, "bin", name), $"#!/bin/sh\nexec {command} \"$@\"\n", isScript: true);
    }

    internal string Folder { get; }

    internal string Services => Path.Combine(Folder, "services");

    internal Dictionary<string, string> Variables { get; } = [];

    internal static void Need(params string[] programs) => Array.ForEach(programs, program => Assert.SkipUnless(
        Environment.GetEnvironmentVariable("PATH")!.Split(':').Any(one => File.Exists(Path.Combine(one, program))),
        $"{program} is not installed"));

    internal Launch Shell(string line) => new Launch("bash", ["-c", line]) { Folder = Folder }.With(Variables);

    /// <summary>Runs a line that must end with an exit code, and gives all that it wrote.</summary>
    internal async Task<string> RunAsync(string line, int expected = 0)
    {
        (int code, string output, string errors) = await Shell($"{line} </dev/null").RunAsync(_token);
        Assert.True(code == expected, $"{line} ended with {code}: {errors}{output}");
        return errors + output;
    }

    internal RunningProgram Start(Launch launch)
    {
        _running.Add(launch.Start());
        return _running[^1];
    }

    /// <summary>Ends all that was started, as a supervisor does.</summary>
    internal async Task StopAsync()
    {
        await Task.WhenAll(_running.Select(static one => one.StopAsync(TimeSpan.FromMinutes(1))));
        _running.ForEach(static one => TestContext.Current.TestOutputHelper?.WriteLine(one.Errors + one.Output));
        _running.ForEach(static one => one.Dispose());
        _running.Clear();
    }

    /// <summary>The units that systemd accepts and that the start script enables, by their services' names.</summary>
    internal async Task<Dictionary<string, Launch>> ReadUnitsAsync(string rollup)
    {
        Assert.Equal("", await RunAsync("systemd-analyze verify services/*.service"));
        string enabled = File.ReadLines(Path.Combine(Services, "start.sh"))
            .Single(static line => line.StartsWith("systemctl enable ", StringComparison.Ordinal));
        return enabled.Split(' ')[2..].ToDictionary(unit => unit[$"preconf-{rollup}-".Length..^8], unit =>
        {
            ILookup<string, string> keys = File.ReadLines(Path.Combine(Services, unit))
                .Select(static line => line.Replace("%%", "%", StringComparison.Ordinal).Split('=', 2))
                .ToLookup(static pair => pair[0], static pair => pair[^1]);
            string[] words = WordsOf(keys["ExecStart"].Single().Replace("$$", "$", StringComparison.Ordinal));
            return new Launch(words[0], words[1..]) { Folder = keys["WorkingDirectory"].Single() }.With(
                File.ReadLines(keys["EnvironmentFile"].Single()).Where(static line => !line.StartsWith('#'))
                    .Select(static line => (line.Split('=')[0], WordsOf(line).Single())));
        });
    }

    /// <summary>The containers that Compose would start, with this machine's programs for those of images.</summary>
    internal async Task<Dictionary<string, Launch>> ReadContainersAsync()
    {
        // Compose itself fails in a working folder with a percent sign.
        string config =
            await RunAsync("cd / && docker-compose --file \"$OLDPWD/services/compose.yaml\" config --format json");

        // Compose prints a dollar sign as a file must have it.
        JsonElement file = JsonElement.Parse(config.Replace("$$", "$", StringComparison.Ordinal));
        return file.GetProperty("services").EnumerateObject().ToDictionary(static one => one.Name, one =>
        {
            string program = one.Value.GetProperty("entrypoint").EnumerateArray().Last().GetString() switch
            {
                "/program/dist/cli.js" => "preconf-prover",
                "alertmanager" => "prometheus-alertmanager",
                var path => Path.GetFileNameWithoutExtension(path)!,
            };
            string folder = one.Value.GetProperty("working_dir").GetString()!;
            string[] words = one.Value.GetProperty("command").Deserialize<string[]>()!;
            string[] mounts =
                [.. one.Value.GetProperty("volumes").EnumerateArray().Select(each => $"{each.GetProperty("target")}")];
            Assert.Empty(words.Where(Path.IsPathRooted).Append(folder).Except(mounts));
            Assert.DoesNotContain(Folder, mounts);
            Dictionary<string, string> variables = one.Value.TryGetProperty("environment", out JsonElement set)
                ? set.Deserialize<Dictionary<string, string>>()!
                : [];
            variables["PATH"] = Variables["PATH"];
            return new Launch(program, words) { Folder = folder }.With(variables);
        });
    }

    public void Dispose()
    {
        // What a script has started is killed with it.
        _running.Where(static one => !one.HasEnded).ToList().ForEach(static one => one.Process.Kill(true));
        _running.ForEach(static one => one.Dispose());
        foreach (string log in Directory.GetFiles(Folder, "*.log", SearchOption.AllDirectories)
            .Where(log => Path.GetDirectoryName(log) == Services))
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{log}:\n{File.ReadAllText(log)}");
        }

        HostProcess.DeleteFolder(_root);
    }

    private static string[] WordsOf(string line) =>
        [.. Quoted().Matches(line).Select(static word => Escaped().Replace(word.Groups[1].Value, "$1"))];

    [GeneratedRegex("""
        "((?:[^"\\]|\\.)*)"
        """)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escaped();
}
