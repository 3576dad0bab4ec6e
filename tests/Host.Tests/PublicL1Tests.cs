using System.Net;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using static Cloud.Tests.SafeDeployment;

namespace Cloud.Host.Tests;

/// <summary>What the programs refuse on an L1 that is not for development. Its well-known accounts have ETH.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class PublicL1Tests : IAsyncLifetime
{
    private static readonly string[] Small = ["--committee", "1", .. Timing];

    /// <summary>As the console sends it: the host's own prover, one second prover and a standby.</summary>
    private static readonly object Bakery = new
    {
        name = "bakery",
        owner = $"{Owner.Address}",
        secondProvers = (string[])[$"{SecondProvers[0].Address}"],
        standbyProvers = (string[])[$"{Provers[0].Address}"],
        standbySecondProvers = (string[])[$"{SecondProvers[1].Address}"],
        standbyThreshold = "1",
    };

    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private SafeDeployment _safe = null!;

    private Dictionary<string, string> Variables => _safe.Variables;

    private string Data => _safe.Data;

    private string KeyFile => Path.Combine(Data, RollupKeys.FileName);

    public async ValueTask InitializeAsync()
    {
        _safe = await StartAsync();
        (Variables["Gateway__Keys__OperatorKey"], Variables[PasswordVariable]) = (HostApi.Key, "");
    }

    public ValueTask DisposeAsync() => _safe.DisposeAsync();

    [Fact]
    public async Task A_node_deploys_nothing_into_an_empty_folder()
    {
        Variables[PasswordVariable] = Password;
        using HostProcess node = new(Data, SiloPorts.FindFree(), Variables);
        (int code, string errors) = await node.EndedAsync(TimeSpan.FromMinutes(2));
        Assert.Equal((1, false, 0UL), (code, File.Exists(KeyFile), await _safe.SentAsync(Payer)));
        Assert.Contains("cloud deploy", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_reads_no_other_programs_settings_in_its_working_folder()
    {
        string other = Path.Combine(_safe.Folder, "appsettings.json");
        await File.WriteAllTextAsync(other, """{"Silo":{"Role":"of another program"}}""", _token);
        Launch node = Launch.Node("--data", Data, "--listen", $"http://127.0.0.1:{SiloPorts.FindFree()}");
        (_, _, string errors) = await (node with { Folder = _safe.Folder }).With(Variables).RunAsync(_token);
        Assert.Contains("holds no rollup", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deployment_its_dry_run_and_a_creation_name_every_open_point_and_pay_nothing()
    {
        Variables.Remove("PRECONF_BLOBS");
        string[] points =
        [
            "10000 ETH", "chain id 7357", PasswordVariable, "--blobs", "--owner", "--second-prover", "--standby",
        ];
        string[] deploy = ["deploy", "--data", Data, "--chain-id", "7357", "--fund", $"{Payer.Address}", .. Small];
        foreach (string[] words in (string[][])[[.. deploy, "--dry-run"], deploy])
        {
            (int code, _, string errors) = await _safe.CloudAsync(words);
            Assert.Equal(2, code);
            Assert.All(points, point => Assert.Contains(point, errors, StringComparison.Ordinal));
        }

        (_, _, string same) =
            await _safe.CloudAsync("deploy", "--data", Data, "--chain-id", $"{L1ChainId}", "--dry-run");
        Assert.Contains($"chain id {L1ChainId}", same, StringComparison.Ordinal);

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

        Assert.Empty(Directory.GetFiles(_safe.Folder, RollupKeys.FileName, SearchOption.AllDirectories));
        Assert.Equal(0UL, await _safe.SentAsync(Payer));
    }

    [Fact]
    public async Task Neither_program_takes_an_L1_url_with_a_password_as_an_argument()
    {
        string[] l1 = ["--data", Data, "--l1", $"http://user:secret@{_safe.L1.Address.Authority}"];
        foreach (Launch launch in (Launch[])[Launch.Node(l1), Launch.Cloud(["inspect", .. l1])])
        {
            (int code, _, string errors) = await launch.RunAsync(_token);
            Assert.Equal(2, code);
            Assert.Contains("set PRECONF_L1", errors, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Neither_verifier_takes_a_proofs_word_for_its_rollup()
    {
        string proof = Checkout.PathOf("clients/verify/tests/sample-proof.json");
        Launch script = new("node", ["--import", "tsx", "src/cli.ts", proof])
        {
            Folder = Checkout.PathOf("clients/verify"),
        };
        foreach (Launch verifier in (Launch[])[Launch.Cloud("verify", proof), script])
        {
            (int code, _, string errors) = await verifier.With(Variables).RunAsync(_token);
            Assert.Equal((2, true), (code, errors.Contains("with --rollup", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task A_host_without_a_key_has_no_payer()
    {
        (Variables[PayerVariable], Variables[PasswordVariable]) = ("", Password);
        (RunningProgram host, HostApi api) = await StartHostAsync();
        using (host)
        using (api)
        {
            JsonElement[] answers =
            [
                (await api.SendAsync(HttpMethod.Get, "operator/v1/payer")).Body,
                (await api.BeginAsync(Bakery)).Body,
            ];
            Assert.All(answers, static body => Assert.Contains(PayerVariable, $"{body}", StringComparison.Ordinal));
        }

        Assert.Equal(0UL, await _safe.SentAsync(TestAccount.Of(0)));
    }

    [Fact]
    public async Task A_host_accepts_a_creation_that_passes_the_gate()
    {
        Variables[PasswordVariable] = Password;
        (RunningProgram host, HostApi api) = await StartHostAsync();
        using (host)
        using (api)
        {
            (Variables["PRECONF_URL"], Variables["PRECONF_API_KEY"]) = ($"{api.Address}", HostApi.Key);
            await _safe.OutputAsync(["rollup", "create", "dairy", "--dry-run", .. Parties]);
            (HttpStatusCode status, JsonElement answer) = await api.BeginAsync(Bakery);
            Assert.True(status == HttpStatusCode.Accepted, $"{answer}");
            await HostApi.UntilAsync(async () => await _safe.SentAsync(Payer) > 0);
        }
    }

    [Fact]
    public async Task A_rollup_keeps_its_drawn_chain_id_through_an_interruption_and_its_node_has_no_default_payer()
    {
        (Variables[PasswordVariable], Variables["PRECONF_BLOBS"]) = (Password, "");
        string[] deploy = [.. _safe.Deploy, .. Small];
        using (RunningProgram first = Launch.Cloud(deploy).With(Variables).Start())
        {
            // The contracts have the chain id from here on.
            await HostApi.UntilAsync(() => Task.FromResult(DeploymentRecord.Load(Data)?.Genesis is not null));
            first.Kill();
            await first.EndAsync(_token);
        }

        Assert.Contains($"--blobs {_safe.Archive}", await _safe.OutputAsync(deploy), StringComparison.Ordinal);
        Assert.InRange(RollupDeployment.Load(Data)!.Genesis.Chain.ChainId, 1_000_000_000UL, (ulong)int.MaxValue);
        Assert.True(RollupKeys.IsSealed(KeyFile));

        (Variables[PayerVariable], Variables["PRECONF_BLOBS"]) = ("", _safe.Archive);
        using HostProcess node = new(Data, SiloPorts.FindFree(), Variables);
        await node.StartedAsync();
        using HostApi api = new(node.Address);
        (_, JsonElement answer) = await api.SendAsync(HttpMethod.Post, "operator/v1/validators", "{}");
        Assert.Contains("name who gets the stake back", $"{answer}", StringComparison.Ordinal);
        string named = $$"""{"withdrawer":"{{TestAccount.Of(5).Address}}"}""";
        (_, answer) = await api.SendAsync(HttpMethod.Post, "operator/v1/validators", named);
        Assert.Contains(PayerVariable, $"{answer}", StringComparison.Ordinal);
        Assert.Equal(0UL, await _safe.SentAsync(TestAccount.Of(0)));

        // Nobody takes its gateway's word for the rollup.
        string member = Path.Combine(_safe.Folder, "member");
        using (HostProcess follower = new(member, SiloPorts.FindFree(), Variables, "--follow", $"{node.Address}"))
        {
            Assert.Contains("--rollup", (await follower.EndedAsync()).Errors, StringComparison.Ordinal);
        }

        string[] join = ["join", $"{node.Address}", "--data", member];
        Assert.Contains("--rollup", (await _safe.CloudAsync(join)).Errors, StringComparison.Ordinal);
        join = [.. join, "--rollup", $"{RollupDeployment.Load(Data)!.Genesis.Rollup}"];
        Variables[PasswordVariable] = "";
        Assert.Contains(PasswordVariable, (await _safe.CloudAsync(join)).Errors, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(member, RollupKeys.FileName)));
        Variables[PasswordVariable] = Password;
        Assert.Equal(0, (await _safe.CloudAsync(join)).Code);
        node.Terminate();
        await node.EndedAsync();
    }

    [Fact]
    public async Task An_older_rollup_needs_a_password_takes_no_unbacked_deposit_and_runs_with_alarms()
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
            new(_safe.L1.Client, L1ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(50), TimeProvider.System);
        Assert.Null(
            await earlierRelease.DeployIntoAsync(Data, plan, keys, null, _token) as ProvisioningOutcome.Failed);

        using (HostProcess node = new(Data, SiloPorts.FindFree(), Variables))
        {
            (_, string errors) = await node.EndedAsync(TimeSpan.FromMinutes(2));
            Assert.Contains(PasswordVariable, errors, StringComparison.Ordinal);
        }

        string backup = Path.Combine(_safe.Folder, "backup.tar.gz");
        (string[] Words, string Cause)[] refusals =
        [
            (["backup", backup], PasswordVariable),
            (["validator", "register", "--withdrawer", $"{Owner.Address}"], PasswordVariable),
            (["validator", "register"], "--withdrawer"),
            (["deposit", "1", "--no-wait", "--url", $"http://127.0.0.1:{SiloPorts.FindFree()}"], "no deposit backs"),
        ];
        foreach ((string[] words, string cause) in refusals)
        {
            (int code, _, string errors) = await _safe.CloudAsync([.. words, "--data", Data]);
            Assert.True(code == 2 && errors.Contains(cause, StringComparison.Ordinal), $"{words[0]}: {code} {errors}");
        }

        Assert.Equal((0UL, false), (await _safe.SentAsync(Payer), File.Exists(backup)));

        // A backup of an earlier release has plain keys.
        RollupBackup.Write(backup, RollupBackup.Read(Data), null);
        string restored = Path.Combine(_safe.Folder, "restored");
        string[] restore = ["restore", backup, "--data", restored];
        Assert.Contains(PasswordVariable, (await _safe.CloudAsync(restore)).Errors, StringComparison.Ordinal);
        Variables[PasswordVariable] = Password;
        await _safe.OutputAsync(restore);
        Assert.True(RollupKeys.IsSealed(Path.Combine(restored, RollupKeys.FileName)));

        await _safe.OutputAsync("backup", backup, "--data", Data);
        Assert.True(RollupKeys.IsSealed(KeyFile));
        using HostProcess running = new(Data, SiloPorts.FindFree(), Variables);
        await running.StartedAsync();
        using HttpClient http = new() { BaseAddress = running.Address };
        string[] commands = ["schedule owner", "schedule provers", "schedule standby", "term open-registration off"];
        await HostApi.UntilAsync(async () =>
        {
            using HttpResponseMessage answer = await http.GetAsync("api/v1/health", _token);
            string health = await answer.Content.ReadAsStringAsync(_token);
            return Array.TrueForAll(commands, command => health.Contains(command, StringComparison.Ordinal));
        });
        running.Terminate();
        await running.EndedAsync();
    }

    private async Task<(RunningProgram Host, HostApi Api)> StartHostAsync()
    {
        string url = $"http://127.0.0.1:{SiloPorts.FindFree()}";
        Directory.CreateDirectory(Data);
        RunningProgram host = Launch.Node(["--rollups", Data, "--listen", url]).With(Variables).Start();
        await host.SaidAsync("0 rollups", _token);
        return (host, new HostApi(new Uri(url)));
    }
}
