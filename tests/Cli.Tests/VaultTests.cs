using System.Text.Json;
using Cloud.Cli.Funds;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;
using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Cli.Tests;

/// <summary><c>cloud vault</c> on a whole chain whose keeper collects nothing.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class VaultTests
{
    private static readonly UInt256 Fees = UInt256.Parse("20000000000000000000");
    private static readonly Address Recipient = Address.Parse(new string('e', 40));

    [Fact]
    public async Task A_stranger_brings_the_fees_from_the_vault_to_the_treasury_and_the_recipient()
    {
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromMinutes(10));
        PreconfCloudOptions options = new()
        {
            Accounts = 0,
            Plan = Realistic.ShortPlan with
            {
                WithdrawalDelay = TimeSpan.FromSeconds(2),
                FeeRecipient = Recipient,
            },
            Settings = new Dictionary<string, string?> { ["Silo:CollectsFees"] = "false" },
        };
        await using PreconfCloud cloud = await Realistic.StartAsync(options, limit.Token);
        Dictionary<string, string?> stranger = new()
        {
            ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey,
            ["PRECONF_L1"] = cloud.L1!.Address.ToString(),
            ["PRECONF_URL"] = cloud.Address.ToString(),
            ["PRECONF_API_KEY"] = null,
        };

        // The deposit stands for the fees of a busy month.
        await RunAsync("deposit", "20", "--to", $"{VaultContract.Address}");
        HashSet<string> steps = [];
        JsonElement shown;
        do
        {
            await Task.Delay(cloud.Deployment.Genesis.Timing.Slot, limit.Token);
            shown = await RunAsync("vault", "--collect");
            steps.UnionWith(
                shown.GetProperty("sent").EnumerateArray().Select(static one => one.Text("step")!.Split(' ')[1]));
        }
        while (!steps.Contains("distribution"));

        Assert.Equal(["distribution", "payment", "proof", "withdrawal"], steps.Order(StringComparer.Ordinal));
        Assert.Equal(("0", 0), (shown.Text("vaultWei"), shown.GetProperty("withdrawals").GetArrayLength()));

        // The rest is the treasury's reserve, and what has refilled the keys.
        UInt256 paid = await cloud.L1Client.GetBalanceAsync(Recipient, BlockTag.Latest, limit.Token);
        Assert.True(paid > Fees / 2UL && paid < Fees, $"The recipient has {paid} wei.");

        Task<JsonElement> RunAsync(params string[] command) =>
            CloudProcess.JsonAsync(stranger, [.. command, "--data", cloud.DataFolder]);
    }
}
