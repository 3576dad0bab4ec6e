using Cloud.Harness;


namespace Cloud.Cli.Tests;

/// <summary>The command line outside a checkout.</summary>
public sealed class InstalledToolTests : IDisposable
{
    private static readonly Dictionary<string, string?> Nothing = [];

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-installed-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_installed_tool_names_no_script_of_a_checkout()
    {
        foreach (string file in Directory.EnumerateFiles(AppContext.BaseDirectory).Where(
            file => Path.GetExtension(file) is ".dll" or ".json"))
        {
            File.Copy(file, Path.Combine(_folder, Path.GetFileName(file)));
        }

        using ClosedPort gateway = new();
        (_, _, string errors) =
            await Command.RunAsync(_folder, Nothing, "dotnet", "cloud.dll", "status", "--url", gateway.Url);
        string help = await Command.OutputAsync(_folder, Nothing, "dotnet", "cloud.dll", "--help");

        Assert.Contains("start one with preconf-cloud", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("./", help, StringComparison.Ordinal);
    }
}
