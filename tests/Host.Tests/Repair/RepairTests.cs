using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Harness;
using Cloud.Protocol.Time;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Cloud.Host.Tests.Repair;

/// <summary>A whole node on damaged copies of one folder. <c>DAMAGE_SEEDS=0-199</c> adds random ones.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
[Collection(nameof(StoppedChain))]
public sealed class RepairTests(StoppedChain chain, ITestOutputHelper output)
{
    private static readonly string[] Stores =
    [
        "replica/chain/state", "replica/chain/blocks", "replica/journal", "publications", "watcher",
        "grains", "blobs", "promises", "status", "replica/addresses",
    ];

    [Fact]
    public async Task A_deleted_state_and_a_halved_block_file_are_both_repaired()
    {
        string folder = chain.Copy("known");
        Array.ForEach(Directory.GetFiles(Path.Combine(folder, "replica", "chain", "state"), "*.sst"), File.Delete);
        string blocks = Path.Combine(folder, "replica", "chain", "blocks", "data.mdb");
        File.WriteAllBytes(blocks, File.ReadAllBytes(blocks)[..(int)(new FileInfo(blocks).Length / 2)]);

        Assert.Equal("repaired", await SurviveAsync(folder));
        Assert.Single(Directory.GetDirectories(Path.Combine(folder, RepairLog.FolderName)));
    }

