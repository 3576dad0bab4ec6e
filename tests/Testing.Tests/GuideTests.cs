using System.Text.RegularExpressions;
using Cloud.Harness;

namespace Cloud.Testing.Tests;

/// <summary>The guides' examples, run as a reader would run them: in order, in one folder, against a whole chain.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed partial class GuideTests : IDisposable
{
    private const string OperatorKey = "an-operator-key-of-at-least-32-characters";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    /// <summary>In the order in which their examples depend on each other.</summary>
    private static readonly string[] Guides =
    [
        "docs/build/first-transaction.md", "docs/operate/plan.md", "docs/operate/monitoring.md",
        "docs/operate/access.md", "docs/operate/keys.md", "docs/operate/upgrade.md", "docs/operate/backup.md",
    ];

    private readonly CancellationTokenSource _limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
    private readonly string _folder = Directory.CreateTempSubdirectory("guide-").FullName;

    public void Dispose()
    {
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Every_example_of_the_guides_works()
    {
        string root = Checkout.Root;
        Assert.SkipWhen(!File.Exists(Path.Combine(root, "artifacts/bin/Cli/release/cloud.dll")), "the command line is not built for this runtime");
        _limit.CancelAfter(Limit);
        string modules = Directory.CreateDirectory(Path.Combine(_folder, "node_modules")).FullName;
        string client = Path.Combine(root, "clients/verify");
        Directory.CreateSymbolicLink(Path.Combine(modules, "viem"), Path.Combine(client, "node_modules/viem"));
        Directory.CreateSymbolicLink(Path.Combine(modules, "preconf-cloud-verify"), client);
        await RunLinesAsync([], $"npm --prefix '{client}' run -s build");
        File.CreateSymbolicLink(Path.Combine(_folder, "cloud"), Path.Combine(root, "cloud"));
        Dictionary<string, string?> settings = new()
        {
            ["Gateway:Keys:OperatorKey"] = OperatorKey,

            // A busy machine can miss the usual 4 s. Viem gives up after 10 s.
            ["Gateway:Rpc:DefaultSyncWait"] = "00:00:09",
            ["Gateway:Rpc:MaxSyncWait"] = "00:00:09",
        };
        await using PreconfCloud cloud = await PreconfCloud.StartAsync(
            new PreconfCloudOptions { Plan = PreconfCloudOptions.Quick, Settings = settings }, _limit.Token);
        Dictionary<string, string> variables = new()
        {
            ["PRECONF_URL"] = cloud.Address.ToString().TrimEnd('/'),
            ["PRECONF_API_KEY"] = OperatorKey,
            ["PRECONF_L1"] = cloud.L1!.Address.ToString(),
            ["ROLLUP"] = cloud.Deployment.Genesis.Rollup.ToString(),
            ["PRECONF_KEY_PASSWORD"] = "a long sentence that nobody guesses",
            ["VALIDATOR"] = cloud.Node.Validators[0].ToString(),
        };
        int examples = 0;
        foreach (string guide in Guides)
        {
            foreach (Match block in Examples().Matches(await File.ReadAllTextAsync(Path.Combine(root, guide), _limit.Token)))
            {
                examples++;
                if (block.Groups["language"].Value == "console")
                {
                    await RunInstallationAsync(cloud, variables, block.Groups["text"].Value);
                    continue;
                }

                bool isShell = block.Groups["language"].Value == "sh";
                string file = Path.Combine(_folder, isShell ? $"{examples}.sh" : $"{examples}.mjs");
                await File.WriteAllTextAsync(file, (isShell ? "set -eu\n" : "") + block.Groups["text"].Value, _limit.Token);
                (int code, string said) = await RunAsync(variables, isShell ? "bash" : "node", file);
                Assert.True(code == 0 && !said.Contains("\"error\"", StringComparison.Ordinal), $"{guide}, example {examples} ended with {code}:\n{block.Groups["text"].Value}\n{said}");
            }
        }

        Assert.True(examples >= 14, $"Only {examples} examples were found.");
    }

    /// <summary>Commands that need an installation: a folder of their own, on the chain's L1.</summary>
    private async Task RunInstallationAsync(PreconfCloud cloud, Dictionary<string, string> variables, string text)
    {
        if (!variables.ContainsKey("DATA"))
        {
            // The deployment guide has a test of its own, on a public L1. The others need only its folder.
            (variables["DATA"], variables["PRECONF_L1_BEACON"]) = ("data", variables["PRECONF_L1"]);
            await RunLinesAsync(variables, $"./cloud init --owner 0x{new string('6', 40)} --blobs archive --l1-block 1s --slot 12s --chunk 2s");
            string payer = await File.ReadAllTextAsync(Path.Combine(_folder, "payer/key.json"), _limit.Token);
            await cloud.L1!.GiveAsync(Cloud.L1.Keys.KeystoreFile.AddressOf(payer)!.Value, Ethereum.Primitives.UInt256.Parse("100000000000000000000"), _limit.Token);
            await RunLinesAsync(variables, "./cloud deploy --config plan.json --yes");
        }

        await RunLinesAsync(variables, text);
    }

    private async Task RunLinesAsync(Dictionary<string, string> variables, string text)
    {
        foreach (string line in text.Replace("\\\n", "", StringComparison.Ordinal).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            string file = Path.Combine(_folder, "installation.sh");
            await File.WriteAllTextAsync(file, $"set -eu\n{line}\n", _limit.Token);
            (int code, string said) = await RunAsync(variables, "bash", file);
            Assert.True(code == 0, $"'{line}' ended with {code}:\n{said}");
        }
    }

    [GeneratedRegex(@"^```(?<language>sh|js|console)\n(?<text>.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex Examples();

    private async Task<(int Code, string Said)> RunAsync(IReadOnlyDictionary<string, string> variables, string program, string file)
    {
        (int code, string output, string errors) =
            await new Launch(program, [file]) { Folder = _folder }.With(variables).RunAsync(_limit.Token);
        return (code, output + errors);
    }
}
