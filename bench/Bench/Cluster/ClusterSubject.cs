using Cloud.Cli.Clustering;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.Load;
using Cloud.Silo;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Traffic;
using Npgsql;

namespace Cloud.Bench.Cluster;

/// <summary>
/// From <c>eth_sendRawTransactionSync</c> to its receipt: three silos and a gateway on PostgreSQL with a
/// synchronous standby (ours) beside one process (the peer).
/// </summary>
public sealed class ClusterSubject : ISubject
{
    private const int Silos = 3;
    private const int Validators = 4;
    private const int Users = 100;
    private const int MeasuredSlots = 2;
    private const int StandbyDelayMs = 2;
    private const int MostAddedMs = 7;
    private const int MostTailRatio = 5;

    // Transactions a second, for one slot each. Each silo has to propose before its code is compiled.
    private static readonly int[] WarmUp = [20, 50, 100, 200, 200, 200, 200];
    private static readonly TimeSpan Slot = TimeSpan.FromSeconds(12);

    /// <inheritdoc/>
    public string Name => "cluster";

    /// <inheritdoc/>
    public string Summary => "receipts of three silos on PostgreSQL with a standby, beside one process; 5 minutes";

    /// <inheritdoc/>
    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        await using PostgreSqlServer server = await PostgreSqlServer.StartAsync()
            ?? throw new GoalMissedException("PostgreSQL is not installed in /usr/lib/postgresql.");
        if (await ClusterTables.CreateAsync(server.Connection, cancellation) is { } fault)
        {
            throw new InvalidOperationException($"The database cannot be used: {fault}");
        }

        using SlowLink way = new("127.0.0.1", server.Port) { DelayMs = StandbyDelayMs };
        await using PostgreSqlServer standby = await server.StartStandbyAsync(SiloPorts.FindFree(), way.Port);
        TimeSpan chunk = TimeSpan.FromSeconds(2);
        SiloRunOptions alone =
            new(bench.Node, "", 0, Validators, 0, 0, default, default, Slot, chunk, bench.Port, false);
        SiloRunOptions cluster = alone with
        {
            Silos = bench.Size(Silos, 1),
            Database = server.Connection,

            // Processes that compile on the same processors must not take each other for dead.
            Settings = static _ => [("Silo__ProbeInterval", "00:00:20")],
        };
        if (bench.DatabaseDelayMs > 0)
        {
            await CompareDelayAsync(bench, cluster, cancellation);
            return;
        }

        Figures[] one = await MeasureAsync(bench, alone, [null], cancellation);
        Figures[] many = await MeasureAsync(bench, cluster, [null], cancellation);
        foreach ((Figures ours, Figures peer) in many.Zip(one))
        {
            Add(bench, ours, peer);
            bench.AddLowerIsBetter($"{ours.Rate}/s: database log", "KiB a slot", ours.LogKiB);
        }

