using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.Harness;
using Cloud.Silo;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using static Cloud.Tests.SafeDeployment;

namespace Cloud.Host.Tests.Archiving;

/// <summary>What the archive is for, with the real programs on an L1 with a public chain id.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class LostNodeTests : IAsyncLifetime, IDisposable
{
    // In L1 blocks, which take a second.
    private const int BlobRetention = 120;

    private static readonly TimeSpan Slot = TimeSpan.FromSeconds(6);
    private static readonly TestAccount User = TestAccount.Of(5);

    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private readonly MountedArchive _archive = new();
    private readonly HttpClient _http = new();
    private readonly List<Hash256> _locked = [];
    private SafeDeployment _safe = null!;
    private HostProcess? _node;
    private RunningProgram? _secondProver;
    private ulong _nonce = 1;

    private string Data => _safe.Data;

    private string[] Deploy => ["deploy", "--data", Data, "--committee", "1", .. Parties, .. Timing, "--blobs"];

    private string[] Bridge => ["--wait", "--data", Data, "--url", $"{_node!.Address}"];

    public async ValueTask InitializeAsync()
    {
        _safe = await StartAsync("--block-time", "1", "--prune-history", "128");
        _safe.Variables["PRECONF_BLOBS"] = _archive.Address;
    }

    public async ValueTask DisposeAsync()
    {
        Dispose();
        await _safe.DisposeAsync();
    }

    public void Dispose()
    {
        _node?.Dispose();
        _secondProver?.Dispose();
        _http.Dispose();
        _archive.Dispose();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Locked_transactions_outlive_a_lost_disk_an_old_copy_a_twin_an_absent_archive_and_a_lost_prover()
    {
        await using BeaconNode beacon = await BeaconNode.StartAsync(
            new() { Execution = _safe.L1.Address, SecondsPerSlot = 1, RetentionSlots = BlobRetention }, _token);
        _safe.Variables["PRECONF_L1_BEACON"] = $"{beacon.Address}";
        await _safe.OutputAsync([.. Deploy, _archive.Address, "--longest-rest", "1h"]);
        await StartWithProversAsync(0);
        await _safe.KeystoreOfAsync(User);
        _safe.Variables[PayerVariable] = User.PrivateKey;
        await _safe.OutputAsync(["deposit", "2", .. Bridge]);

        // The disk is lost after L1 has pruned the first blobs.
        await LockAsync();
        await UntilProvenAsync();
        await PassAsync(TimeSpan.FromSeconds(BlobRetention));
        await LockAndKillAsync();
        Directory.Delete(Data, recursive: true);

        // Nobody has taken a backup.
        string backup = Assert.Single(Directory.GetFiles(Path.Combine(_archive.Address, "backups")));
        await _safe.OutputAsync("restore", backup, "--data", Data);
        await StartNodeAsync();
        await UntilProvenAsync();

        // The node starts from an hour-old copy. Only L1 runs in that hour, which saves CPU.
        string old = await CopyAsync("old");
        string keyFile = Path.Combine(Data, RollupKeys.FileName);
        byte[] laterKey = RollupKeys.CreateKey();
        RollupKeys.AddValidator(keyFile, laterKey, Password);
        _secondProver!.Kill();
        await PassAsync(TimeSpan.FromHours(1));
        await StartWithProversAsync(0);
        await LockAndKillAsync();
        Directory.Delete(Data, recursive: true);
        Directory.Move(old, Data);

        // L1 hangs at that start, and the copy knows none of the committees that have signed the archive's locks.
        Assert.True(RunningProgram.Send(_safe.L1.ProcessId, UnixSignal.Stop));
        await StartNodeAsync("== the data folder is an old copy");
        await PassAsync(TimeSpan.FromMinutes(1));
        Assert.True(RunningProgram.Send(_safe.L1.ProcessId, UnixSignal.Continue));
        await _node!.StartedAsync();
        Assert.Equal(laterKey, RollupKeys.Peek(keyFile, Password)!.Validators[^1]);
        await UntilProvenAsync();
        Assert.True(Secp256k1.TryGetAddress(laterKey, out Address later));

        // The node knows a validator without a seat only if it signs with its key.
        Assert.True((await GetAsync($"validators/{later}")).TryGetProperty("duties", out _));

        // A second copy starts beside it.
        string copy = await CopyAsync("twin");
        await StartNodeAsync();
        using (HostProcess twin = new(copy, SiloPorts.FindFree(), _safe.Variables))
        {
            await AssertRefusedAsync(twin, "Another node has this node's keys");
        }

        // The archive is away for 30 slots. The chain goes on, and L1 gets each checkpoint.
        await LockAsync();
        _archive.SetAway(true);
        Task away = PassAsync(30 * Slot);
        await UntilAsync(async () => $"{await GetAsync("health")}".Contains("not-archived", StringComparison.Ordinal));
        await LockAsync();
        Assert.False(away.IsCompleted);
        await away;
        _archive.SetAway(false);
        await LockAsync();

        // The key of one prover of each group is lost.
        await StartWithProversAsync(1);
        await LockAsync();
        await UntilProvenAsync();

        Address receiver = TestAccount.Of(40).Address;
        await _safe.OutputAsync(["withdraw", "--amount", "1", "--to", $"{receiver}", .. Bridge])
            .WaitAsync(TimeSpan.FromMinutes(20), _token);
        Assert.Equal(1_000_000_000_000_000_000UL, await _safe.BalanceAsync(receiver));
        Assert.Empty((await GetAsync("evidence")).GetProperty("items").EnumerateArray());
        Assert.DoesNotContain("not-archived", $"{await GetAsync("health")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_archive_that_is_full_beside_the_data_or_not_the_rollups_is_refused_before_a_payment_or_start()
    {
        string beside = Path.Combine(_safe.Folder, "archive");
        Assert.Contains("file system", (await _safe.CloudAsync([.. Deploy, beside])).Errors, StringComparison.Ordinal);

        // The first byte of the orders fills each disk, see tests/driven/disk.c.
        string orders = Path.Combine(_safe.Folder, "orders");
        await File.WriteAllBytesAsync(orders, (byte[])[1, .. new byte[127]], _token);
        Launch full = Launch.Cloud([.. Deploy, _archive.Address, "--dry-run"]).With(_safe.Variables).With(
            [("LD_PRELOAD", Checkout.PathOf("artifacts/driven/disk-faults.so")), ("DISK_FAULTS", orders)]);
        full.Variables["LD_PRELOAD"] += $":{Environment.GetEnvironmentVariable("LD_PRELOAD")}";
        Assert.Contains("No room to write", (await full.RunAsync(_token)).Errors, StringComparison.Ordinal);
        Assert.Equal(0UL, await _safe.SentAsync(Payer));

        await _safe.OutputAsync([.. Deploy, _archive.Address]);
        (string Archive, string Cause)[] wrong =
            [("", "needs an archive"), (beside, "file system"), (_safe.Archive, "another rollup's")];
        foreach ((string archive, string cause) in wrong)
        {
            _safe.Variables["PRECONF_BLOBS"] = archive;
            using HostProcess node = new(Data, SiloPorts.FindFree(), _safe.Variables);
            await AssertRefusedAsync(node, cause);
        }

        Assert.False(Directory.Exists(Path.Combine(Data, "grains")));
    }

    private static async Task AssertRefusedAsync(HostProcess node, string cause)
    {
        (int code, string errors) = await node.EndedAsync(TimeSpan.FromMinutes(3));
        Assert.True(code == 1 && errors.Contains(cause, StringComparison.Ordinal), $"{code}: {errors}");
    }

    private async Task StartWithProversAsync(int index)
    {
        _secondProver?.Dispose();

        // A spare that starts late needs the blobs that L1 has pruned.
        string[] blobs = index == 0 ? [] : ["--blobs", _archive.Address];
        _secondProver = await _safe.StartSecondProverAsync(
            SecondProvers[index], RollupDeployment.Load(Data)!.Genesis.Rollup, blobs);
        _safe.Variables["Silo__Keys__Prover"] = await _safe.KeystoreOfAsync(Provers[index]);
        await StartNodeAsync();
    }

    private Task StartNodeAsync(string said = "gateway:")
    {
        _node?.Dispose();
        return (_node = new(Data, SiloPorts.FindFree(), _safe.Variables)).SaidAsync(said);
    }

    /// <summary>Ends the node, and copies its folder as a snapshot of the disk would.</summary>
    private async Task<string> CopyAsync(string name)
    {
        string copy = Path.Combine(_safe.Folder, name);
        _node!.KillNow();
        Assert.Equal(0, (await new Launch("cp", ["-a", Data, copy]).RunAsync(_token)).Code);
        return copy;
    }

    /// <summary>Ends the node while a locked transaction waits for its batch, so that L1 lacks it.</summary>
    private async Task LockAndKillAsync()
    {
        for (int attempts = 0; await LockAsync() != "locked"; attempts++)
        {
            Assert.InRange(attempts, 0, 10);
        }

        _node!.KillNow();
    }

    /// <returns>The state of a new transaction, which is <c>locked</c> or further.</returns>
    private async Task<string> LockAsync()
    {
        Transaction transfer = User.Sign(new TransactionFields
        {
            ChainId = RollupDeployment.Load(Data)!.Genesis.Chain.ChainId,
            Nonce = _nonce++,
            To = User.Address,
            GasLimit = 21_000,
            MaxFeePerGas = 1_000_000_000_000,
            MaxPriorityFeePerGas = 1_000_000_000,
        });
        string[] raw = [$"{transfer.Raw}"];
        object request = new { jsonrpc = "2.0", id = 1, method = "eth_sendRawTransaction", @params = raw };
        string state = "";
        await UntilAsync(async () =>
        {
            // A node that syncs refuses it.
            (await _http.PostAsJsonAsync(new Uri(_node!.Address, "rpc"), request, _token)).Dispose();
            return (state = await StateOfAsync(transfer.Hash)) is "locked" or "checkpointed" or "proven";
        });
        _locked.Add(transfer.Hash);
        return state;
    }

    private Task UntilProvenAsync() => UntilAsync(async () =>
        (await Task.WhenAll(_locked.Select(StateOfAsync))).All(static state => state is "proven" or "finalized"));

    private async Task<string> StateOfAsync(Hash256 transaction) =>
        (await GetAsync($"transactions/{transaction}")).TryGetProperty("state", out JsonElement state)
            ? $"{state}"
            : "unknown";

    private async Task<JsonElement> GetAsync(string route)
    {
        using HttpResponseMessage answer = await _http.GetAsync(new Uri(_node!.Address, $"api/v1/{route}"), _token);
        return await answer.Content.ReadFromJsonAsync<JsonElement>(_token);
    }

    private async Task UntilAsync(Func<Task<bool>> holds)
    {
        for (int seconds = 0; !await holds(); seconds++)
        {
            if (seconds == 600)
            {
                Assert.Fail($"{string.Join(' ', await Task.WhenAll(_locked.Select(StateOfAsync)))} "
                    + $"{await GetAsync("health")} {_secondProver!.Errors}");
            }

            await PassAsync(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>The clock is driven, so this takes only the time that the programs work.</summary>
    private Task PassAsync(TimeSpan time) => Task.Delay(time, TimeProvider.System, _token);
}
