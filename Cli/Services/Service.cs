namespace Cloud.Cli.Services;

/// <summary>A process that runs for as long as the rollup does. Every supervisor gives it the same arguments.</summary>
/// <param name="Name">Unique within a rollup.</param>
/// <param name="Program">What runs.</param>
/// <param name="Folder">Its working folder.</param>
/// <param name="Arguments">They hold no secret, since every user of the machine can read them.</param>
internal sealed record Service(string Name, ServiceProgram Program, string Folder, string[] Arguments)
{
    /// <summary>They go into a file that only its owner may read.</summary>
    public Dictionary<string, string> Variables { get; init; } = [];

    /// <summary>Files that it reads outside of <see cref="Writes"/>.</summary>
    public string[] Reads { get; init; } = [];

    /// <summary>The only folders that it may change.</summary>
    public string[] Writes { get; init; } = [Folder];

    /// <summary>A standby's service is written, and not started with the others.</summary>
    public bool IsHeldBack { get; init; }
}

/// <summary>A program, on a machine and in a container.</summary>
/// <param name="Names">What it is called in a folder of programs.</param>
/// <param name="Source">Where to get it.</param>
/// <param name="Image">A container image that has it.</param>
/// <param name="Entrypoint">How it is started there.</param>
internal sealed record ServiceProgram(string[] Names, string Source, string Image, string[] Entrypoint)
{
    private const string OwnPackages = "docs/operate/install.md says how";

    public static ServiceProgram Node { get; } =
        new(["preconf-cloud"], OwnPackages, "preconf-cloud", ["dotnet", "/program/preconf-cloud.dll"]);

    public static ServiceProgram Cli { get; } =
        new(["cloud"], OwnPackages, "preconf-cloud", ["dotnet", "/program/cloud.dll"]);

    public static ServiceProgram SecondProver { get; } =
        new(["preconf-prover"], OwnPackages, "preconf-prover", ["node", "/program/dist/cli.js"]);

    public static ServiceProgram Proxy { get; } = new(["caddy"], "Debian's package is caddy", "caddy:2", ["caddy"]);

    public static ServiceProgram Prometheus { get; } =
        new(["prometheus"], "Debian's package is prometheus", "prom/prometheus", ["prometheus"]);

    public static ServiceProgram Alertmanager { get; } = new(
        ["prometheus-alertmanager", "alertmanager"],
        "Debian's package is prometheus-alertmanager",
        "prom/alertmanager",
        ["alertmanager"]);

    /// <summary>Whether the operator builds its image. A registry's image of that name is a stranger's.</summary>
    public bool IsOwn => Source == OwnPackages;

    /// <summary>Its full path, since a supervisor has another search path than the operator.</summary>
    /// <exception cref="SettingException">It is not installed.</exception>
    public string Locate() => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Where(Path.IsPathRooted)
        .SelectMany(folder => Names.Select(name => Path.Combine(folder, name)))
        .FirstOrDefault(File.Exists)
        ?? throw new SettingException($"{Names[0]} is in no folder of PATH", $"install it; {Source}");
}