        (int rate, double added, double tail) =
            (many[^1].Rate, many[^1].P50 - one[^1].P50, many[^1].P99 / many[^1].P50);
        bench.AddLowerIsBetter($"{rate}/s: p50 above that of one process", "ms", added);
        bench.AddLowerIsBetter($"{rate}/s: p99 over p50", "times", tail);
        bench.Judge(
            (added <= MostAddedMs, $"a p50 of at most that of one process plus {MostAddedMs} ms"),
            (tail <= MostTailRatio, $"a p99 of at most {MostTailRatio} times the p50"));
    }

    /// <summary>The same cluster with the delay (ours) and without (the peer), both through the link.</summary>
    private static async Task CompareDelayAsync(BenchRun bench, SiloRunOptions options, CancellationToken cancellation)
    {
        NpgsqlConnectionStringBuilder address = new(options.Database);
        using SlowLink link = new(address.Host!, address.Port);
        address.Port = link.Port;
        Figures[] all = await MeasureAsync(
            bench,
            options with { Database = address.ConnectionString },
            [null, () => link.DelayMs = bench.DatabaseDelayMs],
            cancellation);
        foreach ((Figures peer, Figures ours) in all.Zip(all.Skip(RatesOf(bench).Length)))
        {
            Add(bench, ours, peer);
        }
    }

    private static int[] RatesOf(BenchRun bench) => bench.Size<int[]>([20, 200], [1]);

    private static void Add(BenchRun bench, Figures ours, Figures peer)
    {
        bench.AddLowerIsBetter($"{ours.Rate}/s: receipt, p50", "ms", ours.P50, peer.P50);
        bench.AddLowerIsBetter($"{ours.Rate}/s: receipt, p99", "ms", ours.P99, peer.P99);
        bench.AddLowerIsBetter($"{ours.Rate}/s: CPU of all processes", "ms each", ours.ProcessorMs, peer.ProcessorMs);
    }

    /// <summary>Starts the processes, and measures each rate once for each round, after the round's change.</summary>
    private static async Task<Figures[]> MeasureAsync(
        BenchRun bench, SiloRunOptions options, Action?[] rounds, CancellationToken cancellation)
    {
        string folder = Directory.CreateTempSubdirectory("preconf-cluster-").FullName;
        Figures[] figures = await MeasureAsync(bench, options, folder, rounds, cancellation);

        // After a failure the logs stay.
        Directory.Delete(folder, recursive: true);
        return figures;
    }

    private static async Task<Figures[]> MeasureAsync(
        BenchRun bench, SiloRunOptions options, string folder, Action?[] rounds, CancellationToken cancellation)
    {
        await using LocalL1 l1 = await LocalL1.StartAsync(
            Path.Combine(folder, "l1"), DateTimeOffset.UtcNow, cancellationToken: cancellation);
        l1.StopSaving();
        using SiloProcesses processes = new(options, folder, Guid.NewGuid().ToString("N"), l1.Address);
        TestAccount[] users = [.. Enumerable.Range(0, Users).Select(TestAccount.Of)];
        ulong chainId = (await processes.DeployAsync(l1, users, cancellation)).Genesis.Chain.ChainId;
        int[] numbers = [.. Enumerable.Range(0, options.Silos + 1).Reverse()];
        Array.ForEach(numbers, processes.Start);
        LoadAccount[] accounts = [.. users.Select(static user => new LoadAccount(Hex.Decode(user.PrivateKey)))];
        Uri address = new($"http://127.0.0.1:{options.Port}/rpc");
        using HttpJsonRpc gateway = new(address, TimeSpan.FromSeconds(30), 1 << 20, TimeProvider.System);
        RpcTarget target = new(gateway, waits: true);
        while (processes.AllRun() && await target.NextNonceAsync(default) is null)
        {
            await Task.Delay(500, cancellation);
        }

        foreach (int rate in bench.Size(WarmUp, [1, 1]))
        {
            await SendAsync(rate, 1);
        }

        List<Figures> figures = [];
        foreach (Action? change in rounds)
        {
            change?.Invoke();
            foreach (int rate in RatesOf(bench))
            {
                (double before, DatabaseUse first) = await ReadAsync();
                LoadSender sent = await SendAsync(rate, MeasuredSlots);
                (double after, DatabaseUse last) = await ReadAsync();
                if (sent.Shown.Count < sent.Accepted || !sent.Refusals.IsEmpty)
                {
                    throw new GoalMissedException($"Transactions got no receipt. The logs are in {folder}.");
                }

                figures.Add(new Figures(
                    rate,
                    sent.Shown.PercentileMs(0.5),
                    sent.Shown.PercentileMs(0.99),
                    (after - before + last.ProcessorMsSince(first)) / sent.Shown.Count,
                    (last.LogBytes - first.LogBytes) / 1024.0 / MeasuredSlots));
            }
        }

        return [.. figures];

        async Task<LoadSender> SendAsync(int rate, int slots)
        {
            LoadSender sender = new(target, chainId, accounts, null, TimeProvider.System);
            await sender.RunAsync(rate, Slot * slots, Transfers.Next, cancellation);
            cancellation.ThrowIfCancellationRequested();
            processes.AllRun();
            return sender;
        }

        async Task<(double ProcessorMs, DatabaseUse Database)> ReadAsync() => (
            numbers.Sum(number => processes[number].TotalProcessorTime.TotalMilliseconds),
            options.Silos == 0 ? DatabaseUse.None : await DatabaseUse.ReadAsync(options.Database, cancellation));
    }

    /// <summary>CPU time is for one transaction, with the database's; the log is that of one slot.</summary>
    private sealed record Figures(int Rate, double P50, double P99, double ProcessorMs, double LogKiB);
}
