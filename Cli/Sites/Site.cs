using System.Security.Cryptography;
using System.Text;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Folders;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Cli.Sites;

/// <summary>An operator's folder for one rollup: its plan, and everything that lies beside that file.</summary>
/// <param name="PlanFile">The full path of the plan.</param>
/// <param name="Description">What the plan says.</param>
internal sealed record Site(string PlanFile, RollupDescription Description)
{
    public const string DefaultPlan = "plan.json";

    /// <summary>In the folder of the payer and of each party.</summary>
    public const string KeyName = "key.json";

    public const string PasswordName = "password";

    public string Folder => Path.GetDirectoryName(PlanFile)!;

    /// <summary>The node's data folder. Other commands find it by default.</summary>
    public string Data => In("data");

    /// <summary>Opens the keys of the node and of the payer.</summary>
    public string Password => In(PasswordName);

    public string PayerKey => In("payer", KeyName);

    public string Backup => In("backup.tar.gz");

    /// <summary>The node's <c>--config</c>, with its operator key.</summary>
    public string Settings => In("settings.json");

    public string Parties => In("parties");

    /// <exception cref="SettingException">The plan's name is none.</exception>
    public string Name => Description.Text("name") switch
    {
        null => "rollup",
        var name when RollupFields.IsName(name) => name,
        var name => throw new SettingException(
            $"{DescriptionException.Quote(name)} cannot be a rollup's name. {RollupFields.NameRule}",
            "give another name"),
    };

    public long Port => (long?)Description["port"] ?? 8080;

    /// <summary>The gateway, for programs on its machine.</summary>
    public string LocalUrl => Invariant($"http://127.0.0.1:{Port}");

    /// <summary>The gateway, for everybody else; null without a domain.</summary>
    public string? PublicUrl => Description.Text("domain") is { } domain ? $"https://{domain}" : null;

    /// <summary>The archive of the plan, or else of the environment; null for none.</summary>
    public string? Archive => Description.Text("blobs")?.Trim() switch
    {
        null or "" => ArchiveOption.Inherited,
        var url when url.Contains("://", StringComparison.Ordinal) => url,
        var folder => Path.GetFullPath(HomePaths.Expand(folder), Folder),
    };

    /// <summary>The file of <see cref="Password"/>; null where a plan was written by hand and has none.</summary>
    public FileInfo? PasswordFile => File.Exists(Password) ? new(Password) : null;

    /// <summary>Reads a plan; null after a fault was reported.</summary>
    public static Site? Read(Terminal terminal, FileInfo file)
    {
        try
        {
            return terminal.ReadText(file, "name the file that cloud init has written") is { } text
                ? new(file.FullName, DescriptionReader.Read(text))
                : null;
        }
        catch (DescriptionException broken)
        {
            terminal.Fail(Invariant($"{file.Name}, line {broken.Line}: {broken.Message}"), "correct that line");
            return null;
        }
    }

    /// <summary>A password or an API key that nobody has to remember.</summary>
    public static string NewSecret() => RandomNumberGenerator.GetHexString(48, lowercase: true);

    /// <summary>Writes a file that only its owner may read, in a folder that only its owner may enter.</summary>
    /// <exception cref="StorageException">That fails.</exception>
    public static void Write(string file, string text, bool isScript = false)
    {
        MakeFolder(Path.GetDirectoryName(file)!);
        DurableFile.Write(file, Encoding.UTF8.GetBytes(text), isPrivate: true);
        if (isScript && !OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    /// <exception cref="StorageException">That fails.</exception>
    public static void MakeFolder(string folder)
    {
        try
        {
            _ = OperatingSystem.IsWindows()
                ? Directory.CreateDirectory(folder)
                : Directory.CreateDirectory(
                    folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(folder, exception);
        }
    }

    public string In(params string[] names) => Path.Combine([Folder, .. names]);

    /// <summary>A path as the user would type it in the working folder.</summary>
    public static string Shown(string path) => Path.GetRelativePath(".", path) is var near && !near.StartsWith('.')
        ? near
        : path;

    /// <exception cref="SettingException">The rollup is not deployed.</exception>
    public RollupDeployment LoadDeployment() => RollupDeployment.Load(Data) ?? throw new SettingException(
        $"{Data} holds no rollup yet", $"run cloud deploy --config {Shown(PlanFile)} first");
}
