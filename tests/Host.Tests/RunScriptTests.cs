using Cloud.Harness;

namespace Cloud.Host.Tests;

/// <summary><c>run.sh</c> hands options, variables and settings files to the program.</summary>
[Trait("Category", "EndToEnd")]
public sealed class RunScriptTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("run-script-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("--data")]
    [InlineData("PRECONF_DATA")]
    [InlineData("--config")]
    [InlineData("PRECONF_CONFIG")]
    public async Task The_data_folder_of_an_option_a_variable_or_a_file_is_the_one_that_is_used(string source)
    {
        // The damaged deployment ends the start, with the folder's name.
        string data = Directory.CreateDirectory(Path.Combine(_folder, "named")).FullName;
        string settings = Path.Combine(_folder, "settings.json");
        await File.WriteAllTextAsync(Path.Combine(data, "rollup.json"), "{", TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(settings, $$"""{"data": "{{data}}"}""", TestContext.Current.CancellationToken);
        string value = source.EndsWith("data", StringComparison.OrdinalIgnoreCase) ? data : settings;
        bool isOption = source.StartsWith('-');

        // Values as a .env file with Windows line ends gives them.
        Dictionary<string, string?> variables = new() { ["Gateway__Rpc__MethodTimeout"] = "5s\r" };
        if (!isOption)
        {
            variables[source] = $"{value}\r";
        }

        string[] arguments = isOption ? [source, $"{value}\r"] : [];
        (int code, _, string errors) = await Command.RunAsync(
            _folder,
            variables,
            Path.Combine(Checkout.Root, "run.sh"),
            ["--no-build", "--listen=http://127.0.0.1:0", .. arguments]);

        Assert.Equal(1, code);
        Assert.Contains($"error: {data}/", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_named_folder_the_data_is_in_the_checkout_from_wherever_the_script_is_started()
    {
        // A checkout of links, so that the real one's data stays untouched.
        string checkout = Path.Combine(_folder, "checkout");
        string deployment =
            Path.Combine(Directory.CreateDirectory(Path.Combine(checkout, "data")).FullName, "rollup.json");
        await File.WriteAllTextAsync(deployment, "{", TestContext.Current.CancellationToken);
        foreach (string name in (string[])["run.sh", "scripts/common.sh", "artifacts"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(checkout, name))!);
            File.CreateSymbolicLink(Path.Combine(checkout, name), Path.Combine(Checkout.Root, name));
        }

        (int code, _, string errors) = await Command.RunAsync(
            _folder,
            new Dictionary<string, string?>(),
            Path.Combine(checkout, "run.sh"),
            "--no-build",
            "--listen=http://127.0.0.1:0");

        Assert.Equal(1, code);
        Assert.Contains($"error: {checkout}/data/", errors, StringComparison.Ordinal);
    }
}
