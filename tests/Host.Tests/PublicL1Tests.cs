using System.Net;
using System.Text.Json;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.L1;
using Cloud.Silo;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

/// <summary>What the programs refuse on an L1 that is not for development. Its well-known accounts have ETH.</summary>
[Trait("Category", "EndToEnd")]
public sealed class PublicL1Tests : IAsyncLifetime
{
    private const ulong Sepolia = 11_155_111;
    private const string Password = "a long sentence that nobody guesses";
    private const string PasswordVariable = "PRECONF_KEY_PASSWORD";
    private const string PayerVariable = "PRECONF_L1_KEY";

    private static readonly TestAccount Payer = TestAccount.Of(1);
    private static readonly string[] Small =
        ["--committee", "1", "--l1-block", "1s", "--slot", "6s", "--chunk", "2s", "--max-backlog", "24s"];

    private readonly string _folder = Directory.CreateTempSubdirectory("public-l1-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private readonly Dictionary<string, string> _variables = [];
    private AnvilProcess _l1 = null!;

    private string Data => Path.Combine(_folder, "data");

    private string KeyFile => Path.Combine(Data, RollupKeys.FileName);

    public async ValueTask InitializeAsync()
    {
        _l1 = await AnvilProcess.StartAsync(["--chain-id", $"{Sepolia}", "--block-time", "1"], _token);
        _variables["PRECONF_L1"] = $"{_l1.Address}";
        _variables["Gateway__Keys__OperatorKey"] = HostApi.Key;
        (_variables[PayerVariable], _variables[PasswordVariable]) = (Payer.PrivateKey, "");
    }

    public async ValueTask DisposeAsync()
    {
        await _l1.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_node_deploys_nothing_into_an_empty_folder()
    {
        _variables[PasswordVariable] = Password;
        using HostProcess node = new(Data, SiloPorts.FindFree(), _variables, Small);
        (int code, string errors) = await node.EndedAsync(TimeSpan.FromMinutes(2));
        Assert.Equal((1, false, 0UL), (code, File.Exists(KeyFile), await SentAsync(Payer)));
        Assert.Contains("cloud deploy", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deployment_its_dry_run_and_a_creation_name_every_open_point_and_pay_nothing()
    {
        string[] points = ["10000 ETH", "chain id 7357", PasswordVariable];
        string[] deploy = ["deploy", "--data", Data, "--chain-id", "7357", "--fund", $"{Payer.Address}", .. Small];
        foreach (string[] words in (string[][])[[.. deploy, "--dry-run"], deploy])
        {
            (int code, _, string errors) = await CloudAsync(words);
            Assert.Equal(2, code);
            Assert.All(points, point => Assert.Contains(point, errors, StringComparison.Ordinal));
        }

        (_, _, string same) = await CloudAsync("deploy", "--data", Data, "--chain-id", $"{Sepolia}", "--dry-run");
        Assert.Contains($"chain id {Sepolia}", same, StringComparison.Ordinal);

        (RunningProgram host, HostApi api) = await StartHostAsync();
        using (host)
        using (api)
        {
            Dictionary<string, object> alloc =
                new() { [$"{Payer.Address}"] = new { balance = "10000000000000000000000" } };
            (HttpStatusCode status, JsonElement problem) =
                await api.BeginAsync(new { name = "bakery", chainId = 7357, alloc });
            Assert.Equal(HttpStatusCode.BadRequest, status);
            Assert.All(points, point => Assert.Contains(point, problem.ToString(), StringComparison.Ordinal));
        }

        Assert.Empty(Directory.GetFiles(_folder, RollupKeys.FileName, SearchOption.AllDirectories));
        Assert.Equal(0UL, await SentAsync(Payer));
    }

    [Fact]
    public async Task Neither_program_takes_an_L1_url_with_a_password_as_an_argument()
    {
        string[] l1 = ["--data", Data, "--l1", $"http://user:secret@{_l1.Address.Authority}"];
        foreach (Launch launch in (Launch[])[Launch.Node(l1), Launch.Cloud(["inspect", .. l1])])
        {
            (int code, _, string errors) = await launch.RunAsync(_token);
            Assert.Equal(2, code);
            Assert.Contains("set PRECONF_L1", errors, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_host_without_a_key_has_no_payer()
    {
        (_variables[PayerVariable], _variables[PasswordVariable]) = ("", Password);
        (RunningProgram host, HostApi api) = await StartHostAsync();
        using (host)
        using (api)
        {
            JsonElement[] answers =
            [
                (await api.SendAsync(HttpMethod.Get, "operator/v1/payer")).Body,
                (await api.BeginAsync(new { name = "bakery" })).Body,
            ];
            Assert.All(answers, static body => Assert.Contains(PayerVariable, $"{body}", StringComparison.Ordinal));
        }

        Assert.Equal(0UL, await SentAsync(TestAccount.Of(0)));
    }

    [Fact]
    public async Task A_rollup_keeps_its_drawn_chain_id_through_an_interruption_and_its_node_has_no_default_payer()
    {
        _variables[PasswordVariable] = Password;
        string[] deploy = ["deploy", "--data", Data, .. Small];
        using (RunningProgram first = Launch.Cloud(deploy).With(_variables).Start())
        {
            // The contracts have the chain id from here on.
            await HostApi.UntilAsync(() => Task.FromResult(DeploymentRecord.Load(Data)?.Genesis is not null));
            first.Kill();
            await first.EndAsync(_token);
        }

        (int code, _, string errors) = await CloudAsync(deploy);
        Assert.True(code == 0, errors);
        Assert.InRange(RollupDeployment.Load(Data)!.Genesis.Chain.ChainId, 1_000_000_000UL, (ulong)int.MaxValue);
        Assert.True(RollupKeys.IsSealed(KeyFile));

        _variables[PayerVariable] = "";
        using HostProcess node = new(Data, SiloPorts.FindFree(), _variables);
        await node.StartedAsync();
        using HostApi api = new(node.Address);
        (_, JsonElement answer) = await api.SendAsync(HttpMethod.Post, "operator/v1/validators", "{}");
        Assert.Contains(PayerVariable, $"{answer}", StringComparison.Ordinal);
        Assert.Equal(0UL, await SentAsync(TestAccount.Of(0)));

        // Nobody takes its gateway's word for the rollup.
        string member = Path.Combine(_folder, "member");
        using (HostProcess follower = new(member, SiloPorts.FindFree(), _variables, "--follow", $"{node.Address}"))
        {
            Assert.Contains("--rollup", (await follower.EndedAsync()).Errors, StringComparison.Ordinal);
        }

        string[] join = ["join", $"{node.Address}", "--data", member];
        Assert.Contains("--rollup", (await CloudAsync(join)).Errors, StringComparison.Ordinal);
        join = [.. join, "--rollup", $"{RollupDeployment.Load(Data)!.Genesis.Rollup}"];
        _variables[PasswordVariable] = "";
        Assert.Contains(PasswordVariable, (await CloudAsync(join)).Errors, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(member, RollupKeys.FileName)));
        _variables[PasswordVariable] = Password;
        Assert.Equal(0, (await CloudAsync(join)).Code);
        node.Terminate();
        await node.EndedAsync();
    }

    [Fact]
    public async Task An_older_rollup_needs_a_password_for_its_keys_and_takes_no_deposit_while_it_is_unbacked()
    {
        RollupPlan plan = FundedAccounts.AddTo(
            RollupPlan.On(TimeSpan.FromSeconds(1)) with
            {
                CommitteeSize = 1,
                Chunk = TimeSpan.FromSeconds(2),
                MaxBacklog = TimeSpan.FromSeconds(24),
                Safeguards = new RollupSafeguards { OpenRegistration = true },
            },
            1,
            false);
        Directory.CreateDirectory(Data);
        RollupKeys keys = RollupKeys.LoadOrCreate(KeyFile, 1);
        RollupProvisioner earlierRelease =
            new(_l1.Client, Sepolia, LocalL1.Rich, TimeSpan.FromMilliseconds(50), TimeProvider.System);
        Assert.Null(
            await earlierRelease.DeployIntoAsync(Data, plan, keys, null, _token) as ProvisioningOutcome.Failed);

        using (HostProcess node = new(Data, SiloPorts.FindFree(), _variables))
        {
            (_, string errors) = await node.EndedAsync(TimeSpan.FromMinutes(2));
            Assert.Contains(PasswordVariable, errors, StringComparison.Ordinal);
        }

        string backup = Path.Combine(_folder, "backup.tar.gz");
        (string[] Words, string Cause)[] refusals =
        [
            (["backup", backup], PasswordVariable),
            (["validator", "register"], PasswordVariable),
            (["deposit", "1", "--no-wait", "--url", $"http://127.0.0.1:{SiloPorts.FindFree()}"], "no deposit backs"),
        ];
        foreach ((string[] words, string cause) in refusals)
        {
            (int code, _, string errors) = await CloudAsync([.. words, "--data", Data]);
            Assert.True(code == 2 && errors.Contains(cause, StringComparison.Ordinal), $"{words[0]}: {code} {errors}");
        }

        Assert.Equal((0UL, false), (await SentAsync(Payer), File.Exists(backup)));
        _variables[PasswordVariable] = Password;
        Assert.Equal(0, (await CloudAsync("backup", backup, "--data", Data)).Code);
        string restored = Path.Combine(_folder, "restored");
        RollupBackup.Restore(backup, restored, DateTimeOffset.UtcNow);
        Assert.True(RollupKeys.IsSealed(Path.Combine(restored, RollupKeys.FileName)));
    }

    private Task<(int Code, string Output, string Errors)> CloudAsync(params string[] words) =>
        Launch.Cloud(words).With(_variables).RunAsync(_token);

    private async Task<(RunningProgram Host, HostApi Api)> StartHostAsync()
    {
        string url = $"http://127.0.0.1:{SiloPorts.FindFree()}";
        Directory.CreateDirectory(Data);
        RunningProgram host = Launch.Node(["--rollups", Data, "--listen", url]).With(_variables).Start();
        await host.SaidAsync("0 rollups", _token);
        return (host, new HostApi(new Uri(url)));
    }

    private async Task<ulong> SentAsync(TestAccount account) =>
        (await _l1.Client.GetNonceAsync(account.Address, BlockTag.Pending, _token)).Require();
}
