using System.Globalization;
using Cloud.Harness;
using Cloud.Silo;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

/// <summary>The program where its disk, network or database fails.</summary>
[Trait("Category", "EndToEnd")]
public sealed class SurroundingsTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("surroundings-").FullName;

    public void Dispose() => HostProcess.DeleteFolder(_data);

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_full_disk_ends_the_program_with_the_remedy_and_with_room_it_goes_on()
    {
        // A file system of a few megabytes in a mount namespace of its own, for all but the local L1; the script gives it more once the program has ended.
        const string Script = """
            mkdir -p "$1/chain/replica" && mount -t tmpfs -o size=3m tmpfs "$1/chain/replica" || exit 42
            env --default-signal=INT dotnet "$2" --data "$1/chain" --listen "http://127.0.0.1:$3" --tps 100 && exit 43
            code=$?
            mount -o remount,size=200m "$1/chain/replica" || exit 42
            env --default-signal=INT dotnet "$2" --data "$1/chain" --listen "http://127.0.0.1:$3" --duration 1s --tps 5 >&2 || exit 44
            exit $code
            """;
        (int possible, _, _) = await Command.RunAsync(_data, new Dictionary<string, string?>(), "unshare", "-rm", "mount", "-t", "tmpfs", "tmpfs", _data);
        Assert.SkipWhen(possible != 0, "this machine lets nobody mount a file system of his own (unshare -rm)");
        string program = Path.Combine(AppContext.BaseDirectory, "preconf-cloud.dll");
        (int exitCode, _, string errors) = await Command.RunAsync(
            _data, new Dictionary<string, string?>(), "unshare", "-rm", "bash", "-c", Script, "bash", _data, program, SiloPorts.FindFree().ToString(CultureInfo.InvariantCulture));
        Assert.True(exitCode == 1, $"{exitCode}: {errors}");
        Assert.Contains("No room to write", errors, StringComparison.Ordinal);
        Assert.Contains("Free disk space", errors, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_second_start_needs_no_network()
    {
        string root = Checkout.Root;
        (int possible, _, _) = await Command.RunAsync(_data, new Dictionary<string, string?>(), "unshare", "-rn", "ip", "link", "set", "lo", "up");
        Assert.SkipWhen(possible != 0, "this machine lets nobody have a network of his own (unshare -rn, ip)");
        const string Script = "ip link set lo up && exec ./run.sh --no-build --data \"$1\" --listen \"http://127.0.0.1:$2\" --duration 1s --tps 5";
        (int exitCode, _, string errors) = await Command.RunAsync(
            root, new Dictionary<string, string?>(), "unshare", "-rn", "bash", "-c", Script, "bash", _data, SiloPorts.FindFree().ToString(CultureInfo.InvariantCulture));
        Assert.True(exitCode == 0, errors);
    }

    [Theory]
    [InlineData("Silo")]
    [InlineData("Gateway")]
    [Trait("Category", "Long")]
    public async Task A_database_that_does_not_answer_is_named_with_the_remedy_before_any_stack_trace(string role)
    {
        await using AnvilProcess l1 = await AnvilProcess.StartAsync(["--block-time", "1"], TestContext.Current.CancellationToken);
        using (HostProcess deployed = new(_data, SiloPorts.FindFree(), "--l1", l1.Address.ToString(), "--l1-block", "1s", "--slot", "12s", "--chunk", "2s"))
        {
            await deployed.StartedAsync();
            deployed.Interrupt();
            await deployed.EndedAsync();
        }

        Dictionary<string, string> cluster = new()
        {
            ["Silo__Role"] = role,
            ["Silo__GrainStorage"] = "PostgreSql",
            ["Silo__StorageConnection"] = $"Host=127.0.0.1;Port={SiloPorts.FindFree()};Username=preconf;Database=preconf",
        };
        using HostProcess host = new(_data, SiloPorts.FindFree(), cluster, "--l1", l1.Address.ToString());
        (int exitCode, string errors) = await host.EndedAsync();
        Assert.Equal(1, exitCode);
        Assert.StartsWith("error: The cluster's database cannot be used: ", errors, StringComparison.Ordinal);
        Assert.Contains("Silo:StorageConnection", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", errors, StringComparison.Ordinal);
    }
}
