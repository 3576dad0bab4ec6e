using System.Text.Json;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Cli.Tests;

/// <summary><c>cloud reward</c> against contracts on a real L1.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class RewardTests : IDisposable
{
    private static readonly Dictionary<string, string?> Payer = new() { ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey, ["PRECONF_L1"] = null };

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-reward-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_fund_is_put_up_and_pays_for_its_own_rollup_alone()
    {
        await using AnvilProcess l1 = await AnvilProcess.StartAsync(["--block-time", "1"], TestContext.Current.CancellationToken);
        string[] where = ["--l1", l1.Address.ToString(), "--data", Path.Combine(_folder, "rollup")];
        JsonElement deployed = await CloudProcess.JsonAsync(Payer, ["deploy", .. where, "--committee", "2", "--l1-block", "1s", "--slot", "12s", "--chunk", "2s"]);

        await CloudProcess.RefusedAsync("0 ETH pays nobody", "--help", Payer, ["reward", "offer", "0", .. where]);
        await CloudProcess.RefusedAsync("from 0 to 10000", "--help", Payer, ["reward", "offer", "0.001", "--late-share", "50%", .. where]);
        JsonElement offered = await CloudProcess.JsonAsync(Payer, ["reward", "offer", "0.001", "--pay-in", "2", .. where]);
        Assert.Equal((deployed.GetProperty("rollup").GetString(), "1000000000000000"), (offered.GetProperty("rollup").GetString(), offered.GetProperty("rewardWei").GetString()));
        string fund = offered.GetProperty("fund").GetString()!;
        Assert.Equal("0x1bc16d674ec80000", (await l1.AskAsync("eth_getBalance", [fund, "latest"], TestContext.Current.CancellationToken)).GetString());

        Assert.Equal(0, (await CloudProcess.JsonAsync(Payer, ["reward", "claim", fund, .. where])).GetArrayLength());
        await CloudProcess.RefusedAsync("is no fund of the rollup", "reward offer", Payer, ["reward", "claim", TestAccount.Of(3).Address.ToString(), .. where]);
    }
}
