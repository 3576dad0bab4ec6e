using System.Globalization;
using System.Text.Json;
using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;

namespace Cloud.Cli.Tests;

/// <summary><c>cloud deploy</c>: under Amsterdam, as a dry run, and on a named network.</summary>
[Trait("Category", "EndToEnd")]
public sealed class DeployTests : IDisposable
{
    private static readonly Dictionary<string, string?> Keyless =
        new() { ["PRECONF_L1_KEY"] = null, ["PRECONF_L1"] = null, ["PRECONF_KEY_PASSWORD"] = "a long sentence" };
    private static readonly Dictionary<string, string?> Payer =
        new(Keyless) { ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey };

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-deploy-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Data => Path.Combine(_folder, "rollup");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_rollup_its_token_bridge_and_a_fund_are_deployed_under_Amsterdam_in_blocks_of_60_million_gas()
    {
        using HardhatNode l1 = await HardhatNode.StartAsync(Cancel);
        string[] where = ["--l1", l1.Address.ToString(), "--data", Data];
        JsonElement quote = await CloudProcess.JsonAsync(Keyless, ["deploy", .. where, "--dry-run"]);
        Assert.Equal("Amsterdam", quote.GetProperty("fork").GetString());
        JsonElement operation = quote.GetProperty("operation");
        Assert.Equal(1_200, operation.GetProperty("everySlot").GetProperty("blobs").GetInt32());
        Assert.True(operation.GetProperty("breakEvenTps").GetDouble() > 0);
        int steps = quote.GetProperty("steps").GetArrayLength();

        // Hardhat mines a block for each transaction. The last step waits for a block after genesis.
        Task<JsonElement> deploying = CloudProcess.JsonAsync(Payer, ["deploy", .. where]);
        while (!deploying.IsCompleted && (await HeadAsync(l1.Client)).Number < (ulong)steps - 1)
        {
            await Task.WhenAny(deploying, Task.Delay(TimeSpan.FromMilliseconds(100), Cancel));
        }

        await l1.AskAsync("evm_mine", (await HeadAsync(l1.Client)).Timestamp + 300);
        Address rollup = Address.Parse((await deploying).GetProperty("rollup").GetString()!);
        JsonElement found = await CloudProcess.JsonAsync(Keyless, ["inspect", .. where]);
        Assert.Equal(4, found.GetProperty("committee").GetProperty("members").GetArrayLength());

        JsonElement offered =
            await CloudProcess.JsonAsync(Payer, ["reward", "offer", "0.001", "--pay-in", "2", .. where]);
        Assert.Equal("0x1bc16d674ec80000",
            (await l1.AskAsync("eth_getBalance", offered.GetProperty("fund").GetString(), "latest")).GetString());

        // The public networks have the CREATE2 deployer, as anvil has. Hardhat lacks it.
        TokenBridgeGuide guide = new(l1.Client, l1.Client, rollup);
        BridgedPair pair = new(default, default, "Token", "TOK", 6);
        L1Exception lacking = await Assert.ThrowsAsync<L1Exception>(() => guide.FindNextAsync(pair, Cancel));
        Assert.Contains("cannot be created under Amsterdam", lacking.Message, StringComparison.Ordinal);
        await using AnvilProcess anvil = await AnvilProcess.StartAsync([], Cancel);
        Bytes deployer = await anvil.Client.GetCodeAsync(TokenBridge.Deployer, BlockTag.Latest, Cancel);
        await l1.AskAsync("hardhat_setCode", TokenBridge.Deployer.ToString(), deployer.ToString());
        TokenBridgeStep.Send send =
            Assert.IsType<TokenBridgeStep.Send>(await guide.FindNextAsync(pair, Cancel));
        L1Sender sender = new(
            l1.Client, LocalL1.Rich, HardhatNode.ChainId, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(10),
            TimeProvider.System);
        Assert.IsType<SenderOutcome.Mined>(await sender.SendAsync(new L1Request(send.To, send.Data), Cancel));
        Assert.False((await l1.Client.GetCodeAsync(guide.Bridge.OnL1, BlockTag.Latest, Cancel)).IsEmpty);

        List<ulong> limits = [];
        for (ulong number = (await HeadAsync(l1.Client)).Number; number > 0; number--)
        {
            JsonElement block = await l1.AskAsync("eth_getBlockByNumber", ((UInt256)number).ToQuantity(), true);
            limits.AddRange(block.GetProperty("transactions").EnumerateArray()
                .Select(transaction => Convert.ToUInt64(transaction.GetProperty("gas").GetString(), 16)));
        }

        // The deployment, the fund with its ether, the bridge. Osaka would allow no limit above 2^24.
        Assert.Equal(steps + 2, limits.Count);
        Assert.InRange(limits.Max(), 1UL << 24, 30_000_000UL);
    }

