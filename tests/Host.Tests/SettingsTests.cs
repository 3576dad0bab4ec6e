using System.Collections.Immutable;
using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cloud.Silo.Hosting;
using Cloud.Silo.Keys;
using Microsoft.Extensions.Configuration;

namespace Cloud.Host.Tests;

public sealed class SettingsTests : IDisposable
{
    /// <summary>A value of each option that is not its default.</summary>
    private static readonly Dictionary<string, string> Values = new()
    {
        ["--data"] = "/tmp/elsewhere",
        ["--rollups"] = "/tmp/rollups",
        ["--follow"] = "http://one.example,https://key@two.example/bakery",
        ["--join"] = "http://one.example",
        ["--rollup"] = "0x00000000000000000000000000000000000000c0",
        ["--builder"] = "http://builder.example:8551",
        ["--builder-secret"] = "/tmp/jwt.hex",
        ["--second-prover"] = "true",
        ["--listen"] = "http://127.0.0.1:9000",
        ["--l1"] = "http://one.example,http://two.example/key",
        ["--realistic-l1"] = "true",
        ["--dev"] = "true",
        ["--l1-beacon"] = "http://beacon.example,http://second.example",
        ["--blobs"] = "/tmp/blobs",
        ["--password-file"] = "/tmp/password",
        ["--committee"] = "48",
        ["--profile"] = "Sequential",
        ["--slot"] = "36s",
        ["--chunk"] = "6s",
        ["--l1-block"] = "12s",
        ["--proof-window"] = "4",
        ["--max-gas"] = "300",
        ["--max-data"] = "50",
        ["--max-blobs"] = "6",
        ["--max-backlog"] = "10m",
        ["--ingest"] = "certified",
        ["--batch-interval"] = "100ms",
        ["--batch-signatures"] = "bls",
        ["--l1-reserve"] = "24s",
        ["--flashblock"] = "100ms",
        ["--demo"] = "true",
        ["--duration"] = "2m",
        ["--tps"] = "7",
        ["--programs"] = "1",
        ["--report"] = "/tmp/report.json",
    };

    /// <summary>Text in quotes with a space: no key of the configuration, but for people.</summary>
    private static readonly Regex Sentences = new("\"[^\"\n]* [^\"\n]*\"", RegexOptions.Compiled);
    private static readonly Regex Names = new(@"(?<![\w{.:])[A-Z][A-Za-z0-9]+(:[A-Z][A-Za-z0-9]+)+\b", RegexOptions.Compiled);

    private readonly string _folder = Directory.CreateTempSubdirectory("settings-").FullName;

    private string FileName => Path.Combine(_folder, "settings.json");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Every_option_is_read_alike_from_the_command_line_a_variable_and_a_file()
    {
        foreach (Option option in new RunCommand().Options.Where(option => option is not (HelpOption or VersionOption) && option.Name != "--config"))
        {
            string value = Values[option.Name];
            string usual = Read([], _ => null);
            string given = Read([$"{option.Name}={value}"], _ => null);
            Assert.NotEqual(usual, given);
            Assert.Equal(given, Read([], name => name == SettingSources.VariableOf(option.Name) ? $" {value}\n" : null));
            File.WriteAllText(FileName, new JsonObject { [option.Name[2..]] = value }.ToJsonString());
            Assert.Equal(given, Read(["--config", FileName], _ => null));
            Assert.Equal(given, Read([], name => name == "PRECONF_CONFIG" ? FileName : null));
        }
    }

    [Fact]
    public void The_command_line_counts_before_a_variable_and_that_before_the_file()
    {
        File.WriteAllText(FileName, """{ "tps": 1, "committee": 1, "slot": "1s" }""");
        string read = Read(["--config", FileName, "--tps", "3"], name => name is "PRECONF_TPS" or "PRECONF_COMMITTEE" ? "2" : null);
        Assert.Equal(Read(["--tps", "3", "--committee", "2", "--slot", "1s"], _ => null), read);
    }

