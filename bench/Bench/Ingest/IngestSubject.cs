using System.Diagnostics;
using Cloud.Cli.Clustering;
using Cloud.Load;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Replica.Genesis;
using Cloud.Settlement.JsonRpc;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Traffic;
using Npgsql;

namespace Cloud.Bench.Ingest;

/// <summary>Three silos as processes, each with a gateway and a third of the load: certified batches (ours) beside a leader that takes everything in (the peer).</summary>
public sealed class IngestSubject : ISubject
{
    private const int Silos = 3;
    private const int Validators = 6;
    private const int Port = 8300;
    private const int SlotsOfRate = 2;
    private const double GoalMs = 300;
    private static readonly int[] Rates = [100, 200, 400, 800];
    private static readonly TimeSpan Slot = TimeSpan.FromSeconds(6);

    /// <inheritdoc/>
    public string Name => "ingest";

    /// <inheritdoc/>
    public string Summary => "certified batches beside a leader, on three silos and the PostgreSQL of PRECONF_DATABASE; four minutes";

    /// <inheritdoc/>
    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        string database = Environment.GetEnvironmentVariable("PRECONF_DATABASE") ?? throw new InvalidOperationException("Set PRECONF_DATABASE to the connection string of a PostgreSQL database.");
        SiloRunOptions options = new(Path.Combine(AppContext.BaseDirectory, "preconf-cloud.dll"), database, Silos, Validators, 0, 0, default, default, Slot, TimeSpan.FromSeconds(2), Port, false) { SilosServe = true };
        List<Figures> leader = await MeasureInSchemaAsync(options, cancellation);
        List<Figures> certified = await MeasureInSchemaAsync(options with { Ingest = IngestMode.Certified }, cancellation);
        foreach ((int rate, Figures ours, Figures peer) in Rates.Zip(certified, leader))
        {
            string name = $"{rate}/s:";
            bench.AddHigherIsBetter($"{name} preconfirmed", "a second", ours.Rate, peer.Rate);
            bench.AddLowerIsBetter($"{name} p50", "ms", ours.P50, peer.P50);
            bench.AddLowerIsBetter($"{name} p99", "ms", ours.P99, peer.P99);
            bench.AddLowerIsBetter($"{name} proposer to silos", "bytes each", ours.ToSilos, peer.ToSilos);
            bench.AddLowerIsBetter($"{name} proposer to database", "bytes each", ours.ToDatabase, peer.ToDatabase);
            bench.AddLowerIsBetter($"{name} proposer's processor", "us each", ours.ProposerUs, peer.ProposerUs);
            bench.AddLowerIsBetter($"{name} all silos' processors", "us each", ours.AllUs, peer.AllUs);
        }

