using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chain;
using Cloud.Replica.Statuses;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Cloud.Storage;

namespace Cloud.Host.Tests.Repair;

/// <summary>A whole node on damaged copies of one folder. <c>DAMAGE_SEEDS=0-199</c> adds random ones.</summary>
[Trait("Category", "EndToEnd")]
[Collection(nameof(StoppedChain))]
public sealed class RepairTests(StoppedChain chain, ITestOutputHelper output)
{
    private static readonly string[] Stores =
    [
        "replica/chain/state", "replica/chain/blocks", "replica/journal", "follower", "publications", "watcher",
        "grains", "blobs", "promises", "status", "replica/addresses",
    ];

    [Fact]
    public async Task A_deleted_state_and_a_halved_block_file_are_both_repaired()
    {
        string folder = chain.Copy("known");
        File.Delete(Path.Combine(folder, "follower", "data.mdb"));
        string blocks = Path.Combine(folder, "replica", "chain", "blocks", "data.mdb");
        File.WriteAllBytes(blocks, File.ReadAllBytes(blocks)[..(int)(new FileInfo(blocks).Length / 2)]);

        Assert.Equal("repaired", await SurviveAsync(folder, "replica"));
        Assert.Equal(2, Directory.GetDirectories(Path.Combine(folder, RepairLog.FolderName)).Length);
    }

    [Fact]
    public async Task Each_seeded_damage_ends_in_right_answers_or_in_a_repair()
    {
        string? seeds = Environment.GetEnvironmentVariable("DAMAGE_SEEDS");
        Assert.SkipWhen(seeds is null, "DAMAGE_SEEDS names no seeds");
        int[] range = [.. seeds!.Split('-').Select(int.Parse)];
        ConcurrentQueue<string> failures = [];
        await Parallel.ForAsync(range[0], range[^1] + 1, new ParallelOptions { MaxDegreeOfParallelism = 5 }, RunAsync);
        Assert.True(failures.IsEmpty, string.Join('\n', failures));

        async ValueTask RunAsync(int seed, CancellationToken cancellationToken)
        {
            string folder = chain.Copy($"seed-{seed}");
            (string store, string damage) = Damage(folder, seed);
            try
            {
                output.WriteLine($"seed {seed}: {damage}: {await SurviveAsync(folder, store)}");
            }
            catch (Exception failure)
            {
                failures.Enqueue($"seed {seed}: {damage}: {failure}");
            }

            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task A_flipped_bit_in_a_balance_is_found_by_doctor_and_the_program_repairs_it_without_a_command()
    {
        string folder = chain.Copy("balance");
        Assert.Equal(0, (await CloudAsync(folder, "doctor", "--verify", "--data", folder)).Code);

        // The balance of the receiver of the second transaction, in every version of its page.
        string state = Path.Combine(folder, "replica", "chain", "state", "data.mdb");
        byte[] file = File.ReadAllBytes(state);
        for (int at; (at = file.AsSpan().IndexOf((byte[])[0x11, 0x22, 0x33, 0x44, 0x56])) >= 0;)
        {
            file[at] ^= 4;
        }

        File.WriteAllBytes(state, file);
        (int code, string found, _) = await CloudAsync(folder, "doctor", "--verify", "--data", folder, "--json");
        using JsonDocument report = JsonDocument.Parse(found);
        JsonElement finding = Assert.Single(
            report.RootElement.GetProperty("findings").EnumerateArray(),
            one => one.TryGetProperty("remedy", out JsonElement remedy) && remedy.ValueKind == JsonValueKind.String);
        Assert.Equal((1, "replica/chain/state"), (code, finding.GetProperty("name").GetString()));

        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(4));
        using HttpClient http = new();
        using HostProcess program = new(folder, SiloPorts.FindFree());
        await program.StartedAsync();
        string? wei;
        while ((wei = await TryReadBalanceAsync(http, program.Address)) is null)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, limit.Token);
        }

