using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Tests;

/// <summary>Hardhat's network under Amsterdam's rules, with blocks of 60 million gas (tests/amsterdam).</summary>
internal sealed class HardhatNode : IDisposable
{
    public const ulong ChainId = 31337;

    private readonly Process _process;
    private readonly FailoverJsonRpc _rpc;

    private HardhatNode(Process process, Uri address)
    {
        _process = process;
        Address = address;
        _rpc = FailoverJsonRpc.Connect([address], TimeProvider.System);
        Client = new L1Client(_rpc);
    }

    public Uri Address { get; }

    public L1Client Client { get; }

    /// <summary>Starts one, or skips the test where Hardhat is missing.</summary>
    public static async Task<HardhatNode> StartAsync(CancellationToken cancellationToken)
    {
        string root = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(root, "Cloud.sln")))
        {
            root = Path.GetDirectoryName(root) ?? throw new InvalidOperationException("Not inside the repository.");
        }

        string folder = Path.Combine(root, "tests", "amsterdam");
        Assert.SkipUnless(
            Directory.Exists(Path.Combine(folder, "node_modules")),
            "Hardhat is not installed; run npm ci in tests/amsterdam");

        Process process = Process.Start(new ProcessStartInfo("node", ["hardhat.mjs"])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["HARDHAT_DISABLE_TELEMETRY"] = "true" },
        })!;
        Task<string> errors = process.StandardError.ReadToEndAsync(cancellationToken);
        while (await process.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            if (line.StartsWith("http://", StringComparison.Ordinal))
            {
                return new HardhatNode(process, new Uri(line));
            }
        }

        process.Dispose();
        throw new InvalidOperationException($"Hardhat did not start: {await errors}");
    }

    public async Task<JsonElement> AskAsync(string method, params JsonNode?[] parameters) =>
        await _rpc.CallAsync(method, new JsonArray(parameters), TestContext.Current.CancellationToken);

    public void Dispose()
    {
        _rpc.Dispose();
        _process.Kill();
        _process.Dispose();
    }
}
