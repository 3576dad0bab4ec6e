using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Cli.Tests;

/// <summary>Money from L1 to L2 and back over a whole chain with a real L1, as a user does it from a terminal and with viem.</summary>
[Trait("Category", "EndToEnd")]
public sealed partial class WithdrawalTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(20);
    private static readonly TestAccount Browser = TestAccount.Of(61);
    private static readonly Address Receiver = Address.Parse("0x00000000000000000000000000000000000000df");

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-bridge-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Money_and_tokens_go_there_and_back_from_the_terminal_by_the_docs_and_in_a_browser()
    {
        string root = Root();
        Assert.SkipWhen(!Directory.Exists(Path.Combine(root, "tests", "clients", "node_modules", "viem")), "viem is not installed: run ./test.sh once");
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions { Accounts = 0, Plan = Realistic.Plan with { WithdrawalDelay = TimeSpan.FromSeconds(2) } }, limit.Token);

        Address token = await TestToken.DeployAsync(cloud.L1Client, cloud.Deployment.L1ChainId, limit.Token);
        Address other = await TestToken.DeployAsync(cloud.L1Client, cloud.Deployment.L1ChainId, Browser, limit.Token);

        // Side by side, since all mostly wait for proofs.
        await Task.WhenAll(
            UseTerminalAsync(cloud, root, token, limit),
            UseBrowserAsync(cloud, root, other),
            UseViemAsync(cloud, root));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_browser_alone_creates_and_opens_the_token_bridge_and_deposits()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        PreconfCloudOptions options =
            new() { Accounts = 0, Plan = Realistic.Plan with { WithdrawalDelay = TimeSpan.FromSeconds(2) } };
        await using PreconfCloud cloud = await Realistic.StartAsync(options, cancel);
        Address token = await TestToken.DeployAsync(cloud.L1Client, cloud.Deployment.L1ChainId, Browser, cancel);
        await UseBrowserAsync(cloud, Root(), token, "opens");
    }

    [Fact]
    public async Task Bad_arguments_are_refused_before_anything_is_sent()
    {
        Dictionary<string, string?> user = new() { ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey, ["PRECONF_L1"] = null };
        string rollup = Receiver.ToString();
        await CloudProcess.RefusedAsync("amount is '1,5'", "--help", user, "deposit", "1,5", "--rollup", rollup);
        await CloudProcess.RefusedAsync("amount is '0.1234567890123456789'", "--help", user, "deposit", "0.1234567890123456789", "--rollup", rollup);
        await CloudProcess.RefusedAsync("--call is 'zz'", "hex digits", user, "deposit", "1", "--call", "zz", "--rollup", rollup);
        await CloudProcess.RefusedAsync("Give either --token or --call", "--help", user, "deposit", "1", "--token", rollup, "--call", "0x", "--rollup", rollup);
        await CloudProcess.RefusedAsync("no L1 is named", "--l1", user, "deposit", "1", "--rollup", rollup);
        await CloudProcess.RefusedAsync("no L1 is named", "--l1", user, "force", rollup, "--rollup", rollup);
        await CloudProcess.RefusedAsync("--call is '0x1'", "hex digits", user, "force", rollup, "--call", "0x1", "--rollup", rollup);
        await CloudProcess.RefusedAsync("Give either --amount or --transaction.", "--help", user, "withdraw", "--rollup", rollup);
        await CloudProcess.RefusedAsync("--transaction is '0x12'", "--help", user, "withdraw", "--transaction", "0x12", "--rollup", rollup);
    }

    [GeneratedRegex(@"^```(?<language>sh|js)\n(?<text>(// (?<name>\w+\.mjs)\n)?.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Examples();

    private static string Root()
    {
        string? folder = AppContext.BaseDirectory;
        while (folder is not null && !File.Exists(Path.Combine(folder, "Cloud.sln")))
        {
            folder = Path.GetDirectoryName(folder);
        }

        return folder ?? throw new InvalidOperationException("The tests must run inside the repository.");
    }

    /// <summary>Every action of viem for the OP Stack's deposits and withdrawals.</summary>
    private static async Task UseViemAsync(PreconfCloud cloud, string root)
    {
        (int code, string said, string errors) = await Command.RunAsync(
            Limit,
            Path.Combine(root, "tests", "clients"),
            new Dictionary<string, string?>(),
            "node",
            "op-stack.mjs",
            cloud.L1!.Address.ToString(),
            $"{cloud.Address}rpc",
            cloud.Deployment.Genesis.Rollup.ToString());
        Assert.True(code == 0, $"op-stack.mjs ended with {code}: {errors}{said}");
    }

    /// <summary>The dashboard's bridge page and explorer, in Chromium with a wallet of its own.</summary>
    private static async Task UseBrowserAsync(PreconfCloud cloud, string root, Address token, string mode = "all")
    {
        string dashboard = Path.Combine(root, "dashboard");
        if (!Chromium.IsInstalled || !File.Exists(Path.Combine(dashboard, "dist", "index.html")))
        {
            TestContext.Current.AddWarning("The bridge page is not tested: Chromium or the dashboard is missing.");
            return;
        }

        (int code, string said, string errors) = await Command.RunAsync(
            Limit,
            dashboard,
            new Dictionary<string, string?>(),
            "node",
            "--import",
            "tsx",
            "tests/gateway/bridge.ts",
            cloud.Address.ToString(),
            cloud.L1!.Address.ToString(),
            token.ToString(),
            Browser.PrivateKey,
            mode);
        Assert.True(code == 0, $"The browser test ended with {code}: {errors}{said}");
        TestContext.Current.TestOutputHelper?.WriteLine(said.Trim());
    }

    private async Task UseTerminalAsync(PreconfCloud cloud, string root, Address token, CancellationTokenSource limit)
    {
        Dictionary<string, string?> user = new()
        {
            ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey,
            ["PRECONF_L1"] = cloud.L1!.Address.ToString(),
            ["PRECONF_URL"] = cloud.Address.ToString().TrimEnd('/'),
            ["PRECONF_API_KEY"] = null,
            ["ROLLUP"] = cloud.Deployment.Genesis.Rollup.ToString(),
            ["TOKEN"] = token.ToString(),
        };
        JsonElement deposited = await CloudProcess.JsonAsync(user, "deposit", "2.5", "--data", cloud.DataFolder);
        Assert.Equal("2500000000000000000", deposited.GetProperty("wei").GetString());
        await cloud.WaitForAsync<Replica.Statuses.TransactionStatus.Preconfirmed>(Hash256.Parse(deposited.GetProperty("l2Transaction").GetString()!), limit.Token);

        // Through L1, as somebody whose transactions are left out.
        JsonElement paid = await CloudProcess.JsonAsync(user, "withdraw", "--amount", "1.25", "--forced", "--to", Receiver.ToString(), "--wait", "--data", cloud.DataFolder);
        Assert.Equal("paid", paid.GetProperty("stage").GetString());
        Assert.Equal(UInt256.Parse("1250000000000000000"), await cloud.L1Client.GetBalanceAsync(Receiver, BlockTag.Latest, limit.Token));
        using HttpClient http = new() { BaseAddress = cloud.Address };
        using JsonDocument way = JsonDocument.Parse(await http.GetStringAsync($"api/v1/transactions/{paid.GetProperty("transaction").GetString()}/withdrawals", limit.Token));
        Assert.Equal("paid", Assert.Single(way.RootElement.GetProperty("withdrawals").EnumerateArray()).GetProperty("step").GetString());
        JsonElement again = await CloudProcess.JsonAsync(user, "withdraw", "--transaction", paid.GetProperty("transaction").GetString()!, "--data", cloud.DataFolder);
        Assert.Equal("paid", again.GetProperty("stage").GetString());

        user["RECEIVER"] = "0x00000000000000000000000000000000000000d1";
        int examples = await RunPageAsync(root, user, limit.Token);
        Assert.True(examples >= 7, $"Only {examples} examples were found.");

        // All tokens are back but seven, which have left the L2.
        Assert.Equal(TestToken.Supply - 7, await TestToken.BalanceAsync(cloud.L1Client, token, TestAccount.Of(0).Address, limit.Token));
        Assert.Equal(UInt256.Parse("250000000000000000"), await cloud.L1Client.GetBalanceAsync(Address.Parse("0x00000000000000000000000000000000000000d1"), BlockTag.Latest, limit.Token));
    }

    /// <summary>Runs the examples as a reader would: in order, in one folder.</summary>
    private async Task<int> RunPageAsync(string root, Dictionary<string, string?> user, CancellationToken cancellationToken)
    {
        Directory.CreateSymbolicLink(Path.Combine(_folder, "node_modules"), Path.Combine(root, "tests", "clients", "node_modules"));
        string cloud = Path.Combine(_folder, "cloud");
        await File.WriteAllTextAsync(cloud, $"#!/bin/sh\nexec dotnet '{Path.Combine(AppContext.BaseDirectory, "cloud.dll")}' \"$@\"\n", cancellationToken);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(cloud, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        int examples = 0;
        foreach (Match block in Examples().Matches(await File.ReadAllTextAsync(Path.Combine(root, "docs", "build", "bridge.md"), cancellationToken)))
        {
            examples++;
            bool isShell = block.Groups["language"].Value == "sh";
            string file = Path.Combine(_folder, block.Groups["name"].Success ? block.Groups["name"].Value : $"{examples}.{(isShell ? "sh" : "mjs")}");
            await File.WriteAllTextAsync(file, (isShell ? "set -eu\n" : "") + block.Groups["text"].Value, cancellationToken);
            (int code, string output, string errors) = await Command.RunAsync(_folder, user, isShell ? "bash" : "node", file);
            Assert.True(code == 0, $"example {examples} ended with {code}:\n{block.Groups["text"].Value}\n{output}{errors}");
            TestContext.Current.TestOutputHelper?.WriteLine(output.Trim());
        }

        return examples;
    }
}
