using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Cli.Tests;

/// <summary>Money out of a chain that nobody runs any more.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class ClaimTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(12);
    private static readonly Address Receiver = Address.Parse("0x00000000000000000000000000000000000000ce");

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-claim-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task When_the_committee_is_gone_for_good_an_account_gets_its_ether_and_tokens_and_what_never_arrived()
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        await using AnvilProcess l1 = await AnvilProcess.StartAsync(["--block-time", "1"], limit.Token);
        await using HabitsProxy provider = await HabitsProxy.StartAsync(l1, Realistic.Habits, limit.Token);
        using ClosedPort gateway = new();
        Dictionary<string, string?> user = new() { ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey, ["PRECONF_L1"] = provider.Address.ToString(), ["PRECONF_API_KEY"] = null };
        user["PRECONF_URL"] = gateway.Url;
        await CloudProcess.JsonAsync(
            user, "deploy", "--data", _folder, "--committee", "1", "--l1-block", "1s", "--slot", "12s", "--chunk", "2s", "--epoch-slots", "2", "--max-backlog", "60s", "--proof-window", "5", "--close-delay", "1s", "--withdrawal-delay", "1s");
        await CloudProcess.JsonAsync(user, "deposit", "3", "--data", _folder);
        string token = (await TestToken.DeployAsync(l1.Client, AnvilProcess.ChainId, limit.Token)).ToString();
        await using (PreconfCloud cloud = await Realistic.StartAsync(new PreconfCloudOptions { DataFolder = _folder, L1 = provider.Address, Accounts = 0 }, limit.Token))
        {
            RollupL1 followed = cloud.Services.GetRequiredService<RollupL1>();
            await ProveAsync(1);
            await CloudProcess.JsonAsync(user, "deposit", "100", "--token", token, "--wait", "--url", cloud.Address.ToString(), "--data", _folder);
            await ProveAsync(2);

            async Task ProveAsync(ulong messages)
            {
                while (followed.View?.State.Proven.Record.DepositCount is not { } count || count < messages)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, limit.Token);
                }
            }
        }

        await CloudProcess.JsonAsync(user, "deposit", "0.5", "--data", _folder);
        (int code, _, string errors) = await CloudProcess.RunAsync(user, "claim", "--data", _folder);
        Assert.Equal(1, code);
        Assert.Contains("the chain goes on", errors, StringComparison.Ordinal);

        await l1.AskAsync("evm_increaseTime", [600], limit.Token);
        await l1.AskAsync("evm_mine", [], limit.Token);
        (code, _, errors) = await CloudProcess.RunAsync(user, "claim", "--to", token, "--data", _folder);
        Assert.Equal(2, code);
        Assert.Matches($@"^error: .*L1 rejects the claim: {token} rejects the call.*\n.*--to.*\n$", errors);

        // This claim has only L1 and an archive of blobs, and no file of the operator.
        (string own, string archive) = (Path.Combine(_folder, "own"), Path.Combine(_folder, "blobs"));
        string[] fetch = ["fetch", "--rollup", $"{RollupDeployment.Load(_folder)!.Genesis.Rollup}", "--data"];
        await CloudProcess.RefusedAsync("holds files of a rollup already", "--data", user, [.. fetch, _folder]);
        (code, _, errors) = await CloudProcess.RunAsync(user, [.. fetch, own]);
        Assert.True(code == 0, errors);
        JsonElement claimed = await CloudProcess.JsonAsync(
            user, "claim", "--to", Receiver.ToString(), "--blobs", archive, "--data", own);

        // The bridge's side on the L2 was paid by this account.
        UInt256 wei = UInt256.Parse(claimed.GetProperty("wei").GetString()!);
        Assert.True(wei > UInt256.Parse("3400000000000000000") && wei < UInt256.Parse("3500000000000000000"), wei.ToString());
        Assert.Equal(wei, await l1.Client.GetBalanceAsync(Receiver, BlockTag.Latest, limit.Token));
        Assert.Equal(
            "0", (await CloudProcess.JsonAsync(user, "claim", "--data", _folder)).GetProperty("wei").GetString());
        (code, _, errors) = await CloudProcess.RunAsync(user, "deposit", "1", "--data", _folder);
        Assert.Equal(2, code);
        Assert.Contains("L1 rejects the deposit: the chain has ended", errors, StringComparison.Ordinal);

        // The token's name, in slot 3, becomes "X".
        await l1.AskAsync("anvil_setStorageAt", [token, "0x3", $"0x58{new string('0', 60)}02"], limit.Token);

        // This claim starts from a snapshot. Anvil's blocks are final 64 blocks later.
        string store = Path.Combine(_folder, "snapshots");
        await l1.AskAsync("anvil_mine", [70], limit.Token);
        await CloudProcess.JsonAsync(user, "snapshot", "create", store, "--data", _folder);
        Directory.Delete(Path.Combine(_folder, "claim"), recursive: true);
        JsonElement tokens = await CloudProcess.JsonAsync(
            user, "claim", "--token", token, "--to", Receiver.ToString(), "--snapshot", store, "--data", _folder);
        Assert.Equal("100000000", tokens.GetProperty("units").GetString());
        Assert.Equal(100_000_000UL, await TestToken.BalanceAsync(l1.Client, Address.Parse(token), Receiver, limit.Token));
    }
}
