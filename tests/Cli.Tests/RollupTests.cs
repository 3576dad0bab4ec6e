using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Gateway.Operators;
using Cloud.L1.JsonRpc;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Cli.Tests;

/// <summary>The commands that need an L1 or a gateway, against real ones.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class RollupTests : IDisposable
{
    private static readonly Dictionary<string, string?> Payer = new() { ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey, ["PRECONF_L1"] = null, ["PRECONF_LOAD_KEY"] = null, ["PRECONF_API_KEY"] = null };

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-rollup-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_rollup_is_deployed_inspected_run_loaded_and_watched()
    {
        await using AnvilProcess anvil = await AnvilProcess.StartAsync(["--block-time", "1"], TestContext.Current.CancellationToken);
        await using HabitsProxy l1 = await HabitsProxy.StartAsync(anvil, Realistic.Habits, TestContext.Current.CancellationToken);
        string url = l1.Address.ToString();
        string data = Path.Combine(_folder, "rollup");
        JsonElement deployed = await CloudProcess.JsonAsync(
            Payer, "deploy", "--l1", url, "--data", data, "--committee", "2", "--l1-block", "1s", "--slot", "12s", "--chunk", "2s", "--chain-id", "4242", "--fund", TestAccount.Of(0).Address.ToString());
        string rollup = deployed.GetProperty("rollup").GetString()!;

        JsonElement found = await CloudProcess.JsonAsync(Payer, "inspect", "--l1", url, "--data", data);
        Assert.Equal(rollup, found.GetProperty("rollup").GetString());
        JsonElement fromL1 = await CloudProcess.JsonAsync(Payer, "inspect", "--l1", url, "--rollup", rollup);
        Assert.Equal("10000000000000000000000", fromL1.GetProperty("unbackedWei").GetString());
        Assert.Equal(("12", "2", "4", "30"), (Parameter(found, "slotDuration"), Parameter(found, "committeeSize"), Parameter(found, "epochSlots"), Parameter(found, "proofWindow")));
        Assert.Equal(deployed.GetProperty("prover").GetString(), found.GetProperty("verifier").GetProperty("provers").EnumerateArray().Single().GetString());
        string[] validators = [.. deployed.GetProperty("validators").EnumerateArray().Select(validator => validator.GetString()!).Order(StringComparer.Ordinal)];
        Assert.Equal(validators, found.GetProperty("validators").EnumerateArray().Select(validator => validator.GetProperty("address").GetString()!).Order(StringComparer.Ordinal));
        Assert.Equal(validators, found.GetProperty("committee").GetProperty("members").EnumerateArray().Select(member => member.GetString()!).Order(StringComparer.Ordinal));

        await CloudProcess.RefusedAsync("holds the rollup", "another folder", Payer, "deploy", "--l1", url, "--data", data, "--l1-block", "1s", "--slot", "12s", "--chunk", "2s");
        await CloudProcess.RefusedAsync("is no rollup of this product", "--l1", Payer, "inspect", "--l1", url, "--rollup", TestAccount.Of(1).Address.ToString());
        Dictionary<string, string?> poor = new(Payer) { ["PRECONF_L1_KEY"] = TestAccount.Of(20).PrivateKey };
        await CloudProcess.RefusedAsync(
            "has 0 ETH on L1", "Send ETH", poor, "deploy", "--l1", url, "--data", Path.Combine(_folder, "poor"), "--json", "--l1-block", "1s", "--slot", "12s", "--chunk", "2s");

        await using PreconfCloud cloud = await Realistic.StartAsync(new PreconfCloudOptions { DataFolder = data, L1 = l1.Address }, TestContext.Current.CancellationToken);
        Assert.Equal(4242UL, cloud.ChainId);
        Assert.Equal(cloud.Replica.View.FindBlock(0UL)!.Hash.ToString(), Parameter(fromL1, "genesisHash"));
        string gateway = cloud.Address.ToString();
        JsonElement load = await CloudProcess.JsonAsync(Payer, "load", "--url", gateway, "--tps", "10", "--duration", "3s", "--senders", "5", "--until", "proposed");
        Assert.InRange(load.GetProperty("submitted").GetInt32(), 5, 40);
        Assert.Equal((0, 0, true), (load.GetProperty("lost").GetInt32(), load.GetProperty("refused").GetInt32(), load.GetProperty("reached").GetBoolean()));
        Assert.True(load.GetProperty("preconfirmedMs").GetProperty("p50").GetDouble() > 0);
        JsonElement status = await CloudProcess.JsonAsync(Payer, "status", "--url", gateway);
        Assert.Equal(rollup, status.GetProperty("network").GetProperty("rollup").GetString());

        // What one key has signed says nothing about another one, and an import of it must not look like one.
        IValidatorControl control = cloud.Services.GetRequiredService<IValidatorControl>();
        byte[] history = await control.ExportAsync(control.Validators[0], TestContext.Current.CancellationToken);
        Assert.Equal("", await control.ImportAsync(control.Validators[0], history, TestContext.Current.CancellationToken));
        Assert.Contains($"but of {control.Validators[0]}", await control.ImportAsync(control.Validators[1], history, TestContext.Current.CancellationToken), StringComparison.Ordinal);
        Dictionary<string, string?> penniless = new(Payer) { ["PRECONF_LOAD_KEY"] = TestAccount.Of(21).PrivateKey };
        await CloudProcess.RefusedAsync("has not enough on chain 4242", "send ETH on the L2", penniless, "load", "--json", "--url", gateway);
    }

    [Fact]
    public async Task A_rollup_whose_machine_is_gone_goes_on_from_its_backup_and_L1()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        await using AnvilProcess anvil = await AnvilProcess.StartAsync(["--block-time", "1"], cancel);
        await using HabitsProxy l1 = await HabitsProxy.StartAsync(anvil, Realistic.Habits, cancel);
        string url = l1.Address.ToString();
        string data = Path.Combine(_folder, "burned");
        string backup = Path.Combine(_folder, "rollup.tar.gz");
        await CloudProcess.JsonAsync(
            Payer, "deploy", "--l1", url, "--data", data, "--committee", "2", "--l1-block", "1s", "--slot", "12s", "--chunk", "2s", "--fund", TestAccount.Of(0).Address.ToString());
        ulong height;
        Hash256 hash;
        await using (PreconfCloud cloud = await Realistic.StartAsync(new PreconfCloudOptions { DataFolder = data, L1 = l1.Address }, cancel))
        {
            Assert.Equal(0, (await CloudProcess.RunAsync(Payer, "backup", backup, "--data", data)).Code);
            await CloudProcess.JsonAsync(Payer, "load", "--url", cloud.Address.ToString(), "--tps", "5", "--duration", "2s", "--until", "checkpointed");
            (height, hash) = cloud.Replica.View.Tips.Checkpointed;
        }

        Assert.True(height > 0);
        Directory.Delete(data, recursive: true);
        string restored = Path.Combine(_folder, "restored");
        await CloudProcess.RefusedAsync("cannot be read", "cloud backup", Payer, "restore", Path.Combine(_folder, "nowhere"), "--data", restored);
        (int code, string output, string errors) = await CloudProcess.RunAsync(Payer, "restore", backup, "--data", restored);
        Assert.True(code == 0, errors);
        Assert.Contains("sign from slot", output, StringComparison.Ordinal);
        await CloudProcess.RefusedAsync("holds a rollup", "--data", Payer, "restore", backup, "--data", restored);
        await using PreconfCloud again = await Realistic.StartAsync(new PreconfCloudOptions { DataFolder = restored, L1 = l1.Address }, cancel);
        while (again.Replica.View.Tips.Checkpointed.Number < height)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, cancel);
        }

        Assert.Contains(again.Replica.View.Recent, block => block.Number == height && block.Hash == hash);

        // The sixth account is new, so its funding has to wait until the validators sign again.
        await CloudProcess.JsonAsync(
            Payer, "load", "--url", again.Address.ToString(), "--tps", "6", "--duration", "2s",
            "--until", "checkpointed");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_prover_gets_its_state_from_L1_and_the_blobs_that_L1_lacks_from_a_gateway(bool hasBeacon)
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        await using PreconfCloud cloud = await Realistic.StartAsync(new PreconfCloudOptions { DataFolder = Path.Combine(_folder, "chain"), Plan = Realistic.Plan }, cancel);
        using JsonDocument keys = JsonDocument.Parse(await File.ReadAllBytesAsync(Path.Combine(cloud.DataFolder, "keys.json"), cancel));
        Dictionary<string, string?> prover = new(Payer) { ["PROVER_KEY"] = keys.RootElement.GetProperty("prover").GetString() };
        string l1 = cloud.L1!.Address.ToString();
        using ClosedPort away = new();
        string[] blobs = hasBeacon ? ["--beacon", l1] : ["--beacon", away.Url, "--gateway", $"{cloud.Address}"];
        (int code, string output, string errors) = await CloudProcess.RunAsync(
            prover,
            [
                "prove", "--l1", l1, .. blobs, "--rollup", $"{cloud.Deployment.Genesis.Rollup}", "--until", "1",
                "--shares", Path.Combine(_folder, "shares"), "--data", Path.Combine(_folder, "prover"),
                "--key-env", "PROVER_KEY",
            ]);
        Assert.True(code == 0, errors);
        Match last = Regex.Matches(output, @"L2 block (\d+), state (0x[0-9a-f]{64})").Last();
        ulong number = ulong.Parse(last.Groups[1].Value, CultureInfo.InvariantCulture);
        Assert.True(number > 0, output + errors);
        Assert.Equal(cloud.Replica.View.FindBlock(number)!.Header.StateRoot.ToString(), last.Groups[2].Value);
    }

    [Fact]
    public async Task Endpoints_of_different_chains_are_refused_before_anything_is_deployed()
    {
        await using AnvilProcess l1 = await AnvilProcess.StartAsync([], TestContext.Current.CancellationToken);
        await using AnvilProcess other = await AnvilProcess.StartAsync(["--chain-id", "5"], TestContext.Current.CancellationToken);
        PreconfCloudOptions options = new() { DataFolder = _folder, L1 = l1.Address, L1Fallbacks = [other.Address] };
        PreconfCloudException refusal = await Assert.ThrowsAsync<PreconfCloudException>(() => Realistic.StartAsync(options, TestContext.Current.CancellationToken));
        Assert.Contains("is on chain 5, and the first one on chain 31337", refusal.What, StringComparison.Ordinal);
        Assert.Equal(0UL, (await l1.Client.GetBlockAsync(BlockTag.Latest, TestContext.Current.CancellationToken))!.Number);
    }

    [Fact]
    public async Task Without_an_L1_or_a_key_or_with_options_that_do_not_fit_nothing_is_deployed()
    {
        string data = Path.Combine(_folder, "none");
        Dictionary<string, string?> keyless = new(Payer) { ["PRECONF_L1_KEY"] = null };
        await CloudProcess.RefusedAsync("no L1 is named", "--l1", Payer, "deploy", "--data", data);
        await CloudProcess.RefusedAsync("PRECONF_L1_KEY is not set", "--keystore", keyless, "deploy", "--data", data, "--l1", "http://127.0.0.1:1");
        await CloudProcess.RefusedAsync("Slot: 13", "change --slot", Payer, "deploy", "--data", data, "--l1", "http://127.0.0.1:1", "--slot", "13s");
        await CloudProcess.RefusedAsync("--committee is '129'", "--help", Payer, "deploy", "--committee", "129");
        await CloudProcess.RefusedAsync("--fund is 'me'", "--help", Payer, "deploy", "--fund", "me");
        string[] deploy = ["deploy", "--data", data, "--l1", "http://127.0.0.1:1"];
        string account = TestAccount.Of(0).Address.ToString();
        await CloudProcess.RefusedAsync(
            "threshold is 2", "the option", Payer, [.. deploy, "--prover", account, "--threshold", "2"]);
        Assert.False(Directory.Exists(data));
        await CloudProcess.RefusedAsync("cannot be reached", "--l1", Payer, "deploy", "--data", data, "--l1", "http://127.0.0.1:1");
        await CloudProcess.RefusedAsync("holds no rollup", "--rollup", Payer, "inspect", "--data", data, "--l1", "http://127.0.0.1:1");
        await CloudProcess.RefusedAsync("cannot be reached", "./run.sh", Payer, "load", "--url", "http://127.0.0.1:1");
        await CloudProcess.RefusedAsync("--tps is '0'", "--help", Payer, "load", "--tps", "0");
        await CloudProcess.RefusedAsync("--until", "--help", Payer, "load", "--until", "soon");
    }

    private static string Parameter(JsonElement found, string name) => found.GetProperty("parameters").GetProperty(name).GetString()!;
}
