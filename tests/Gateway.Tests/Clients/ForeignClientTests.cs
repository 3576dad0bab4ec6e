using System.Diagnostics;
using System.Globalization;
using Cloud.Gateway.Tests.Support;
using Cloud.Testing;
using Cloud.Tests;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Clients;

/// <summary>
/// Clients that others wrote, unmodified, against a chain in real time. Their tests are in <c>tests/clients</c>.
/// <c>GATEWAY_CLIENTS_ON=cloud</c> gives them a whole chain with committee, grains and L1, which needs a machine with time to spare.
/// </summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class ForeignClientTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    [Fact]
    public Task Viem_works() => RunAsync("viem");

    [Fact]
    public Task Viem_sends_sponsored_operations() =>
        RunAsync("sponsored", static async () => await Sponsoring.SponsoringTests.Chain.OpenAsync(TimeProvider.System));

    [Fact]
    public Task Ethers_works() => RunAsync("ethers");

    [Fact]
    public Task Cast_works() => RunAsync("cast");

    [Fact]
    public Task Web3_works() => RunAsync("web3");

    [Fact]
    public Task Forge_works() => RunAsync("forge");

    [Fact]
    public Task Hardhat_Ignition_works() => RunAsync("ignition");

    [Fact]
    public async Task Viem_ethers_and_forge_send_with_their_defaults_while_the_base_fee_rises_at_the_full_rate()
    {
        string? folder = FindFolder();
        Assert.SkipWhen(folder is null, "tests/clients is not installed: run npm ci there, or ./test.sh");
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        await using RisingFeeChain chain = await RisingFeeChain.StartAsync(
            static (builder, chain) => builder.Services.AddSingleton<IStartupFilter>(new MissedBlocks(chain)));

        await RunAsync(
            folder!, "rising-fee", chain.Address, chain.Address, TestChain.ChainId,
            chain.Users.Select(key => $"0x{Convert.ToHexStringLower(key)}"),
            Task.Delay(Timeout.Infinite, limit.Token), limit.Token);

        // The first block, and two for each of seven transactions.
        Assert.Equal(15UL, chain.Node.View.Latest.Number);
        for (ulong block = 1; block < 15; block++)
        {
            Assert.Equal(chain.BaseFeeOf(block) * 17UL / 16UL, chain.BaseFeeOf(block + 1));
        }
    }

    private static string? FindFolder()
    {
        for (DirectoryInfo? folder = new(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            string clients = Path.Combine(folder.FullName, "tests", "clients");
            if (Directory.Exists(Path.Combine(clients, "node_modules", "viem")))
            {
                return clients;
            }
        }

        return null;
    }

    /// <summary>Runs the tests of a client on a whole chain.</summary>
    internal static Task RunAsync(string client, PreconfCloud cloud, CancellationToken limit)
    {
        if (FindFolder() is not { } folder)
        {
            Assert.Skip("tests/clients is not installed: run npm ci there, or ./test.sh");
            return Task.CompletedTask;
        }

        IEnumerable<string> keys = cloud.Accounts.Select(account => account.PrivateKey);
        return RunAsync(folder, client, cloud.RpcUrl, cloud.WebSocketUrl, cloud.ChainId, keys, Task.Delay(Timeout.Infinite, limit), limit);
    }

    private static async Task RunAsync(string client, Func<Task<TestChain>>? start = null)
    {
        if (FindFolder() is not { } folder)
        {
            Assert.Skip("tests/clients is not installed: run npm ci there, or ./test.sh");
            return;
        }

        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        if (Environment.GetEnvironmentVariable("GATEWAY_CLIENTS_ON") == "cloud" && start is null)
        {
            await using PreconfCloud cloud = await Realistic.StartAsync(new(), limit.Token);
            await RunAsync(client, cloud, limit.Token);
            return;
        }

        await using TestChain chain = await (start?.Invoke() ?? TestChain.StartAsync(TimeProvider.System));
        using CancellationTokenSource stop = new();
        Task building = chain.RunAsync(stop.Token);
        Uri webSocket = new UriBuilder(chain.Address) { Scheme = "ws", Path = "/ws" }.Uri;
        await RunAsync(folder, client, chain.Address, webSocket, TestChain.ChainId, chain.Users.Select(key => $"0x{Convert.ToHexStringLower(key)}"), building, limit.Token);
        await stop.CancelAsync();
        await building;
    }

    private static async Task RunAsync(string folder, string client, Uri http, Uri webSocket, ulong chainId, IEnumerable<string> keys, Task building, CancellationToken limit)
    {
        ProcessStartInfo start = new("node") { WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true };
        start.ArgumentList.Add("--test");
        start.ArgumentList.Add("--test-reporter=spec");
        start.ArgumentList.Add($"{client}.test.mjs");
        start.Environment["RPC_URL"] = http.ToString();
        start.Environment["WS_URL"] = webSocket.ToString();
        start.Environment["CHAIN_ID"] = chainId.ToString(CultureInfo.InvariantCulture);
        start.Environment["KEYS"] = string.Join(',', keys);
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(limit);
        Task<string> errors = process.StandardError.ReadToEndAsync(limit);
        try
        {
            if (await Task.WhenAny(process.WaitForExitAsync(limit), building) == building)
            {
                await building;
            }
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }

        Assert.True(process.ExitCode == 0, $"{await output}\n{await errors}");
    }
}
