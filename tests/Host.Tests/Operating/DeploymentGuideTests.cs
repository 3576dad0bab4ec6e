using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Cli;
using Cloud.Cli.Diagnosis;
using Cloud.Cli.Sites;
using Cloud.Deployment.Descriptions;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo;
using Cloud.Testing;
using Cloud.Tests;
using Spectre.Console;

namespace Cloud.Host.Tests.Operating;

/// <summary>The operator's path on an L1 with a public chain id. One chain serves all three supervisors.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class DeploymentGuideTests : IAsyncLifetime
{
    private static readonly string Guide = File.ReadAllText(Checkout.PathOf("docs/operate/deploy.md"));

    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private readonly OperatorsMachine _machine = new();
    private readonly MountedArchive _archive = new();
    private readonly int _port = SiloPorts.FindFree();
    private SafeDeployment _safe = null!;

    public async ValueTask InitializeAsync() => _safe = await SafeDeployment.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _machine.Dispose();
        _archive.Dispose();
        await _safe.DisposeAsync();
    }

    [Fact]
    public async Task Six_commands_pay_a_withdrawal_and_the_units_and_the_containers_prove_on()
    {
        OperatorsMachine.Need("systemd-analyze", "docker-compose");
        Assert.InRange(Guide.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length, 1, 1_500);
        string[] lines = Regex.Match(Guide, "```console\n(.*?)\n```", RegexOptions.Singleline).Groups[1].Value
            .Replace("\\\n", "", StringComparison.Ordinal)
            .Replace("http://127.0.0.1:8545", $"{_safe.L1.Address}", StringComparison.Ordinal)
            .Replace("/dev/shm/demo-archive", _archive.Address, StringComparison.Ordinal)
            .Replace("--port 8080", $"--port {_port} --committee 1", StringComparison.Ordinal).Split('\n');
        Assert.Equal(6, lines.Length);
        foreach (string[] pair in lines[0].Split(' ').Select(word => word.Split('=')).Where(pair => pair.Length == 2))
        {
            _machine.Variables[pair[0]] = pair[1];
        }

        await DeployAsync(lines[1], lines[2]);
        Assert.Contains("enough for a proof", await _machine.RunAsync(lines[3]), StringComparison.Ordinal);
        _machine.Start(_machine.Shell($"exec {lines[4].TrimEnd('&')}"));
        string rehearsed = await _machine.RunAsync(lines[5]).WaitAsync(TimeSpan.FromMinutes(20), _token);
        Assert.Matches("ok +deposit .*\nok +proof .*\nok +withdrawal .*\nok +restore ", rehearsed);
        Assert.Matches("ok +provers +2 of 2 .*\nok +second-provers +2 of 2 ", rehearsed);
        Assert.Matches("WARN +standby +nothing shows", rehearsed);
        await TryTheStandbyAsync();

        _archive.SetAway(true);
        await DoctorSaysAsync("FIX .*archive");
        _archive.SetAway(false);
        await _machine.StopAsync();
        await FailToRestoreFromAnEmptyArchiveAsync();

        await _machine.RunAsync("echo mine > services/own.env && cloud services systemd && rm services/own.env");
        Dictionary<string, Launch> units = await _machine.ReadUnitsAsync("demo");
        Assert.Equal(["node", "prover-1", "prover-2", "second-prover-1", "second-prover-2"], units.Keys);
        await ProveAsync(units.Values);

        // Three parties take their folders, and only one of them starts its prover.
        await _machine.RunAsync("mkdir ../away && mv parties/{prover-2,second-prover-*} ../away");
        await _machine.RunAsync("cloud services compose");
        Dictionary<string, Launch> containers = await _machine.ReadContainersAsync();
        Assert.Equal(["node", "prover-1"], containers.Keys);
        string party = $"exec ../away/second-prover-1/start.sh --gateway http://127.0.0.1:{_port}";
        await ProveAsync([.. containers.Values, _machine.Shell(party)], async started =>
        {
            await DoctorSaysAsync("WARN second-provers +1 of 2 ");
            await started[1].StopAsync(TimeSpan.FromMinutes(1));
            await DoctorSaysAsync("FIX +provers +0 of 2 ");
        });
    }

    private async Task DeployAsync(string init, string deploy)
    {
        await _machine.RunAsync(init);
        Assert.Contains("nothing was changed", await _machine.RunAsync(init, 2), StringComparison.Ordinal);
        string[] files = Directory.GetFileSystemEntries(_machine.Folder, "*", SearchOption.AllDirectories);
        Assert.Contains("transactions cost", await _machine.RunAsync($"{deploy} --dry-run"), StringComparison.Ordinal);
        Assert.Equal(files, Directory.GetFileSystemEntries(_machine.Folder, "*", SearchOption.AllDirectories));
        Assert.Empty(Directory.GetFileSystemEntries(_archive.Address));
        string unasked = await _machine.RunAsync(deploy.Replace("--yes", "", StringComparison.Ordinal), 2);
        Assert.Contains("not confirmed", unasked, StringComparison.Ordinal);
        Assert.Equal(0UL, await _safe.SentAsync(TestAccount.Of(0)));
        Assert.Contains("off this machine", await _machine.RunAsync(deploy), StringComparison.Ordinal);

        // With its data folder lost, the plan must not be paid for again.
        await _machine.RunAsync("mv data kept");
        Assert.Contains("was deployed before", await _machine.RunAsync(deploy, 2), StringComparison.Ordinal);
        await _machine.RunAsync("rm -r data && mv kept data");

        // As after a crash between the last transaction and the backup. The rehearsal restores from the new one.
        ulong sent = await _safe.SentAsync(TestAccount.Of(0));
        await _machine.RunAsync($"rm backup.tar.gz && {deploy}");
        Assert.Equal(sent, await _safe.SentAsync(TestAccount.Of(0)));
    }

    private async Task TryTheStandbyAsync()
    {
        RunningProgram[] standby =
        [
            .. Directory.GetDirectories(Path.Combine(_machine.Folder, "parties"), "standby*").Select(folder =>
                _machine.Start(_machine.Shell(
                    $"exec parties/{Path.GetFileName(folder)}/start.sh --gateway http://127.0.0.1:{_port}"))),
        ];
        Assert.Equal(2, standby.Length);
        using HttpClient http = new();
        await HostApi.UntilAsync(async () =>
            (await http.GetStringAsync($"http://127.0.0.1:{_port}/api/v1/proving", _token))
                .Contains("\"silentStandby\":[]", StringComparison.Ordinal));
        await Task.WhenAll(standby.Select(static one => one.StopAsync(TimeSpan.FromMinutes(1))));
    }

    /// <summary>L1 still has the blobs, and the rehearsal must not take them from there.</summary>
    private async Task FailToRestoreFromAnEmptyArchiveAsync()
    {
        Site site = new(
            Path.Combine(_machine.Folder, Site.DefaultPlan), RollupDescription.Empty.With("blobs", _safe.Archive));
        Terminal terminal = new(AnsiConsole.Console, TextWriter.Null, TextWriter.Null, TimeProvider.System);
        string password = (await File.ReadAllTextAsync(site.Password, _token)).Trim();
        SettingException failure = await Assert.ThrowsAsync<SettingException>(
            () => new RestoreRehearsal(terminal, site, password, _safe.L1.Client).RunAsync(1, _token));
        Assert.Contains("stops after block 0", failure.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(_machine.Folder, "restore-*"));
    }

    /// <summary>Runs some processes until L1 has a proof of a checkpoint that they have built.</summary>
    private async Task ProveAsync(IEnumerable<Launch> services, Func<RunningProgram[], Task>? then = null)
    {
        RunningProgram[] started = [.. services.Select(_machine.Start)];
        await started[0].SaidAsync("gateway:", _token);
        using HttpClient http = new() { BaseAddress = new($"http://127.0.0.1:{_port}") };
        await HostApi.UntilAsync(async () => (await http.GetAsync("health/ready", _token)).IsSuccessStatusCode);
        ulong built = await TipAsync("proposed");
        await HostApi.UntilAsync(
            async () => started.Any(static one => one.HasEnded) || await TipAsync("proven") > built,
            TimeSpan.FromSeconds(1));
        Assert.All(started, static one => Assert.False(one.HasEnded, one.Errors));
        await (then?.Invoke(started) ?? Task.CompletedTask);
        await _machine.StopAsync();

        async Task<ulong> TipAsync(string name) => JsonElement.Parse(await http.GetStringAsync("api/v1/tips", _token))
            .GetProperty(name).GetProperty("number").GetUInt64();
    }

    private async Task DoctorSaysAsync(string pattern)
    {
        for (int attempt = 0; ; attempt++)
        {
            (int code, string output, string errors) = await _machine.Shell("cloud doctor").RunAsync(_token);
            if (Regex.IsMatch(output, pattern))
            {
                Assert.Equal(output.Contains("FIX ", StringComparison.Ordinal) ? 1 : 0, code);
                return;
            }

            Assert.True(attempt < 20, $"doctor ended with {code}: {errors}{output}");
            await Task.Delay(TimeSpan.FromSeconds(15), _token);
        }
    }
}