    [Fact]
    public void Every_setting_of_silo_and_gateway_is_bound_from_a_file_and_from_a_variable()
    {
        ImmutableArray<HostSetting> defaults = HostSettings.Defaults;
        Assert.Contains(new HostSetting("Gateway:Rpc:MaxBatch", "1000"), defaults);
        foreach (HostSetting setting in defaults)
        {
            string other = OtherThan(setting);
            string variable = setting.Name.Replace(":", "__", StringComparison.Ordinal);
            Environment.SetEnvironmentVariable($"SETTINGS_TEST_{variable}", other);
            foreach (IConfiguration configuration in (IConfiguration[])[
                new ConfigurationBuilder().AddInMemoryCollection([new(setting.Name, other)]).Build(), new ConfigurationBuilder().AddEnvironmentVariables("SETTINGS_TEST_").Build()])
            {
                Assert.Null(HostSettings.FindUnknown(configuration));
                HostSetting[] implied =
                    setting.Name == "Silo:StorageConnection" ? [new("Silo:GrainStorage", "PostgreSql")] : [];
                Assert.Equal(
                    [.. implied, setting with { Value = other }],
                    HostSettings.ValuesIn(configuration).Except(defaults));
            }

            Environment.SetEnvironmentVariable($"SETTINGS_TEST_{variable}", null);
        }
    }

