using System.Text.Json;
using Cloud.Cli.Funds;
using Cloud.Deployment.Folders;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.Settlement.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Cli.Tests;

/// <summary>Money out of a chain that has ended below its proven tip.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class VetoedClaimTests : IDisposable
{
    private const int Days = 29 * 86_400;
    private const string Proven = "0x00000000000000000000000000000000000000c1";
    private const string Unproven = "0x00000000000000000000000000000000000000c2";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-veto-").FullName;
    private readonly Dictionary<string, string?> _user = new() { ["PRECONF_API_KEY"] = null };

    private string Store => Path.Combine(_folder, "snapshots");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_claim_pays_the_last_good_state_and_withdrawals_in_flight_and_says_what_a_snapshot_lacks()
    {
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);

        // Blocks are final after two more.
        await using AnvilProcess l1 =
            await AnvilProcess.StartAsync(["--block-time", "1", "--slots-in-an-epoch", "1"], limit.Token);
        await using HabitsProxy provider = await HabitsProxy.StartAsync(l1, Realistic.Habits, limit.Token);
        using ClosedPort gateway = new();
        (_user["PRECONF_L1_KEY"], _user["PRECONF_L1"]) = (TestAccount.Of(0).PrivateKey, provider.Address.ToString());
        _user["PRECONF_URL"] = gateway.Url;
        JsonElement deployed = await RunAsync(
            "deploy --committee 1 --l1-block 1s --slot 12s --chunk 2s --epoch-slots 2 --proof-window 5 "
                + "--max-backlog 60s --close-delay 14d --withdrawal-delay 1h");
        await RunAsync("deposit 3");
        ulong good = await RunChainAsync(provider, limit.Token);
        IL1Signer prover = RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 1).Prover;
        L1Call veto = new(Address.Parse(deployed.Text("rollup")!), ByName.Rollup("veto", good + 1));
        Checked<L1Receipt> vetoed = await new Wallet(Chain.L1(l1.Rpc), prover, TimeProvider.System)
            .SendAsync("the veto", veto, "", limit.Token);
        Assert.True(vetoed.TryGet(out _, out Refusal? refusal), refusal?.Cause);
        await SkipAsync();
        await RunAsync($"snapshot create {Store}");

        (int code, string output, string errors) = await CloudProcess.RunAsync(
            _user, "claim", "--snapshot", Store, "--json", "--data", _folder);
        Assert.True(code == 0, errors);
        using JsonDocument first = JsonDocument.Parse(output);
        Assert.Equal(good, first.RootElement.GetProperty("checkpoint").GetUInt64());
        Assert.Equal((Proven, "paid"), WithdrawalOf(first.RootElement));
        Assert.Contains($"the chain has ended before it, with checkpoint {good}", errors, StringComparison.Ordinal);
        Assert.Contains("are not recovered: the chain has 1,", errors, StringComparison.Ordinal);

        // 3 ETH without two withdrawals and their fees, and the deposit that only vetoed checkpoints have.
        Assert.Matches(@"^299\d{16}$", first.RootElement.Text("wei"));

        Directory.Delete(Path.Combine(_folder, "claim"), recursive: true);
        (code, output, errors) = await CloudProcess.RunAsync(_user, "claim", "--json", "--data", _folder);
        Assert.True(code == ExitCode.Unfinished, errors);
        JsonElement second = JsonElement.Parse(output);
        Assert.Equal(("0", 0), (second.Text("wei"), second.GetProperty("unknownWithdrawals").GetInt32()));
        Assert.Equal((Unproven, "delayed"), WithdrawalOf(second));
        await SkipAsync();
        Assert.Equal((Unproven, "paid"), WithdrawalOf(await RunAsync("claim")));
        foreach (string receiver in (string[])[Proven, Unproven])
        {
            Assert.Equal(
                250_000_000_000_000_000UL,
                await l1.Client.GetBalanceAsync(Address.Parse(receiver), BlockTag.Latest, limit.Token));
        }

        async Task SkipAsync()
        {
            await l1.AskAsync("evm_increaseTime", [Days], limit.Token);
            await l1.AskAsync("anvil_mine", [3], limit.Token);
        }
    }

    private static (string?, string?) WithdrawalOf(JsonElement claim)
    {
        JsonElement withdrawal = Assert.Single(claim.GetProperty("withdrawals").EnumerateArray());
        return (withdrawal.Text("to")?.ToLowerInvariant(), withdrawal.Text("stage"));
    }

    private static async Task UntilAsync(Func<Task<bool>> condition, CancellationToken cancellationToken)
    {
        while (!await condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(500), TimeProvider.System, cancellationToken);
        }
    }

    /// <summary>Begins two withdrawals, takes a snapshot, and has a later deposit proven.</summary>
    /// <returns>The snapshot's checkpoint.</returns>
    private async Task<ulong> RunChainAsync(HabitsProxy provider, CancellationToken token)
    {
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions { DataFolder = _folder, L1 = provider.Address, Accounts = 0 }, token);
        RollupL1 followed = cloud.Services.GetRequiredService<RollupL1>();
        await UntilAsync(() => Task.FromResult(followed.View?.State.Pending.Record.DepositCount > 0), token);
        string withdraw = $"withdraw --url {cloud.Address}";
        string proven = (await RunAsync($"{withdraw} --amount 0.25 --to {Proven}")).Text("transaction")!;
        string unproven = (await RunAsync($"{withdraw} --amount 0.25 --to {Unproven}")).Text("transaction")!;
        await cloud.WaitForAsync<Replica.Statuses.TransactionStatus.Proven>(Hash256.Parse(unproven), token);
        using HttpClient http = new() { BaseAddress = cloud.Address };
        ulong block = (await ProgressAsync(unproven)).GetProperty("block").GetUInt64();
        JsonElement snapshot = default;
        await UntilAsync(
            async () => await TryAsync($"snapshot create {Store}") is { } made
                && (snapshot = made).GetProperty("block").GetUInt64() >= block,
            token);
        ulong good = snapshot.GetProperty("checkpoint").GetUInt64();

        await RunAsync("deposit 0.5");
        await UntilAsync(() => Task.FromResult(followed.View?.State.Proven.Record.DepositCount > 1), token);
        await UntilAsync(async () => (await FirstAsync(proven)).Text("step") == "provable", token);
        JsonElement delayed = (await TryAsync($"{withdraw} --transaction {proven}"))!.Value;
        Assert.Equal(("delayed", "delay"), (delayed.Text("stage"), delayed.Text("waitsFor")));
        Assert.Equal("delay", (await FirstAsync(proven)).Text("waitsFor"));
        return good;

        async Task<JsonElement> FirstAsync(string hash) => (await ProgressAsync(hash)).GetProperty("withdrawals")[0];

        async Task<JsonElement> ProgressAsync(string hash) => JsonSerializer.Deserialize<JsonElement>(
            await http.GetStringAsync($"api/v1/transactions/{hash}/withdrawals", token));
    }

    private Task<JsonElement> RunAsync(string command) =>
        CloudProcess.JsonAsync(_user, [.. command.Split(' '), "--data", _folder]);

    /// <summary>What a command prints that may fail, or be unfinished; null for nothing.</summary>
    private async Task<JsonElement?> TryAsync(string command)
    {
        (int code, string output, string errors) =
            await CloudProcess.RunAsync(_user, [.. command.Split(' '), "--json", "--data", _folder]);
        Assert.True(code != ExitCode.Unusable, errors);
        return string.IsNullOrWhiteSpace(output) ? null : JsonSerializer.Deserialize<JsonElement>(output);
    }
}
