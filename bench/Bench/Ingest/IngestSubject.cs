using System.Diagnostics;
using Cloud.Cli.Clustering;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.Load;
using Cloud.Protocol.Batches;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Traffic;

namespace Cloud.Bench.Ingest;

/// <summary>
/// Four silos with limited uplinks, each with a gateway and a quarter of the load: certified batches (ours) beside a
/// leader that sends every body (the peer). The rate rises until a mode does not sustain it.
/// </summary>
public sealed class IngestSubject : ISubject
{
    private const int Silos = 4;
    private const int UplinkBytesPerSecond = 1_000_000;
    private const int FirstRate = 20;
    private const double Step = 1.25;
    private const int SlotsOfRate = 2;

    // Each has one transaction in flight: enough for the longest latency at 300 a second.
    private const int Users = 600;

    private static readonly TimeSpan Slot = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan LongestP99 = TimeSpan.FromSeconds(2);

    // Large, so that the uplinks are full before the processors are. Silos send it as it is, and blobs pack it.
    private static readonly Bytes Data = new byte[4096];

    /// <inheritdoc/>
    public string Name => "ingest";

    /// <inheritdoc/>
    public string Summary => "certified batches beside a leader, on four silos with limited uplinks; five minutes";

    /// <inheritdoc/>
    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        Dictionary<IngestMode, List<Figures>> all = [];
        foreach (IngestMode mode in Enum.GetValues<IngestMode>().Where(
            mode => mode.ToString().Contains(bench.Cell, StringComparison.OrdinalIgnoreCase)))
        {
            string folder = Directory.CreateTempSubdirectory("preconf-ingest-").FullName;
            all[mode] = await MeasureAsync(bench, mode, folder, cancellation);
            if (!all[mode][0].IsSustained && !bench.IsShort)
            {
                throw new GoalMissedException($"{mode} does not sustain {all[mode][0]}. The logs are in {folder}.");
            }

            Directory.Delete(folder, recursive: true);
        }

        List<Figures> leader = all.GetValueOrDefault(IngestMode.Leader, []);
        List<Figures> certified = all.GetValueOrDefault(IngestMode.Certified, leader);
        foreach (Figures ours in certified)
        {
            Figures? peer = leader.Find(other => other.Sent == ours.Sent);
            bench.AddHigherIsBetter($"{ours.Sent}/s: preconfirmed", "a second", ours.Rate, peer?.Rate);
            bench.AddLowerIsBetter($"{ours.Sent}/s: p50", "ms", ours.P50, peer?.P50);
            bench.AddLowerIsBetter($"{ours.Sent}/s: p99", "ms", ours.P99, peer?.P99);
            bench.AddLowerIsBetter($"{ours.Sent}/s: busiest uplink", "% of the limit", ours.Busiest, peer?.Busiest);
        }

