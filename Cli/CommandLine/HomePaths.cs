using System.Collections;
using System.Text.RegularExpressions;

namespace Cloud.Cli.CommandLine;

/// <summary>No shell expands the ~ of a path in a settings file, a .env file or <c>--data=~/chain</c>.</summary>
internal static partial class HomePaths
{
    /// <summary>Expands this process's settings, so that every later reader sees the paths that were meant.</summary>
    public static void ExpandInVariables()
    {
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            if (variable is { Key: string name, Value: string value } && value.Contains('~') && Ours().IsMatch(name))
            {
                Environment.SetEnvironmentVariable(name, ExpandSetting(name, value));
            }
        }
    }

    /// <summary>Expands a value of a variable or a settings file. A secret is no path, and stays as it is.</summary>
    public static string ExpandSetting(string name, string value) => Secret().IsMatch(name) ? value : Expand(value);

    /// <summary>Expands an argument, or each path of a list with commas.</summary>
    /// <remarks>A data folder that was created under the name ~ must not give way to a new, empty one.</remarks>
    public static string Expand(string text) => !text.Contains('~') ? text : HomePath().Replace(
        text,
        static path => Path.Exists(path.Value) ? path.Value : Environment.GetFolderPath(
            Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify) + path.Value[1..]);

    [GeneratedRegex(@"(?<=(\A|\A--[\w-]+=|,)\s*)~(/[^,]*|\z)")]
    private static partial Regex HomePath();

    [GeneratedRegex(@"\A(PRECONF_|Silo__|Gateway__)", RegexOptions.IgnoreCase)]
    private static partial Regex Ours();

    // The builder's secret is named by its file.
    [GeneratedRegex(@"(password|key|connection|headers|(?<!builder.?)secret)\z", RegexOptions.IgnoreCase)]
    private static partial Regex Secret();
}
