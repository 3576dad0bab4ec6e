using Cloud.Cli.Sites;

namespace Cloud.Cli.Services;

/// <summary>Writes the files with which one kind of supervisor runs a set of services.</summary>
internal abstract class Supervisor
{
    /// <summary>The one command that starts everything, for each kind.</summary>
    public const string StartScript = "start.sh";

    protected const string Notice = "# Written by cloud services, which replaces this file. Change the plan instead.";

    /// <summary>The characters that need a backslash between double quotes in a file of variables.</summary>
    protected virtual string Escaped => "\\\"$`";

    /// <summary>Writes all files, or none if a program is missing or a value cannot be written.</summary>
    /// <exception cref="SettingException">That is so.</exception>
    public void Write(ServiceSet set)
    {
        Dictionary<string, string> files = new(set.Files);
        foreach (Service service in set.Services)
        {
            if (service.Arguments.Concat(service.Writes).Concat(service.Variables.Values).Append(set.Name)
                .Any(static text => text.Any(char.IsControl)))
            {
                throw new SettingException(
                    $"a path, the title or a variable of {service.Name} has a line break or a control character",
                    "remove it");
            }

            files[set.VariablesFileOf(service)] = $"{Notice}\n"
                + string.Concat(service.Variables.Select(one => $"{one.Key}=\"{Escape(one.Value, Escaped)}\"\n"));
        }

        foreach ((string name, string text) in FilesOf(set))
        {
            files[Path.Combine(set.Folder, name)] = text;
        }

        // Those of a party that has left, or of another supervisor, must not be started by mistake.
        Site.MakeFolder(set.Folder);
        Directory.GetFiles(set.Folder).Where(static file => Path.GetExtension(file) is ".service" or ".env" or ".yaml")
            .Where(static file => File.ReadLines(file).FirstOrDefault() == Notice).ToList().ForEach(File.Delete);
        foreach ((string file, string text) in files)
        {
            Site.Write(file, text, isScript: Path.GetFileName(file) == StartScript);
        }
    }

    /// <summary>A text as one word of a shell.</summary>
    public static string Word(string text) =>
        text.Length > 0 && text.All(static one => char.IsAsciiLetterOrDigit(one) || "-_./:=".Contains(one))
            ? text
            : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    protected static string Escape(string text, string special) =>
        string.Concat(text.Select(one => special.Contains(one) ? $"\\{one}" : $"{one}"));

    /// <summary>The supervisor's own files by name, with <see cref="StartScript"/>.</summary>
    protected abstract IEnumerable<(string Name, string Text)> FilesOf(ServiceSet set);
}