    [Fact]
    public async Task A_dry_run_prints_the_steps_and_their_cost_and_neither_sends_nor_writes()
    {
        await using SafeDeployment safe = await SafeDeployment.StartAsync("--base-fee", "3000000000");
        AnvilProcess l1 = safe.L1;
        string[] command = [.. safe.Deploy, "--l1", l1.Address.ToString(), "--network", "sepolia", "--dry-run"];
        JsonElement quote = await CloudProcess.JsonAsync(Payer, command);
        JsonElement[] steps = [.. quote.GetProperty("steps").EnumerateArray()];
        Assert.Equal(4, steps.Count(
            step => step.GetProperty("name").GetString()!.StartsWith("registering", StringComparison.Ordinal)));

        // Two keys with 10 ETH, a spare with 1, four stakes; a base fee of 3 gwei and anvil's tip of 1.
        Assert.Equal((25e18m, 4e9m), (Wei(quote, "valueWei"), Wei(quote, "gasPriceWei")));
        Assert.Equal(25e18m + (steps.Sum(step => step.GetProperty("gas").GetDecimal()) * 4e9m), Wei(quote, "totalWei"));

        (int code, string output, _) = await CloudProcess.RunAsync(Keyless, command);
        Assert.Equal(0, code);
        Assert.Contains("deploying Portal", output, StringComparison.Ordinal);
        Assert.Contains("users have 7.7 days to react", output, StringComparison.Ordinal);
        await CloudProcess.RefusedAsync(
            "is no contract", "--council", Keyless, [.. command, "--council", $"0x{new string('1', 40)}"]);
        Assert.Matches($"{steps.Length} transactions cost about 25\\.\\d+ ETH at 4 gwei", output);
        Assert.Equal(0UL, (await HeadAsync(l1.Client)).Number);
        Assert.False(Directory.Exists(safe.Data));

        static decimal Wei(JsonElement of, string name) =>
            decimal.Parse(of.GetProperty(name).GetString()!, CultureInfo.InvariantCulture);
    }

    [Fact]
    public async Task A_network_that_is_not_the_endpoints_is_refused_before_anything_is_paid()
    {
        await using AnvilProcess l1 = await AnvilProcess.StartAsync(["--chain-id", "560048"], Cancel);
        string[] command = ["deploy", "--l1", l1.Address.ToString(), "--data", Data, "--network"];
        await CloudProcess.RefusedAsync("is on chain 560048", "an endpoint of Mainnet", Payer, [.. command, "mainnet"]);
        await CloudProcess.RefusedAsync(
            "a block each 12 s", "leave out --l1-block", Payer, [.. command, "hoodi", "--l1-block", "2s"]);
        await CloudProcess.RefusedAsync("mainnet, sepolia or hoodi", "--help", Payer, [.. command, "holesky"]);
        Assert.Equal(0UL, (await HeadAsync(l1.Client)).Number);
        Assert.False(Directory.Exists(Data));
    }

    private static async Task<L1Block> HeadAsync(L1Client client) =>
        (await client.GetBlockAsync(BlockTag.Latest, Cancel))!;
}
