using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Cloud.Harness;
using Cloud.Silo;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

[Trait("Category", "EndToEnd")]
public sealed class HostTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("host-tests").FullName;

    public void Dispose() => HostProcess.DeleteFolder(_data);

    [Fact]
    public async Task It_starts_answers_and_stops_at_Ctrl_C_and_starts_again_on_the_same_folder_but_not_as_another_rollup()
    {
        for (int run = 0; run < 2; run++)
        {
            using HostProcess host = new(_data, SiloPorts.FindFree());
            await host.StartedAsync();
            using HttpClient client = new() { BaseAddress = host.Address };
            using JsonDocument ready = JsonDocument.Parse(await client.GetStringAsync("/health/ready", TestContext.Current.CancellationToken));
            Assert.Equal("ok", ready.RootElement.GetProperty("status").GetString());
            using HttpResponseMessage unknown = await client.GetAsync("/no-such-file.txt", TestContext.Current.CancellationToken);
            Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
            Assert.Equal("0x1cbd", (await host.AskAsync(client, "eth_chainId")).GetString());
            host.Interrupt();
            Assert.Equal((0, ""), await host.EndedAsync());
        }

        await RefusedAsync("a committee of 4", "--committee", "5");
        await using AnvilProcess other = await AnvilProcess.StartAsync(["--timestamp", "1700000000", "--block-time", "1"], TestContext.Current.CancellationToken);
        await RefusedAsync("is not on this L1", "--l1", other.Address.ToString());
        await using AnvilProcess wrong = await AnvilProcess.StartAsync(["--chain-id", "5"], TestContext.Current.CancellationToken);
        await RefusedAsync("holds a rollup on L1 chain 31337", "--l1", wrong.Address.ToString());

        // What is left of one rollup beside the papers of another one.
        foreach (string file in (string[])["rollup.json", "genesis.json", "keys.json", "clock"])
        {
            File.Delete(Path.Combine(_data, file));
        }

        Directory.Delete(Path.Combine(_data, "l1"), recursive: true);
        await RefusedAsync("belongs to another rollup");
    }

    [Theory]
    [InlineData("== starting L1")]
    [InlineData("== bringing deposits")]
    public async Task A_termination_while_it_starts_ends_it_with_its_L1_in_seconds(string step)
    {
        using HostProcess host = new(_data, SiloPorts.FindFree());
        await host.SaidAsync(step);
        host.Terminate();
        Assert.Equal((0, ""), await host.EndedAsync().WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        Assert.Empty(ProcessesOn(_data));
    }

    [Fact]
    public async Task A_termination_of_its_whole_group_leaves_no_L1_behind()
    {
        using HostProcess host = new(_data, SiloPorts.FindFree());
        await host.StartedAsync();
        Assert.NotEmpty(ProcessesOn(_data));
        host.Terminate(group: true);
        Assert.Equal((0, ""), await host.EndedAsync());
        Assert.Empty(ProcessesOn(_data));
    }

    [Theory]
    [InlineData(-3600, "the clock is ahead, or L1 makes no blocks")]
    [InlineData(3600, "the clock is behind")]
    public async Task A_clock_that_differs_from_L1s_is_named_before_anything_is_deployed(int seconds, string sentence)
    {
        string time = (TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() + seconds).ToString(CultureInfo.InvariantCulture);
        await using AnvilProcess skewed = await AnvilProcess.StartAsync(["--timestamp", time], TestContext.Current.CancellationToken);
        await RefusedAsync(sentence, "--l1", skewed.Address.ToString());
        Assert.False(File.Exists(Path.Combine(_data, "rollup.json")));
    }

    [Fact]
    public async Task On_an_L1_that_is_named_it_warns_of_money_whose_keys_everybody_knows()
    {
        await using AnvilProcess l1 = await AnvilProcess.StartAsync(["--block-time", "1"], TestContext.Current.CancellationToken);
        using HostProcess host = new(_data, SiloPorts.FindFree(), "--l1", l1.Address.ToString(), "--l1-block", "1s", "--slot", "12s", "--chunk", "2s", "--committee", "1");
        await host.SaidAsync("== everybody knows the keys of 51 accounts");
        host.Terminate();
        Assert.Equal(0, (await host.EndedAsync()).ExitCode);
    }

    [Fact]
    public async Task A_key_for_L1_that_is_none_is_refused_and_not_replaced_by_another_one()
    {
        using HostProcess host = new(_data, SiloPorts.FindFree(), new Dictionary<string, string> { ["PRECONF_L1_KEY"] = "0xsecret" }, "--l1", "http://127.0.0.1:9");
        (int exitCode, string errors) = await host.EndedAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains("PRECONF_L1_KEY holds no private key", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Silo__Role", "Gateway", "Silo:Role Gateway is for a cluster")]
    [InlineData("Silo__Role", "Chef", "'Chef' is none of Both, Silo, Gateway")]
    [InlineData("Silo__GrainStorage", "Azure", "Silo:StorageConnection is required where GrainStorage is Azure")]
    [InlineData("Silo__ProbeInterval", "5", "a duration with its unit")]
    [InlineData("Gateway__Rpc__MethodTimeout", "5", "a duration with its unit")]
    [InlineData("Gateway__Rpc__MaxLogBlocks", "many", "Gateway:Rpc:MaxLogBlocks")]
    [InlineData("PRECONF_L1", "here", "PRECONF_L1 is 'here'; it is an http or https address")]
    [InlineData("PRECONF_L1_BEACON", "there", "PRECONF_L1_BEACON is 'there'; it is an http or https address")]
    [InlineData("Silo__ClusterId", "a/b", "Silo:ClusterId must have 1 to 63")]
    public async Task A_wrong_setting_is_refused_by_name_before_anything_is_started(string variable, string value, string sentence)
    {
        using HostProcess host = new(_data, SiloPorts.FindFree(), new Dictionary<string, string> { [variable] = value });
        (int exitCode, string errors) = await host.EndedAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains(sentence, errors, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_data, "l1")));
    }

    [Fact]
    public async Task A_port_for_silos_that_is_taken_is_named_before_anything_is_started()
    {
        using TcpListener taken = new(IPAddress.Loopback, 0);
        taken.Start();
        int port = ((IPEndPoint)taken.LocalEndpoint).Port;
        using HostProcess host = new(_data, SiloPorts.FindFree(), new Dictionary<string, string> { ["Silo__SiloPort"] = port.ToString(CultureInfo.InvariantCulture) });
        (int exitCode, string errors) = await host.EndedAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains($"Silo:SiloPort {port} cannot be listened on", errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_data, "l1")));
    }

    [Fact]
    public async Task Keys_are_sealed_by_a_password_and_a_start_without_it_is_refused()
    {
        string password = Path.Combine(_data, "password");
        string data = Path.Combine(_data, "chain");
        await File.WriteAllTextAsync(password, "correct horse\n", TestContext.Current.CancellationToken);
        for (int run = 0; run < 2; run++)
        {
            // The first run makes the keys open, the second one seals them.
            using HostProcess host = new(data, SiloPorts.FindFree(), run == 0 ? [] : ["--password-file", password]);
            await host.StartedAsync();
            host.Interrupt();
            Assert.Equal((0, ""), await host.EndedAsync());
        }

        Assert.DoesNotContain("validators", await File.ReadAllTextAsync(Path.Combine(data, "keys.json"), TestContext.Current.CancellationToken), StringComparison.Ordinal);
        using HostProcess closed = new(data, SiloPorts.FindFree());
        (int exitCode, string errors) = await closed.EndedAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains("The keys are sealed, and no password is given.", errors, StringComparison.Ordinal);
        Assert.Contains("--password-file", errors, StringComparison.Ordinal);
    }

    /// <summary>In real time a busy machine falls behind L1, and then rejects the load for minutes.</summary>
    [Fact]
    [Trait("Time", "Driven")]
    public async Task A_run_that_waits_for_L1_ends_at_SIGTERM_and_reports_no_loss()
    {
        using HostProcess host = new(Path.Combine(_data, "chain"), SiloPorts.FindFree(), "--duration", "1s");
        await host.SaidAsync("== load: waiting until everything is on L1");
        host.Terminate();
        (int exitCode, string errors) = await host.EndedAsync(TimeSpan.FromSeconds(45));
        Assert.Equal(1, exitCode);
        Assert.StartsWith("error: the load was stopped before all of it was on L1", errors, StringComparison.Ordinal);
    }

    /// <summary>In real time a busy machine makes a posting late, which raises the mean gas.</summary>
    [Fact]
    [Trait("Time", "Driven")]
    public async Task An_unattended_run_reports_what_was_promised_and_what_it_cost()
    {
        string file = Path.Combine(_data, "report.json");
        using HostProcess host = new(Path.Combine(_data, "chain"), SiloPorts.FindFree(), "--duration", "5s", "--tps", "10", "--report", file);
        (int exitCode, string errors) = await host.EndedAsync();
        using JsonDocument report = JsonDocument.Parse(await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
        string[] keys =
        [
            "submitted", "lost", "broken", "preconfirmedMs", "proposedMs", "attestedMs", "checkpointedMs", "chunks", "checkpointsLanded", "l1GasPerPropose", "l1GasPerTx", "blobFill",
            "maxChunkGapMs", "rssMiB", "reorgs", "slots", "slotsWithoutCheckpoint", "unfinalized", "provenMs", "finalizedMs",
        ];
        Assert.Empty(keys.Except(report.RootElement.EnumerateObject().Select(property => property.Name)));
        Assert.True(report.RootElement.GetProperty("submitted").GetInt32() > 0);
        Assert.True(report.RootElement.GetProperty("checkpointedMs").GetProperty("p50").GetDouble() > 0);
        Assert.InRange(report.RootElement.GetProperty("l1GasPerPropose").GetDouble(), 21_000, 67_000);

        // On a machine that is too slow for its slots promises are broken, and then the exit code says so.
        bool isGood = report.RootElement.GetProperty("lost").GetInt32() == 0 && report.RootElement.GetProperty("broken").GetInt32() == 0
            && report.RootElement.GetProperty("slotsWithoutCheckpoint").GetArrayLength() == 0;
        Assert.True(report.RootElement.GetProperty("slots").GetInt32() > 0);
        Assert.True(report.RootElement.GetProperty("finalizedMs").GetProperty("p50").GetDouble() > 0);
        Assert.Equal((isGood ? 0 : 3, isGood), (exitCode, errors.Length == 0));
    }

    [Theory]
    [InlineData("Unrecognized command or argument '--no-such-option'", "--no-such-option")]
    [InlineData("--duration is 'soon'; it is a duration", "--duration", "soon")]
    [InlineData("--committee is '129'; it is a number from 1 to 128", "--committee", "129")]
    [InlineData("--profile is 'fast'; it is continuous, pipelined or sequential", "--profile", "fast")]
    [InlineData("--report needs --duration", "--report", "x.json")]
    [InlineData("--slot", "--slot", "13s")]
    [InlineData("--l1 is 'here'; it is an http or https address", "--l1", "here")]
    [InlineData("L1 does not answer", "--l1", "http://127.0.0.1:9")]
    public Task A_wrong_option_is_refused_in_a_sentence_with_a_remedy(string sentence, params string[] arguments) => RefusedAsync(sentence, arguments);

    [Fact]
    public async Task A_second_process_on_the_same_folder_is_told_who_owns_it()
    {
        using HostProcess first = new(_data, SiloPorts.FindFree());
        await first.StartedAsync();
        using HostProcess second = new(_data, SiloPorts.FindFree());
        (int exitCode, string errors) = await second.EndedAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains("Only one process may use this folder", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node", "Node.js is missing", "install Node.js 26 or newer")]
    [InlineData("dotnet", "the .NET SDK is missing", "install .NET SDK 11")]
    public async Task The_script_names_a_tool_that_is_missing_and_where_it_comes_from(string tool, string sentence, string remedy)
    {
        string path = Path.Combine(_data, "path");
        Directory.CreateDirectory(path);
        foreach (string program in Environment.GetEnvironmentVariable("PATH")!.Split(':').Where(Directory.Exists).SelectMany(Directory.EnumerateFiles))
        {
            if (Path.GetFileName(program) != tool && !File.Exists(Path.Combine(path, Path.GetFileName(program))))
            {
                File.CreateSymbolicLink(Path.Combine(path, Path.GetFileName(program)), program);
            }
        }

        (int exitCode, string output, string errors) = await Command.RunAsync(Checkout.Root, new Dictionary<string, string?> { ["PATH"] = path }, "/bin/bash", "run.sh", "--data", Path.Combine(_data, "none"));
        Assert.Equal((1, ""), (exitCode, output));
        Assert.Contains(sentence, errors, StringComparison.Ordinal);
        Assert.Contains(remedy, errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_that_is_taken_ends_the_program_with_the_remedy()
    {
        using TcpListener taken = new(IPAddress.Loopback, 0);
        taken.Start();
        using HostProcess host = new(_data, ((IPEndPoint)taken.LocalEndpoint).Port);
        (int exitCode, string errors) = await host.EndedAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains("choose another address with --listen", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", errors, StringComparison.Ordinal);
    }

    /// <summary>Processes that have a folder among their arguments.</summary>
    private static List<string> ProcessesOn(string folder)
    {
        List<string> found = [];
        foreach (string process in Directory.EnumerateDirectories("/proc").Where(static path => char.IsAsciiDigit(Path.GetFileName(path)[0])))
        {
            try
            {
                string arguments = File.ReadAllText(Path.Combine(process, "cmdline"));
                if (arguments.Contains(folder, StringComparison.Ordinal))
                {
                    found.Add(arguments.Replace('\0', ' '));
                }
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                // It has ended meanwhile.
            }
        }

        return found;
    }

    private async Task RefusedAsync(string sentence, params string[] arguments)
    {
        using HostProcess host = new(_data, SiloPorts.FindFree(), arguments);
        (int exitCode, string errors) = await host.EndedAsync();
        Assert.NotEqual(0, exitCode);
        Assert.Contains(sentence, errors, StringComparison.Ordinal);
        Assert.StartsWith("error: ", errors, StringComparison.Ordinal);
        Assert.Equal(2, errors.TrimEnd().Split('\n').Length);
        Assert.DoesNotContain("   at ", errors, StringComparison.Ordinal);
    }
}
