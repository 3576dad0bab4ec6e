using Cloud.Client;
using Cloud.Harness;
using Cloud.Tests;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Web3;

namespace Cloud.Testing.Tests;

/// <summary>The clients on a whole chain: that for viem in Node.js and in a browser, and that for .NET.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class TypeScriptClientTests
{
    [Fact]
    public async Task The_client_follows_and_verifies_payments_and_refuses_a_gateway_that_lies()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions { Plan = Realistic.ShortPlan with { EpochSlots = 4 }, Accounts = 3 }, cancel);
        Dictionary<string, string> variables = new()
        {
            ["PRECONF_URL"] = $"{cloud.Address}".TrimEnd('/'),
            ["PRECONF_L1"] = $"{cloud.L1!.Address}",
            ["ROLLUP"] = $"{cloud.Deployment.Genesis.Rollup}",
            ["KEY"] = cloud.Accounts[0].PrivateKey,
        };
        string[] arguments = ["--import", "tsx", "--test", "--test-reporter=spec", "tests/chain/client.test.ts"];

        (int code, string output, string errors) = await new Launch("node", arguments)
        {
            Folder = Checkout.PathOf("clients/verify"),
        }.With(variables).RunAsync(cancel);

        Assert.True(code == 0, output + errors);
        await PayWithNethereumAsync(cloud, cancel);
        if (Chromium.IsInstalled)
        {
            variables["KEY"] = cloud.Accounts[2].PrivateKey;
            (code, output, errors) = await new Launch("node", ["--import", "tsx", "tests/gateway/client.ts"])
            {
                Folder = Checkout.PathOf("dashboard"),
            }.With(variables).RunAsync(cancel);
            Assert.True(code == 0, output + errors);
        }
    }

    /// <summary>The client for .NET shares this chain, since one of its own would take a minute.</summary>
    private static async Task PayWithNethereumAsync(PreconfCloud cloud, CancellationToken cancel)
    {
        Web3 web3 = cloud.CreateWeb3(cloud.Accounts[1]);
        PreconfClient client = web3.Preconf(new(cloud.RpcUrl)
        {
            L1 = new Web3($"{cloud.L1!.Address}"),
            Rollup = $"{cloud.Deployment.Genesis.Rollup}",
            MaxAge = TimeSpan.FromMinutes(10),
        });
        NewFilterInput filter = new() { FromBlock = new(await web3.Eth.Blocks.GetBlockNumber.SendRequestAsync()) };

        // A creation that logs once, and keeps what it is paid.
        string from = $"{cloud.Accounts[1].Address}";
        string hash = await web3.Eth.TransactionManager.SendTransactionAsync(
            new TransactionInput("0x5f5fa0", null, from, new(100_000), new(7)));

        FilterLog log = await client.WatchEventsAsync(filter, cancellationToken: cancel)
            .FirstAsync(one => one.TransactionHash == hash, cancel);
        foreach (PreconfStatus status in Enum.GetValues<PreconfStatus>()
            .Where(static one => one is >= PreconfStatus.Attested and <= PreconfStatus.Proven))
        {
            VerifiedReceipt receipt = await client.GetVerifiedReceiptAsync(hash, status, null, cancel);
            Assert.Equal(log.Address, Assert.Single(receipt.Logs).Address);
        }

        Assert.Equal(7, await client.GetVerifiedBalanceAsync(log.Address, cancel));
        Assert.Equal(0, await client.GetVerifiedStorageAsync($"0x{new string('1', 40)}", 5, cancel));
    }
}