        Assert.Equal("0x1122334456", wei);
        string repairs = File.ReadAllText(Path.Combine(folder, RepairLog.FolderName, "repairs.json"));
        Assert.Contains("replica/chain/state/data.mdb", repairs, StringComparison.Ordinal);
        program.Terminate();
        (code, string errors) = await program.EndedAsync();
        Assert.Equal(0, code);
        Assert.DoesNotContain("   at ", errors, StringComparison.Ordinal);
        Assert.True(File.Exists(Path.Combine(folder, "grains", "data.mdb")));
    }

    [Fact]
    public async Task A_node_that_was_down_for_longer_than_the_proof_window_reports_what_was_pruned_and_goes_on()
    {
        string folder = chain.Copy("outage");
        string clock = Path.Combine(folder, "clock");
        long stopped = BitConverter.ToInt64(File.ReadAllBytes(clock));

        // The proof window is 20 minutes.
        File.WriteAllBytes(clock, BitConverter.GetBytes(stopped + (30 * TimeSpan.TicksPerMinute)));

        List<string> said = await StoppedChain.RunAsync(folder, async host =>
        {
            await StoppedChain.UntilAsync(
                () => host.Replica.FindReport(chain.Unproven)?.History.Any(
                    static step => step.Broken is BreakReason.DataLost) == true,
                host);
            await StoppedChain.UntilAsync(() => chain.AccountsForPromises(host.Replica, []), host);
            await StoppedChain.UntilAsync(
                () => host.Replica.FindReport(chain.Unproven)?.Status
                    is TransactionStatus.Proven or TransactionStatus.Finalized,
                host);
        });

        Assert.Single(said, line => line.StartsWith("repair: L1 has removed settled", StringComparison.Ordinal));
        Assert.Single(Directory.GetDirectories(Path.Combine(folder, RepairLog.FolderName)));
    }

    internal static Task<(int Code, string Output, string Errors)> CloudAsync(string folder, params string[] words) =>
        Command.RunAsync(
            folder,
            new Dictionary<string, string?>(),
            "dotnet",
            [Path.Combine(AppContext.BaseDirectory, "cloud.dll"), .. words]);

    /// <summary>Null while the node answers with an error, or restarts.</summary>
    private static async Task<string?> TryReadBalanceAsync(HttpClient http, Uri node)
    {
        string[] balance = ["0x0000000000000000000000000000000000000041", "latest"];
        try
        {
            using HttpResponseMessage response = await http.PostAsJsonAsync(
                new Uri(node, "rpc"), new { jsonrpc = "2.0", id = 1, method = "eth_getBalance", @params = balance });
            using JsonDocument answer = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
            return answer.RootElement.TryGetProperty("result", out JsonElement result) ? result.GetString() : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>Consecutive seeds take the stores in turn. Half of them flip a bit.</summary>
    private static (string Store, string Damage) Damage(string folder, int seed)
    {
        Random random = new(seed);
        string store = Stores[seed % Stores.Length];
        string path = Path.Combine(folder, store);
        string[] files = File.Exists(path) ? [path] : [..
            Directory.GetFiles(path, "*", SearchOption.AllDirectories)
                .Where(static file => new FileInfo(file).Length > 0 && Path.GetFileName(file) != "lock.mdb")
                .Order(StringComparer.Ordinal)];
        string target = files[random.Next(files.Length)];
        string name = Path.GetRelativePath(folder, target);
        byte[] bytes = File.ReadAllBytes(target);

        // Most zeros are unused room.
        int[] used = [.. Enumerable.Range(0, bytes.Length).Where(i => bytes[i] != 0)];
        int at = used[random.Next(used.Length)];
        switch (seed % 4)
        {
            case 1:
                File.Delete(target);
                return (store, $"{name} deleted");
            case 2:
                File.WriteAllBytes(target, bytes[..at]);
                return (store, $"{name} cut at {at} of {bytes.Length}");
            default:
                bytes[at] ^= (byte)(1 << random.Next(8));
                File.WriteAllBytes(target, bytes);
                return (store, $"{name} flipped at {at}");
        }
    }

    private async Task<string> SurviveAsync(string folder, string store)
    {
        try
        {
            HashSet<Hash256> broken = [];
            List<string> said = await StoppedChain.RunAsync(folder, host => CheckAsync(host, broken));
            return said.Exists(line => line.StartsWith("repair:", StringComparison.Ordinal)) ? "repaired" : "right";
        }
        catch (StorageException refusal)
            when (store is "grains" or "status" && refusal.Fault == StorageFault.CorruptFile)
        {
            // L1 has neither slashing protection nor incidents, so the node must stop, and leave them where they are.
            Assert.Contains("restore", refusal.Remedy, StringComparison.Ordinal);
            Assert.False(Directory.Exists(Path.Combine(folder, RepairLog.FolderName)));
            return "refused";
        }
    }

    private async Task CheckAsync(RollupHost host, HashSet<Hash256> broken)
    {
        await StoppedChain.UntilAsync(() => chain.AccountsForPromises(host.Replica, broken), host);
        await chain.AssertHistoryAsync(host);
        Hash256 probe = await StoppedChain.ProbeAsync(
            host, static status => status is not (TransactionStatus.Pending or TransactionStatus.Preconfirmed));
        await StoppedChain.UntilAsync(
            () => host.Replica.View.FindTransaction(probe) is { Block.IsPending: false }, host);
        chain.AssertRoot(host);
    }
}