    [Fact]
    public async Task After_damage_to_slashing_protection_and_incidents_the_validators_sit_out_and_proofs_come_from_L1()
    {
        string folder = chain.Copy("unrebuildable");
        File.Delete(Path.Combine(folder, "status", "data.mdb"));

        // One validator's record, in every version of its page.
        GenesisConfig genesis = RollupDeployment.Load(folder)!.Genesis;
        string grains = Path.Combine(folder, "grains", "data.mdb");
        byte[] file = File.ReadAllBytes(grains);
        byte[] validator = Encoding.ASCII.GetBytes(genesis.Validators[0].ToString());
        for (int at; (at = file.AsSpan().IndexOf(validator)) >= 0;)
        {
            file[at + validator.Length - 1] ^= 1;
        }

        File.WriteAllBytes(grains, file);
        DateTimeOffset stopped =
            new(BitConverter.ToInt64(File.ReadAllBytes(Path.Combine(folder, "clock"))), TimeSpan.Zero);

        List<string> said = await StoppedChain.RunAsync(folder, async host =>
        {
            await CheckAsync(host, []);
            ConsensusTimetable timetable = host.Replica.Timetable.Consensus;
            ulong slot = timetable.FirstUnsignedSlotAt(stopped) + (ulong)genesis.Timing.InclusionWindow - 1;
            Hash256 probe = await StoppedChain.ProbeAsync(host, static _ => true);
            Assert.InRange(
                host.Replica.View.FindTransaction(probe)!.Block.Header.Timestamp,
                timetable.ChunkTimestamp(slot, 0),
                ulong.MaxValue);
        });

        Assert.Equal(2, said.Count(line => line.StartsWith("repair:", StringComparison.Ordinal)));
        Assert.Equal(0, (await CloudAsync(folder, "doctor", "--verify", "--data", folder)).Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_old_copy_of_the_folder_or_a_deleted_database_is_noticed_and_the_validators_sit_out(bool isCopy)
    {
        string folder = chain.Copy($"forgetful-{isCopy}");
        string archive = $"{folder}-archive";
        if (isCopy)
        {
            await MoveOnlyL1OnAsync(folder, archive);
        }
        else
        {
            await StoppedChain.RunAsync(folder, static host => host.Replica.Synced, archive: archive);
            Directory.Delete(Path.Combine(folder, "grains"), recursive: true);
        }

        DateTimeOffset stopped =
            new(BitConverter.ToInt64(File.ReadAllBytes(Path.Combine(folder, "clock"))), TimeSpan.Zero);

        List<string> said = await StoppedChain.RunAsync(folder, SitsOutAsync, archive: archive);
        Assert.Equal(isCopy, said.Exists(line => line.Contains("is an old copy", StringComparison.Ordinal)));

        async Task SitsOutAsync(RollupHost host)
        {
            Hash256 probe =
                await StoppedChain.ProbeAsync(host, static status => status is TransactionStatus.Checkpointed);
            ConsensusTimetable timetable = host.Replica.Timetable.Consensus;
            Assert.InRange(
                host.Replica.View.FindTransaction(probe)!.Block.Header.Timestamp,
                timetable.ChunkTimestamp(timetable.FirstUnsignedSlotAt(stopped) + 1, 0),
                ulong.MaxValue);
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Each_seeded_damage_ends_in_right_answers_or_in_a_repair()
    {
        string? seeds = Environment.GetEnvironmentVariable("DAMAGE_SEEDS");
        Assert.SkipWhen(seeds is null, "DAMAGE_SEEDS names no seeds");
        IEnumerable<int> chosen =
            from part in seeds!.Split(',')
            let range = part.Split('-').Select(int.Parse).ToArray()
            from seed in Enumerable.Range(range[0], range[^1] + 1 - range[0])
            select seed;
        ConcurrentQueue<string> failures = [];
        await Parallel.ForEachAsync(chosen, new ParallelOptions { MaxDegreeOfParallelism = 5 }, RunAsync);
        Assert.True(failures.IsEmpty, string.Join('\n', failures));

        async ValueTask RunAsync(int seed, CancellationToken cancellationToken)
        {
            string folder = chain.Copy($"seed-{seed}");
            string damage = Damage(folder, seed);
            try
            {
                output.WriteLine($"seed {seed}: {damage}: {await SurviveAsync(folder)}");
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

        // The balance of the receiver of the second transaction.
        StoppedChain.FlipInState(folder, [0x11, 0x22, 0x33, 0x44, 0x56], column: "default");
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
        Assert.Contains("replica/chain/state", repairs, StringComparison.Ordinal);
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

        // The proof window is 20 minutes.
        StoppedChain.Skip(folder, TimeSpan.FromMinutes(30));

        List<string> said = await StoppedChain.RunAsync(folder, async host =>
        {
            await StoppedChain.UntilAsync(
                () => host.Replica.FindReport(chain.Unproven)?.History.Any(
                    static step => step.Broken is BreakReason.DataLost) == true,
                host);
            await StoppedChain.UntilAsync(
                () => host.Replica.FindReport(chain.Unproven)?.Status
                    is TransactionStatus.Proven or TransactionStatus.Finalized,
                host);

            // The list also has what the node reported before it stopped for the repair.
            using HttpClient http = new() { BaseAddress = host.Address };
            string listed = await http.GetStringAsync("api/v1/broken-promises?limit=100");
            Assert.All(chain.Promises, promise => Assert.Contains($"{promise.Hash}", listed, StringComparison.Ordinal));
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
    private static string Damage(string folder, int seed)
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
                return $"{name} deleted";
            case 2:
                File.WriteAllBytes(target, bytes[..at]);
                return $"{name} cut at {at} of {bytes.Length}";
            default:
                bytes[at] ^= (byte)(1 << random.Next(8));
                File.WriteAllBytes(target, bytes);
                return $"{name} flipped at {at}";
        }
    }

    /// <summary>Runs another copy until L1 has a new slot, and gives that L1 to the folder.</summary>
    private async Task MoveOnlyL1OnAsync(string folder, string archive)
    {
        string newer = chain.Copy("newer");
        List<string> said = await StoppedChain.RunAsync(
            newer,
            static host =>
            {
                ulong slot = host.Replica.Timetable.Consensus.FirstUnsignedSlotAt(host.Clock.GetUtcNow());
                return StoppedChain.UntilAsync(() => host.Replica.View.CheckpointedSlot > slot, host);
            },
            archive: archive);
        Assert.DoesNotContain(said, line => line.StartsWith("repair:", StringComparison.Ordinal));

        Directory.Delete(Path.Combine(folder, "l1"), recursive: true);
        Directory.Move(Path.Combine(newer, "l1"), Path.Combine(folder, "l1"));
        File.Copy(Path.Combine(newer, "clock"), Path.Combine(folder, "clock"), overwrite: true);
    }

    private async Task<string> SurviveAsync(string folder)
    {
        HashSet<Hash256> broken = [];
        List<string> said = await StoppedChain.RunAsync(folder, host => CheckAsync(host, broken));
        return said.Exists(line => line.StartsWith("repair:", StringComparison.Ordinal)) ? "repaired" : "right";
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
        await chain.AssertServedAsync(host);

        // The default format would log a damaged file with its stack trace.
        Assert.Equal(
            HostLogFormatter.FormatterName,
            host.Services.GetRequiredService<IOptions<ConsoleLoggerOptions>>().Value.FormatterName);
    }
}
