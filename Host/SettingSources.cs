using System.CommandLine;
using System.Text;
using System.Text.Json;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Inputs;
using Cloud.Silo.Hosting;

namespace Cloud.Host;

/// <summary>
/// Gives options that are not on the command line the values of their variables, and then those of a file. They are put on the command line, so that all sources are read by the same rules.
/// </summary>
internal static class SettingSources
{
    private const string Prefix = "--";

    // A byte order mark says otherwise, and is no part of the text.
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The variable of an option.</summary>
    /// <param name="option">Such as <c>--l1-beacon</c>.</param>
    /// <returns>Such as <c>PRECONF_L1_BEACON</c>.</returns>
    public static string VariableOf(string option) => $"PRECONF_{option[Prefix.Length..].Replace('-', '_').ToUpperInvariant()}";

    /// <summary>Completes a command line.</summary>
    /// <param name="command">The options that there are.</param>
    /// <param name="arguments">As the shell gives them, without errors.</param>
    /// <param name="variable">The environment.</param>
    /// <returns>The whole command line; or what is wrong with a source.</returns>
    public static SettingReading Complete(RunCommand command, string[] arguments, Func<string, string?> variable)
    {
        ParseResult given = command.ParseLiterally(arguments);
        string? path = given.GetValue(command.Config)?.FullName ?? (variable(VariableOf(command.Config.Name)) is { } named && !string.IsNullOrWhiteSpace(named) ? Path.GetFullPath(named.Trim()) : null);
        IConfiguration file = new ConfigurationBuilder().Build();
        if (path is not null)
        {
            if (ReadFile(path, out file) is { } fault || (fault = FindUnknown(command, file)) is not null)
            {
                return new SettingReading.Refused($"{path}: {fault}", "correct the file of --config; see --help for the settings");
            }
        }

        List<string> complete = [.. arguments];
        Dictionary<string, string> origins = [];
        foreach (Option option in command.Settings)
        {
            if (given.GetResult(option) is { Implicit: false })
            {
                continue;
            }

            string name = VariableOf(option.Name);
            string? value = variable(name);
            if (string.IsNullOrWhiteSpace(value))
            {
                IConfigurationSection? found = file.GetChildren().FirstOrDefault(section => IsSame(section.Key, option.Name));
                (name, value) = (found?.Key ?? "", found is null ? null : found.Value ?? string.Join(',', found.GetChildren().Select(static part => part.Value)));
            }

            if (string.IsNullOrWhiteSpace(value))
            {
                continue;
            }

            value = value.Trim();
            if (option.ValueType == typeof(bool) && !bool.TryParse(value, out _))
            {
                return new SettingReading.Refused($"{name} is '{value}'; it is true or false.", "see --help");
            }

            complete.Add($"{option.Name}={value}");
            origins.Add(option.Name, name);
        }

        return new SettingReading.Complete([.. complete], origins, file);
    }

    private static string? ReadFile(string path, out IConfiguration settings)
    {
        settings = null!;
        try
        {
            // Through text, so that a file in UTF-16 is read too.
            using MemoryStream json = new(Encoding.UTF8.GetBytes(File.ReadAllText(path, StrictUtf8)));
            IConfiguration written = new ConfigurationBuilder().AddJsonStream(json).Build();
            settings = new ConfigurationBuilder()
                .AddInMemoryCollection(written.GetChildren().SelectMany(ValuesIn)).Build();
            return null;
        }
        catch (DecoderFallbackException)
        {
            return "the file is neither UTF-8 nor UTF-16 text.";
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return exception.Message;
        }
        catch (Exception exception) when (exception is FormatException or InvalidDataException or JsonException)
        {
            return exception.GetBaseException().Message;
        }
    }

    /// <summary>A section's values, with paths expanded, and each list in the form that its setting has.</summary>
    private static IEnumerable<KeyValuePair<string, string?>> ValuesIn(IConfigurationSection section)
    {
        IConfigurationSection[] parts = [.. section.GetChildren()];
        if (parts.Any(static part => part.Value is null || !part.Key.All(char.IsAsciiDigit)))
        {
            return parts.SelectMany(ValuesIn);
        }

        string? value = parts.Length > 0 ? string.Join(',', parts.Select(static part => part.Value)) : section.Value;
        return value is not null && HostSettings.IsArray(section.Path)
            ? value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Select((part, index) => KeyValuePair.Create($"{section.Path}:{index}", (string?)part))
            : [new(section.Path, value is null ? null : HomePaths.ExpandSetting(section.Path, value))];
    }

    /// <summary>A setting with another name would be silence in place of what was asked for.</summary>
    private static string? FindUnknown(RunCommand command, IConfiguration file)
    {
        string[] known = [.. command.Settings.Select(static option => option.Name[Prefix.Length..]), .. HostSettings.Sections];
        foreach (string key in file.GetChildren().Select(static section => section.Key))
        {
            if (!known.Any(name => IsSame(key, name)))
            {
                return $"{key} is no setting{(Spelling.Nearest(key, known) is { } meant ? $"; {meant} is" : "")}.";
            }
        }

        return HostSettings.FindUnknown(file);
    }

    /// <summary>Letter case and separators do not count: <c>l1Beacon</c> is <c>--l1-beacon</c>.</summary>
    private static bool IsSame(string key, string option) => string.Equals(Plain(key), Plain(option), StringComparison.OrdinalIgnoreCase);

    private static string Plain(string name) => name.Replace("-", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal);
}