    [Theory]
    [InlineData("""{ "comittee": 4 }""", "comittee is no setting; committee is.")]
    [InlineData("""{ "Gateway": { "Rpc": { "MaxBatsh": 4 } } }""", "Gateway:Rpc:MaxBatsh is no setting; Gateway:Rpc:MaxBatch is.")]
    [InlineData("""{ "Gateway": { "Webhooks": { "Hooks": [{ "Id": "a", "Ulr": "b" }] } } }""", "Gateway:Webhooks:Hooks:0:Ulr is no setting; Gateway:Webhooks:Hooks:0:Url is.")]
    [InlineData("""{ "tps": 1, """, "line")]
    public void A_file_that_would_be_read_in_part_is_refused_and_says_why(string text, string sentence)
    {
        File.WriteAllText(FileName, text);
        SettingReading.Refused refused = Assert.IsType<SettingReading.Refused>(SettingSources.Complete(new RunCommand(), ["--config", FileName], _ => null));
        Assert.StartsWith(FileName, refused.What, StringComparison.Ordinal);
        Assert.Contains(sentence, refused.What, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void A_file_may_hold_web_hooks()
    {
        File.WriteAllText(FileName, """{ "Gateway": { "Webhooks": { "Hooks": [{ "Id": "a", "Url": "b", "Secret": "c", "Types": ["tip", "slot"] }, { "Id": "d" }] } } }""");
        Assert.IsType<SettingReading.Complete>(SettingSources.Complete(new RunCommand(), ["--config", FileName], _ => null));
    }

    [Fact]
    public void A_file_may_name_the_home_folder_and_write_a_list_in_either_form()
    {
        File.WriteAllText(FileName, """
            { "data": "~/chain", "builder-secret": "~/jwt", "blobs": "/a/~/b",
              "Silo": { "Keys": { "Validators": ["~/one", "~/two"] } },
              "Gateway": { "Webhooks": { "Hooks": [{ "Id": "a", "Secret": "~/c", "Types": "tip, slot" }] } } }
            """);
        SettingReading.Complete read = Assert.IsType<SettingReading.Complete>(
            SettingSources.Complete(new RunCommand(), ["--config", FileName], _ => null));
        string home = Environment.GetFolderPath(
            Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
        Assert.Equal(
            ["--blobs=/a/~/b", $"--builder-secret={home}/jwt", $"--data={home}/chain"],
            read.Arguments.Skip(2).Order(StringComparer.Ordinal));
        Assert.Equal($"{home}/one,{home}/two", read.File["Silo:Keys:Validators"]);
        Assert.Equal("~/c", read.File["Gateway:Webhooks:Hooks:0:Secret"]);
        Assert.Equal("slot", read.File["Gateway:Webhooks:Hooks:0:Types:1"]);
    }

    [Fact]
    public void A_file_as_editors_save_it_is_read_like_a_clean_one()
    {
        const string Text = "{\r\n  // ours\r\n  \"L1Block\": \"2s\",\r\n}\r\n";
        foreach (Encoding encoding in (Encoding[])[new UTF8Encoding(encoderShouldEmitUTF8Identifier: true), Encoding.Unicode])
        {
            File.WriteAllText(FileName, Text, encoding);
            Assert.Equal(Read(["--l1-block", "2s"], _ => null), Read(["--config", FileName], _ => null));
        }
    }

    [Fact]
    public void A_wrong_value_is_told_by_the_name_that_the_user_has_written()
    {
        RunCommand command = new();
        SettingReading.Complete settings = Assert.IsType<SettingReading.Complete>(SettingSources.Complete(command, [], name => name == "PRECONF_SLOT" ? "long" : null));
        Assert.Equal("PRECONF_SLOT is 'long'; it is a duration such as 200ms, 12s or 2m.", settings.Explain(command.Parse(settings.Arguments).Errors[0].Message));
        Assert.Equal("PRECONF_DEMO is 'maybe'; it is true or false.", Assert.IsType<SettingReading.Refused>(SettingSources.Complete(command, [], name => name == "PRECONF_DEMO" ? "maybe" : null)).What);
    }

    [Fact]
    public void Every_setting_that_a_message_names_exists()
    {
        HashSet<string> known = [.. HostSettings.Defaults.Select(setting => setting.Name), KeySettings.Section];
        foreach (string file in Directory.EnumerateDirectories(Root)
            .Where(folder => Path.GetFileName(folder) is not ("artifacts" or "tests" or "bench") && !Path.GetFileName(folder).StartsWith('.'))
            .SelectMany(folder => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)))
        {
            foreach (Match named in Sentences.Matches(File.ReadAllText(file)).SelectMany(sentence => Names.Matches(sentence.Value)))
            {
                Assert.True(known.Contains(named.Value), $"{file} names {named.Value}.");
            }
        }
    }

    private static string Root
    {
        get
        {
            DirectoryInfo at = new(AppContext.BaseDirectory);
            while (!File.Exists(Path.Combine(at.FullName, "Cloud.sln")))
            {
                at = at.Parent!;
            }

            return at.FullName;
        }
    }

    private static string Read(string[] arguments, Func<string, string?> variable)
    {
        RunCommand command = new();
        SettingReading.Complete settings = Assert.IsType<SettingReading.Complete>(SettingSources.Complete(command, arguments, variable));
        ParseResult parsed = command.Parse(settings.Arguments);
        Assert.Empty(parsed.Errors);
        RunOptions options = command.Read(parsed);
        return $"{options} {string.Join(' ', options.L1Fallbacks.Concat(options.L1BeaconFallbacks))}";
    }

    private static string OtherThan(HostSetting setting) =>
        setting.Value is "true" or "false" ? (setting.Value == "false" ? "true" : "false")
        : setting.Name == "Silo:Role" ? "Gateway"
        : setting.Name == "Silo:GrainStorage" ? "Azure"
        : setting.Name is "Silo:SiloPort" or "Silo:ClientPort" ? "1234"
        : setting.Name is "Silo:MaxPostDelay" or "Silo:Peers:Propagation"
            || setting.Value.EndsWith("ms", StringComparison.Ordinal) ? "7s"
        : setting.Value.EndsWith('s') && int.TryParse(setting.Value[..^1], CultureInfo.InvariantCulture, out int seconds) ? string.Create(CultureInfo.InvariantCulture, $"{seconds + 1}s")
        : decimal.TryParse(setting.Value, CultureInfo.InvariantCulture, out decimal number) ? (number + 1).ToString(CultureInfo.InvariantCulture)
        : "other";
}