        bench.AddHigherIsBetter("sustained", "a second", Sustained(certified) ?? 0, Sustained(leader));
    }

    private static double? Sustained(List<Figures> figures) => figures.FindLast(static one => one.IsSustained)?.Sent;

    private static TransactionFields Next(LoadAccount from, long number) =>
        Transfers.Next(from, number) with { Data = Data, GasLimit = 21_000 + (10 * (ulong)Data.Length) };

    private static async Task<List<Figures>> MeasureAsync(
        BenchRun bench, IngestMode mode, string folder, CancellationToken cancellation)
    {
        await using PostgreSqlServer server = await PostgreSqlServer.StartAsync()
            ?? throw new GoalMissedException("PostgreSQL is not installed in /usr/lib/postgresql.");
        if (await ClusterTables.CreateAsync(server.Connection, cancellation) is { } fault)
        {
            throw new InvalidOperationException($"The database cannot be used: {fault}");
        }

        await using LocalL1 l1 = await LocalL1.StartAsync(
            Path.Combine(folder, "l1"), DateTimeOffset.UtcNow, cancellationToken: cancellation);
        l1.StopSaving();
        using Uplinks uplinks = new(UplinkBytesPerSecond);
        using SiloProcesses processes =
            new(OptionsOf(bench, mode, server.Connection), folder, Guid.NewGuid().ToString("N"), l1.Address);
        TestAccount[] users = [.. Enumerable.Range(0, Users).Select(TestAccount.Of)];
        ulong chainId = (await processes.DeployAsync(l1, users, cancellation)).Genesis.Chain.ChainId;
        LoadAccount[][] accounts =
            [.. users.Select(static user => new LoadAccount(Hex.Decode(user.PrivateKey))).Chunk(Users / Silos)];
        List<HttpJsonRpc> gateways = [];
        try
        {
            for (int number = 1; number <= Silos; number++)
            {
                processes.Start(number);
                uplinks.Add(processes[number].Id, SiloPortOf(bench, number));
                Uri address = new($"http://127.0.0.1:{bench.Port + number}/rpc");
                gateways.Add(new HttpJsonRpc(address, TimeSpan.FromSeconds(30), 1 << 20, TimeProvider.System));
            }

            RpcTarget[] targets = [.. gateways.Select(static gateway => new RpcTarget(gateway, waits: true))];
            foreach (RpcTarget target in targets)
            {
                while (processes.AllRun() && await target.NextNonceAsync(default) is null)
                {
                    await Task.Delay(500, cancellation);
                }
            }

            if (bench.IsShort)
            {
                return [await SendAsync(Silos, 1)];
            }

            // Each process compiles its code on the same processors, and each silo has to propose for that.
            // A chain that has started late must catch up first, or its backlog alone fills the uplinks.
            for (int good = 0, tries = 0; good < 2 && tries < 10; tries++)
            {
                good = (await SendAsync(Silos, 1)).IsSustained ? good + 1 : 0;
            }

            await SendAsync(FirstRate, 4);
            List<Figures> figures = [];
            for (double rate = FirstRate; figures.TrueForAll(static one => one.IsSustained); rate *= Step)
            {
                figures.Add(await SendAsync(Silos * (int)Math.Round(rate / Silos), SlotsOfRate));
            }

            return figures;

            Task<Figures> SendAsync(int rate, int slots) => MeasureAsync(
                [
                    .. targets.Zip(accounts, (to, from) => new LoadSender(
                        to, chainId, [.. from.Take((int)(rate * LongestP99.TotalSeconds) / Silos)], null,
                        TimeProvider.System)),
                ],
                uplinks, rate, slots, cancellation);
        }
        finally
        {
            gateways.ForEach(static gateway => gateway.Dispose());
        }
    }

    private static async Task<Figures> MeasureAsync(
        LoadSender[] senders, Uplinks uplinks, int rate, int slots, CancellationToken cancellation)
    {
        Task sending = Task.WhenAll(
            senders.Select(sender => sender.RunAsync(rate / Silos, Slot * slots, Next, cancellation)));

        // A silo proposes for a slot at a time, so a mean over the run would hide its peak.
        double busiest = 0;
        while (!sending.IsCompleted)
        {
            (long[] before, long begin) = (uplinks.Sent, Stopwatch.GetTimestamp());
            if (await Task.WhenAny(sending, Task.Delay(Slot / 3, cancellation)) != sending)
            {
                long most = uplinks.Sent.Zip(before, static (later, earlier) => later - earlier).Max();
                busiest = Math.Max(busiest, most / Stopwatch.GetElapsedTime(begin).TotalSeconds);
            }
        }

        await sending;
        foreach ((string reason, int count) in senders.SelectMany(static sender => sender.Refusals))
        {
            Console.Error.WriteLine($"{rate}/s: {count} refused: {reason}");
        }

        cancellation.ThrowIfCancellationRequested();
        return new Figures(
            rate,
            senders.Sum(static sender => sender.Shown.Count) / (Slot * slots).TotalSeconds,
            senders.Max(static sender => sender.Shown.PercentileMs(0.5)),
            senders.Max(static sender => sender.Shown.PercentileMs(0.99)),
            100 * busiest / UplinkBytesPerSecond);
    }

    private static int SiloPortOf(BenchRun bench, int number) => bench.Port + 100 + number;

    private static SiloRunOptions OptionsOf(BenchRun bench, IngestMode mode, string database) => new(
        bench.Node, database, Silos, Silos, 0, 0, default, default, Slot, Slot / 3, bench.Port, false)
    {
        Ingest = mode,
        SilosServe = true,
        Settings = number =>
        [
            ("Silo__AdvertisedAddress", Uplinks.Advertised),
            ("Orleans__Endpoints__SiloListeningEndpoint", $"127.0.0.1:{SiloPortOf(bench, number)}"),

            // A silo behind a full link answers late, and is not dead.
            ("Silo__ProbeInterval", "00:00:20"),
        ],
    };

    /// <summary>The times are those of the slowest gateway.</summary>
    private sealed record Figures(int Sent, double Rate, double P50, double P99, double Busiest)
    {
        internal bool IsSustained => Rate >= 0.99 * Sent && P99 <= LongestP99.TotalMilliseconds;
    }
}
