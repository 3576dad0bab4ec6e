using System.Collections;
using Cloud.L1.Keys;

namespace Cloud.Cli.CommandLine;

/// <summary>
/// Shells and Docker keep the carriage returns of a .env file that was saved on Windows. They are no part of a value.
/// </summary>
internal static class LineEnds
{
    private const char ByteOrderMark = '\ufeff';

    /// <summary>Cleans this process's variables, so that every later reader sees the values that were meant.</summary>
    public static void RemoveFromVariables()
    {
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            // The file's byte order mark ends up in the name of its first variable.
            string name = ((string)variable.Key).TrimStart(ByteOrderMark);
            string value = (string?)variable.Value ?? "";

            // Keystores can be encrypted with a password that ends in a line feed, and must still open.
            string clean = name == KeystoreFile.PasswordVariable ? value.TrimEnd('\r') : Remove(value);
            if (name == (string)variable.Key
                ? clean != value
                : name.Length > 0 && Environment.GetEnvironmentVariable(name) is null)
            {
                Environment.SetEnvironmentVariable(name, clean);
            }
        }
    }

    /// <summary>Cleans arguments, which scripts fill from variables.</summary>
    public static string[] RemoveFrom(IEnumerable<string> arguments) => [.. arguments.Select(Remove)];

    // A data folder that was created under a name with the line end must not give way to a new, empty one.
    private static string Remove(string value) =>
        value.TrimEnd('\r', '\n') is var clean && clean.Length < value.Length && !Path.Exists(value) ? clean : value;
}
