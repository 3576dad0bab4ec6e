using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Traffic;

namespace Cloud.Load;

/// <summary>Many rollups in one process, each with a transaction now and then: what they cost together, and how long it takes to add and to remove one.</summary>
internal sealed class RollupsRun(RollupsOptions options) : IDisposable
{
    private const ulong FirstChainId = 900_000;

    // A block of anvil holds 9 blobs, Ethereum's 21: with blocks of 12 s there would be room for 45 checkpoints a minute only.
    private static readonly TimeSpan L1Block = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private static readonly TestAccount User = TestAccount.Of(0);
    private static readonly TestAccount[] Crowd = [.. Enumerable.Range(1, 100).Select(TestAccount.Of)];
    private static readonly UInt256 Funds = UInt256.Parse("10000000000000000000000");

    private readonly string _folder = Directory.CreateTempSubdirectory("preconf-rollups-").FullName;
    private readonly string _operatorKey = Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(24));
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };
    private readonly List<double> _latencies = [];
    private RunningProgram? _host;
    private int _sent;
    private int _failed;

    private string Rollups => Path.Combine(_folder, "rollups");

    private string Address => $"http://127.0.0.1:{options.Port}";

    internal async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        await using LocalL1 l1 = await LocalL1.StartAsync(Path.Combine(_folder, "l1"), DateTimeOffset.UtcNow, cancellationToken: cancellationToken);
        l1.StopSaving();
        string[] names = [.. Enumerable.Range(1, options.Rollups).Select(number => string.Create(CultureInfo.InvariantCulture, $"customer{number}"))];
        await DeployAsync(l1, names, cancellationToken);
        await l1.RunAsync(L1Block, cancellationToken);
        long begin = Stopwatch.GetTimestamp();
        Start(l1.Address);
        await Task.WhenAll(names.Select((name, number) => RunsAsync(name, number, cancellationToken)));
        Console.WriteLine($"{names.Length} rollups run after {Stopwatch.GetElapsedTime(begin).TotalSeconds:F0} s; logs in {_folder}");

        // It stands for another machine, and checks the blobs of all rollups with every processor.
        Console.WriteLine(l1.GiveWay() ? "L1 runs at the lowest priority" : "L1 runs at the usual priority: it could not be lowered");
        await Task.WhenAll(names.Select((name, number) => BuildsAsync(name, number, cancellationToken)));
        using CancellationTokenSource sending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task users = Task.WhenAll(names.Select((name, number) => SendAsync(name, number, sending.Token)));
        await Task.Delay(options.Pause, cancellationToken);
        Process host = _host!.Process;
        host.Refresh();
        TimeSpan used = host.TotalProcessorTime;
        begin = Stopwatch.GetTimestamp();
        await Task.Delay(options.Duration, cancellationToken);
        host.Refresh();
        double processors = (host.TotalProcessorTime - used) / Stopwatch.GetElapsedTime(begin);
        Console.WriteLine($"processors used {processors:F2}, resident {host.WorkingSet64 >> 20} MiB, {host.Threads.Count} threads");
        if (options.Tps > 0)
        {
            await LoadAsync(names[0], cancellationToken);
        }

        await sending.CancelAsync();
        await users.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Percentiles shown = Percentiles.Of(_latencies);
        Console.WriteLine($"{_sent} transactions, {_failed} failed, in a signed flashblock after {shown.P50:F0} ms (p50), {shown.Max:F0} ms (max)");
        await ChangeAsync(names[^1], names.Length - 1, cancellationToken);
        return _failed == 0 ? 0 : 1;
    }

    public void Dispose()
    {
        _host?.Dispose();
        _http.Dispose();
    }

    /// <summary>They begin at the L1 blocks of one slot, as customers' slots fall who came at any time. L1 reaches the last of them once, and not once for each.</summary>
    private async Task DeployAsync(LocalL1 l1, string[] names, CancellationToken cancellationToken)
    {
        long blocksOfSlot = RollupPlan.On(L1Block).Slot.Ticks / L1Block.Ticks;
        DateTimeOffset first = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 10 + Math.Max(0, (names.Length * (options.Validators + 10) / 20) - 30));
        DateTimeOffset genesis = first;
        TaskCompletionSource[] turns = [.. names.Select(_ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))];
        List<Task> all = [];
        for (int number = 0; number < names.Length; number++)
        {
            int own = number;
            genesis = first + (L1Block * (number * blocksOfSlot / names.Length));
            TaskCompletionSource prepared = new(TaskCreationOptions.RunContinuationsAsynchronously);
            all.Add(DeployAsync(l1, names[own], own, genesis, async () =>
            {
                prepared.SetResult();
                await turns[own].Task;
            }, cancellationToken));
            await Task.WhenAny(prepared.Task, all[^1]);
        }

        TimeSpan early = genesis - DateTimeOffset.UtcNow;
        Console.WriteLine($"{names.Length} rollups are prepared on L1, {early.TotalSeconds:F0} s before the last begins");
        await Task.Delay(early > TimeSpan.Zero ? early : TimeSpan.Zero, cancellationToken);
        while (await l1.HeadTimeAsync(cancellationToken) < genesis)
        {
            await l1.MineAsync(cancellationToken);
            await Task.Delay(100, cancellationToken);
        }

        for (int number = 0; number < names.Length; number++)
        {
            turns[number].SetResult();
            await all[number];
        }
    }

    private async Task DeployAsync(LocalL1 l1, string name, int number, DateTimeOffset genesis, Func<Task> reach, CancellationToken cancellationToken)
    {
        string folder = Path.Combine(Rollups, name);
        Directory.CreateDirectory(folder);
        RollupPlan plan = RollupPlan.On(L1Block) with
        {
            ChainId = FirstChainId + (ulong)number,
            Chunk = TimeSpan.FromSeconds(6),
            CommitteeSize = options.Validators,
            Accounts = [.. Crowd.Append(User).Select(user => new GenesisAccount(user.Address, Funds))],
        };
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(folder, RollupKeys.FileName), plan.CommitteeSize);
        RollupProvisioner provisioner = new(l1.Client, AnvilProcess.ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(5), TimeProvider.System);
        ProvisioningOutcome outcome = await provisioner.DeployAsync(plan, keys, genesis, (_, _) => reach(), null, cancellationToken);
        if (outcome is ProvisioningOutcome.Failed failed)
        {
            throw new InvalidOperationException($"The rollup {name} was not deployed: {failed.What}");
        }

        ((ProvisioningOutcome.Deployed)outcome).Deployment.Save(folder);
    }

    private void Start(Uri l1)
    {
        string[] arguments = [options.Program, "--rollups", Rollups, "--l1", $"{l1}", "--listen", Address];
        Launch launch = new("dotnet", arguments) { Log = Path.Combine(_folder, "log") };

        // The heap's limit in a container of that size. Told the size itself, the runtime would hold against it what all processes of this control group use.
        launch.Variables["DOTNET_GCHeapHardLimit"] = (((long)options.MemoryMiB << 20) * 3 / 4).ToString("x", CultureInfo.InvariantCulture);
        launch.Variables["Gateway__Keys__OperatorKey"] = _operatorKey;
        if (options.Logs)
        {
            launch.Variables["Logging__LogLevel__Cloud"] = "Information";
        }

        _host = launch.Start();
    }

    private async Task RunsAsync(string name, int number, CancellationToken cancellationToken)
    {
        long begin = Stopwatch.GetTimestamp();
        string wanted = $"0x{FirstChainId + (ulong)number:x}";
        while (await AskAsync(name, "eth_chainId", [], cancellationToken) is not JsonValue answer || answer.ToString() != wanted)
        {
            if (_host!.HasEnded || Stopwatch.GetElapsedTime(begin) > Patience)
            {
                throw new InvalidOperationException($"The rollup {name} does not run; the log is in {_folder}.");
            }

            await Task.Delay(200, cancellationToken);
        }
    }

    private static Transaction TransferOf(int number, ulong nonce) => new TransactionFields
    {
        Type = TransactionType.DynamicFee,
        ChainId = FirstChainId + (ulong)number,
        Nonce = nonce,
        GasLimit = 21_000,
        MaxFeePerGas = 10_000_000_000,
        MaxPriorityFeePerGas = 1_000_000,
        To = User.Address,
        Value = 1,
    }.Sign(Hex.Decode(User.PrivateKey));

    /// <summary>Waits for the receipt of a first transfer, since a rollup answers before its first slot.</summary>
    private async Task BuildsAsync(string name, int number, CancellationToken cancellationToken)
    {
        long begin = Stopwatch.GetTimestamp();
        Transaction first = TransferOf(number, 0);
        while (await AskAsync(name, "eth_getTransactionReceipt", [$"{first.Hash}"], cancellationToken) is not JsonObject)
        {
            if (Stopwatch.GetElapsedTime(begin) > Patience)
            {
                throw new InvalidOperationException($"The rollup {name} builds no block; the log is in {_folder}.");
            }

            await AskAsync(name, "eth_sendRawTransaction", [$"{first.Raw}"], cancellationToken);
            await Task.Delay(1000, cancellationToken);
        }
    }

    private async Task SendAsync(string name, int number, CancellationToken cancellationToken)
    {
        // One after the other over the whole pause.
        await Task.Delay(options.Pause * number / options.Rollups, cancellationToken);
        for (ulong nonce = 1; ; nonce++)
        {
            Bytes raw = TransferOf(number, nonce).Raw;
            long begin = Stopwatch.GetTimestamp();
            JsonNode? receipt = await AskAsync(name, "eth_sendRawTransactionSync", [Hex.Encode(raw.Span)], cancellationToken);
            TimeSpan taken = Stopwatch.GetElapsedTime(begin);
            lock (_latencies)
            {
                _sent++;
                _failed += receipt is JsonObject ? 0 : 1;
                _latencies.Add(taken.TotalMilliseconds);
            }

            await Task.Delay(options.Pause, cancellationToken);
        }
    }

    /// <summary>The first rollup is busy while the others go on.</summary>
    private async Task LoadAsync(string name, CancellationToken cancellationToken)
    {
        using HttpJsonRpc rpc = new(new Uri($"{Address}/{name}/rpc"), _http.Timeout, 1 << 20, TimeProvider.System);
        await Transfers.Of(Crowd, new RpcTarget(rpc, waits: true), FirstChainId, null).RunAsync(options.Tps, WarmUp, Transfers.Next, cancellationToken);
        LoadSender sender = Transfers.Of(Crowd, new RpcTarget(rpc, waits: true), FirstChainId, null);
        await sender.RunAsync(options.Tps, options.Busy, Transfers.Next, cancellationToken);
        Percentiles shown = Percentiles.Of(sender.Shown);
        _host!.Process.Refresh();
        Console.WriteLine(
            $"one of them at {options.Tps} a second: {sender.Accepted} accepted, {sender.Shown.Count} shown in time, {sender.Refusals.Values.Sum()} refused, a receipt after {shown.P50:F1} ms (p50), {shown.P99:F1} ms (p99); resident {_host.Process.WorkingSet64 >> 20} MiB");
    }

    /// <summary>Takes a rollup out and brings it back, as a customer who comes from another machine.</summary>
    private async Task ChangeAsync(string name, int number, CancellationToken cancellationToken)
    {
        long begin = Stopwatch.GetTimestamp();
        using HttpResponseMessage removed = await ChangeAsync(HttpMethod.Delete, name, null, cancellationToken);
        byte[] backup = await removed.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(cancellationToken);
        Console.WriteLine($"removed in {Stopwatch.GetElapsedTime(begin).TotalSeconds:F1} s");
        begin = Stopwatch.GetTimestamp();
        using HttpResponseMessage added = await ChangeAsync(HttpMethod.Put, name, new ByteArrayContent(backup), cancellationToken);
        added.EnsureSuccessStatusCode();
        await RunsAsync(name, number, cancellationToken);
        Console.WriteLine($"added in {Stopwatch.GetElapsedTime(begin).TotalSeconds:F1} s");
    }

    private async Task<HttpResponseMessage> ChangeAsync(HttpMethod method, string name, HttpContent? content, CancellationToken cancellationToken)
    {
        using HttpRequestMessage request = new(method, $"{Address}/operator/v1/rollups/{name}") { Content = content };
        request.Headers.Authorization = new("Bearer", _operatorKey);
        return await _http.SendAsync(request, cancellationToken);
    }

    /// <summary>The result; null where there is none, or nobody answers.</summary>
    private async Task<JsonNode?> AskAsync(string name, string method, JsonArray parameters, CancellationToken cancellationToken)
    {
        try
        {
            using HttpResponseMessage response = await _http.PostAsJsonAsync(
                $"{Address}/{name}/rpc", new JsonObject { ["jsonrpc"] = "2.0", ["id"] = 1, ["method"] = method, ["params"] = parameters }, cancellationToken);
            return response.IsSuccessStatusCode ? (await response.Content.ReadFromJsonAsync<JsonNode>(cancellationToken))?["result"] : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