        bench.AddHigherIsBetter($"most with p99 under {GoalMs} ms", "a second", Most(certified) ?? 0, Most(leader));
    }

    private static double? Most(List<Figures> figures) => figures.Where(one => one.P99 <= GoalMs).Max(one => (double?)one.Rate);

    /// <summary>Each run has tables of its own: its rollup has the address of the one before, and two clusters for one rollup are refused.</summary>
    private static async Task<List<Figures>> MeasureInSchemaAsync(SiloRunOptions options, CancellationToken cancellation)
    {
        const string Schema = "preconf_bench_ingest";
        await using NpgsqlDataSource server = NpgsqlDataSource.Create(options.Database);
        await using NpgsqlCommand anew = server.CreateCommand($"DROP SCHEMA IF EXISTS {Schema} CASCADE; CREATE SCHEMA {Schema}");
        await anew.ExecuteNonQueryAsync(cancellation);
        string database = new NpgsqlConnectionStringBuilder(options.Database) { SearchPath = Schema }.ConnectionString;
        return await ClusterTables.CreateAsync(database, cancellation) is { } fault
            ? throw new InvalidOperationException($"The database cannot be used: {fault}")
            : await MeasureAsync(options with { Database = database }, cancellation);
    }

    private static async Task<List<Figures>> MeasureAsync(SiloRunOptions options, CancellationToken cancellation)
    {
        string folder = Directory.CreateTempSubdirectory("preconf-ingest-").FullName;
        await using LocalL1 l1 = await LocalL1.StartAsync(Path.Combine(folder, "l1"), DateTimeOffset.UtcNow, cancellationToken: cancellation);
        using SiloProcesses processes = new(options, folder, Guid.NewGuid().ToString("N"), l1.Address);

        // Each has one transaction in flight: enough for half a second of the highest rate.
        TestAccount[] users = [.. Enumerable.Range(0, Rates[^1] / 2).Select(TestAccount.Of)];
        GenesisConfig genesis = (await processes.DeployAsync(l1, users, cancellation)).Genesis;
        int[] numbers = [.. Enumerable.Range(1, Silos)];
        Array.ForEach(numbers, processes.Start);
        LoadAccount[][] accounts = [.. users.Select(user => new LoadAccount(Hex.Decode(user.PrivateKey))).Chunk(users.Length / Silos)];
        HttpJsonRpc[] gateways = [.. numbers.Select(number => new HttpJsonRpc(new Uri($"http://127.0.0.1:{Port + number}/rpc"), TimeSpan.FromSeconds(30), 1 << 20, TimeProvider.System))];
        ConsensusTimetable timetable = ConsensusTimetable.Create(genesis.Timing).OrThrow();
        try
        {
            foreach (HttpJsonRpc gateway in gateways)
            {
                while (processes.AllRun() && await new RpcTarget(gateway, waits: false).NextNonceAsync(default) is null)
                {
                    await Task.Delay(500, cancellation);
                }
            }

            // Three processes compile their code on the same processors.
            await SendAsync(Rates[1], 6);
            List<Figures> figures = [];
            foreach (int rate in Rates)
            {
                figures.Add(await SendAsync(rate, SlotsOfRate));
            }

            return figures;
        }
        finally
        {
            Array.ForEach(gateways, gateway => gateway.Dispose());
        }

        async Task<Figures> SendAsync(int rate, int slots)
        {
            LoadSender[] senders = [.. gateways.Zip(accounts, (gateway, its) => new LoadSender(new RpcTarget(gateway, waits: true), genesis.Chain.ChainId, its, null, TimeProvider.System))];
            long begin = Stopwatch.GetTimestamp();
            Task sending = Task.WhenAll(senders.Select(sender => sender.RunAsync(rate / Silos, Slot * slots, Transfers.Next, cancellation)));
            List<SiloUse[]> used = [];
            for (SiloUse[] before = await ReadAsync(); !sending.IsCompleted;)
            {
                DateTimeOffset now = DateTimeOffset.UtcNow;
                await Task.WhenAny(sending, Task.Delay(timetable.FrameEnd(timetable.BuildingSlotAt(now) ?? 0) - now, cancellation));
                SiloUse[] after = await ReadAsync();
                used.Add([.. after.Zip(before, (later, earlier) => later.Since(earlier))]);
                before = after;
            }

            // A slot's proposer is where its flashblocks go into the ledger.
            SiloUse[] proposers = [.. used.Select(slot => slot.MaxBy(silo => silo.ToDatabase))];
            double shown = senders.Sum(sender => sender.Shown.Count);
            return new Figures(
                shown / Stopwatch.GetElapsedTime(begin).TotalSeconds,
                senders.Max(sender => sender.Shown.PercentileMs(0.5)),
                senders.Max(sender => sender.Shown.PercentileMs(0.99)),
                proposers.Sum(silo => silo.ToSilos) / shown,
                proposers.Sum(silo => silo.ToDatabase) / shown,
                proposers.Sum(silo => silo.Processor.TotalMicroseconds) / shown,
                used.SelectMany(slot => slot).Sum(silo => silo.Processor.TotalMicroseconds) / shown);
        }

        Task<SiloUse[]> ReadAsync() => SiloUse.ReadAsync(
            [.. numbers.Select(number => processes[number])], port => port is > Port + 100 and <= Port + 100 + Silos, new NpgsqlConnectionStringBuilder(options.Database).Port, cancellation);
    }

    /// <summary>Times are those of the slowest gateway; bytes and processor time are for one transaction.</summary>
    private sealed record Figures(double Rate, double P50, double P99, double ToSilos, double ToDatabase, double ProposerUs, double AllUs);
}
