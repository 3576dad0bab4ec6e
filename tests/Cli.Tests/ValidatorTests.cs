using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Cli.Tests;

/// <summary><c>cloud validator</c> against contracts on a real L1.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class ValidatorTests : IDisposable
{
    private const string Password = "a long sentence";

    private static readonly Dictionary<string, string?> Payer = new() { ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey, ["PRECONF_L1"] = null, ["PRECONF_KEY_PASSWORD"] = Password };
    private static readonly Dictionary<string, string?> Stranger = new(Payer) { ["PRECONF_L1_KEY"] = TestAccount.Of(1).PrivateKey };

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-validator-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_validator_joins_leaves_and_gets_its_stake_back()
    {
        await using AnvilProcess l1 = await AnvilProcess.StartAsync(["--block-time", "1"], Cancel);
        string[] where = ["--l1", l1.Address.ToString(), "--data", Path.Combine(_folder, "rollup")];
        JsonElement deployed = await CloudProcess.JsonAsync(Payer, ["deploy", .. where, "--committee", "2", "--l1-block", "1s", "--slot", "12s", "--chunk", "2s"]);
        Address rollup = Address.Parse(deployed.GetProperty("rollup").GetString()!);
        string keys = Path.Combine(_folder, "rollup", RollupKeys.FileName);

        await CloudProcess.RefusedAsync(
            "is on the rollup's allow-list", "govern schedule allow", Stranger, ["validator", "register", .. where]);
        (int exitCode, string json, string warnings) =
            await CloudProcess.RunAsync(Payer, ["validator", "register", "--json", .. where]);
        Assert.True(exitCode == 0, warnings);
        Assert.Matches("warning: .* 2 of 2 seats", warnings);
        JsonElement registered = JsonElement.Parse(json);
        string validator = registered.GetProperty("validator").GetString()!;
        Assert.Equal(("queued", TestAccount.Of(0).Address.ToString()), (Status(registered), registered.GetProperty("withdrawer").GetString()));
        Assert.True(RollupKeys.IsSealed(keys));
        byte[] kept = Assert.Single(
            RollupKeys.LoadOrCreate(keys, 0, Password).Validators, key => LocalSigner.Create(key) is KeyResult.Loaded { Signer.Address: var address } && address.ToString() == validator);
        string keystore = Path.Combine(_folder, "validator.json");
        await File.WriteAllTextAsync(keystore, KeystoreFile.Encrypt(kept, Password), Cancel);
        await CloudProcess.RefusedAsync("is registered already", "--key", Payer, ["validator", "register", "--key", keystore, .. where]);
        await CloudProcess.RefusedAsync("not in the set yet", "next epoch", Payer, ["validator", "exit", validator, .. where]);

        byte[] remote = RollupKeys.CreateKey();
        string address = ((KeyResult.Loaded)LocalSigner.Create(remote)).Signer.Address.ToString();
        await using (SignerServer signer = await SignerServer.StartAsync(remote))
        {
            Assert.Equal("queued", Status(await CloudProcess.JsonAsync(Payer, ["validator", "register", "--signer", signer.Address, "--address", address, .. where])));
        }

        await CloudProcess.RefusedAsync("belong together", "keystore file", Payer, ["validator", "register", "--address", address, .. where]);

        await CloudProcess.JsonAsync(Payer, ["govern", "limit-seats", "0", .. where]);
        await CloudProcess.RefusedAsync("allow-list", "seats", Payer, ["validator", "register", .. where]);
        await CloudProcess.RefusedAsync("0 seats left", "owner", Payer, ["govern", "limit-seats", "1", .. where]);

        // Two epochs of four slots: what was asked for in one epoch takes effect in a later one.
        await ReachNextCommitteeAsync(l1, rollup, TimeSpan.FromSeconds(96));
        Assert.Equal("active", Status((await CloudProcess.JsonAsync(Payer, ["validator", "status", validator, .. where]))[0]));
        await CloudProcess.RefusedAsync("only", "--keystore", Stranger, ["validator", "exit", validator, .. where]);
        (exitCode, string advice, _) = await CloudProcess.RunAsync(Payer, ["validator", "exit", validator, .. where]);
        Assert.Equal(0, exitCode);
        Assert.Matches(@"last\s+seat\s+is\s+over", advice);

        // Of four, one is on its way out. A committee of two may shrink to one, so two more may leave.
        string[] last = [.. RollupDeployment.Load(where[^1])!.Genesis.Validators.Select(static one => one.ToString())];
        await CallRollAsync(l1, address, last[1], where);
        Assert.Equal("exiting", Status(await CloudProcess.JsonAsync(Payer, ["validator", "exit", last[1], .. where])));
        await CloudProcess.RefusedAsync("stop the chain", "--force", Payer, ["validator", "exit", last[0], .. where]);

        // At the floor it only gives notice, also before the first checkpoint.
        Assert.Equal(
            "active",
            Status(await CloudProcess.JsonAsync(Payer, ["validator", "exit", last[0], "--force", .. where])));
        await CloudProcess.RefusedAsync("cannot be withdrawn", "cloud validator exit", Stranger, ["validator", "withdraw", validator, .. where]);

        await ReachNextCommitteeAsync(l1, rollup, TimeSpan.FromSeconds(96));
        await CloudProcess.RefusedAsync("can be withdrawn for", "try again then", Stranger, ["validator", "withdraw", validator, .. where]);
        await l1.AskAsync("evm_increaseTime", [30 * 86_400], Cancel);
        await l1.AskAsync("evm_mine", [], Cancel);
        Assert.Equal("none", Status(await CloudProcess.JsonAsync(Stranger, ["validator", "withdraw", validator, .. where])));
    }

    private static string? Status(JsonElement validator) => validator.GetProperty("status").GetString();

    /// <summary>Both are reported. The one whose key is in the data folder answers, and the other is removed.</summary>
    private static async Task CallRollAsync(AnvilProcess l1, string absent, string present, string[] where)
    {
        await CloudProcess.JsonAsync(Payer, ["validator", "report", present, .. where]);
        JsonElement answered = await CloudProcess.JsonAsync(Payer, ["validator", "answer", present, .. where]);
        Assert.Null(answered.GetProperty("removableAt").GetString());
        JsonElement reported = await CloudProcess.JsonAsync(Payer, ["validator", "report", absent, .. where]);
        DateTimeOffset removableAt = reported.GetProperty("removableAt").GetDateTimeOffset();
        await CloudProcess.RefusedAsync(
            "can still answer", "try again", Payer, ["validator", "remove", absent, .. where]);
        await l1.AskAsync("evm_mine", [removableAt.ToUnixTimeSeconds()], Cancel);
        await CloudProcess.JsonAsync(Stranger, ["validator", "remove", absent, .. where]);
    }

    private static async Task ReachNextCommitteeAsync(AnvilProcess l1, Address rollup, TimeSpan wait)
    {
        await l1.AskAsync("evm_increaseTime", [(int)wait.TotalSeconds], Cancel);
        await l1.AskAsync("evm_mine", [], Cancel);
        IL1Signer keeper = ((KeyResult.Loaded)LocalSigner.Create(Hex.Decode(TestAccount.Of(2).PrivateKey))).Signer;
        L1Sender sender = new(l1.Client, keeper, 31337, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100), TimeProvider.System);
        Assert.IsType<SenderOutcome.Mined>(await new RollupDeployer(sender).SetUpEpochAsync(rollup, Cancel));
    }
}
