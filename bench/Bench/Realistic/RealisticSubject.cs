using System.ComponentModel;
using Cloud.Deployment.Folders;
using Cloud.Harness;
using Cloud.Load.Age;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Watching;
using Cloud.Testing.L1;

namespace Cloud.Bench.Realistic;

/// <summary>The highest rate of token transfers and swaps that a node holds on a large state, warm and cold.</summary>
internal sealed class RealisticSubject : ISubject
{
    private const double LeastOverAnvil = 2;
    private const double LeastColdShare = 0.6;
    private const double MostSlowdown = 2;
    private const double MostDeviceBytes = 16_000;
    private const long ColdBytes = 1L << 30;
    private const int WarmUpSeconds = 60;
    private const int MostOfAnvilHolder = 50;

    public string Name => "realistic";

    public string Summary => "token transfers and swaps on a large state, warm and cold, beside anvil; over an hour";

    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        if (!Runs(bench, "warm") && !Runs(bench, "cold"))
        {
            throw new GoalMissedException("--cell takes warm or cold.");
        }

        DirectoryInfo folder = Directory.CreateTempSubdirectory("preconf-realistic-");
        try
        {
            await RunAsync(bench, folder.FullName, cancellation);
        }
        finally
        {
            Array.ForEach(folder.GetDirectories(), static data => data.Delete(recursive: true));
            Say($"the nodes' logs are in {folder.FullName}");
        }
    }

    private static bool Runs(BenchRun bench, string cell) => cell.Contains(bench.Cell, StringComparison.Ordinal);

    private static void Say(string what) => Console.Error.WriteLine($"== {what}");

    private static async Task RunAsync(BenchRun bench, string folder, CancellationToken token)
    {
        RealisticOptions options = bench.Realistic;
        double? peer = null;
        if (Runs(bench, "warm") && options.Rate is null)
        {
            peer = await AnvilMarket.MeasureAsync(Math.Min(options.HoldSeconds, MostOfAnvilHolder), token);
            bench.AddHigherIsBetter("anvil: small state, any latency", "tx/s", peer.Value);
        }

        Say($"making {options.Entries:N0} accounts and slots in {options.Folder ?? folder}");
        (MadeChain chain, Market market) = await MarketChain.OpenAsync(
            options.Folder ?? folder, ((options.Entries - 1) / Market.EntriesOfHolder) + 1, token);
        await MarketChain.RestAsync(chain, token);
        string first = Path.Combine(folder, "first");
        MadeChain.Copy(chain.Data, first);
        long size = new DirectoryInfo(Path.Combine(chain.Data, ReplicaFolder.Name, "chain", "state"))
            .GetFiles().Sum(static file => file.Length);
        bench.AddLowerIsBetter($"state of {options.Entries:N0} accounts and slots", "MiB", size >> 20);
        string copy = Path.Combine(folder, "second");
        foreach (string part in (string[])[ReplicaFolder.Name, StoredWatcher.FolderName])
        {
            MadeChain.Copy(Path.Combine(chain.Data, part), Path.Combine(copy, part));
        }

        RollupDeployment.Load(chain.Data)!.Save(copy);

        // Making leaves much garbage, which would take memory from the page cache.
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
        Say("starting the node and its follower");
        L1History history = chain.ReadHistory();
        await using AnvilProcess anvil = await AgedL1.StartAsync(chain, history, token);
        await using L1Proxy l1 = await L1Proxy.StartAsync(history, anvil.Address, token);
        await using NodeProcess node = Start(first, new("dotnet", [bench.Node]));
        await node.ReadyAsync(history.End, token);

        // By default, the history of the Status API would take a quarter of the follower's memory when it runs cold.
        Launch following = new("dotnet", [bench.Node, "--follow", node.Address]);
        following.Variables["Gateway__Status__MaxTransactions"] = "5000";
        following.Variables["Gateway__Status__MaxProofBytes"] = $"{16 << 20}";
        await using NodeProcess follower = Start(copy, following);
        await ChainDrill.PreconfirmAsync(node, token);
        await follower.ReadyAsync(history.End, token);

        MarketLoad load = new(market, node.Rpc);
        int warmUp = Math.Min(options.HoldSeconds, WarmUpSeconds);
        Trial begun = await new Trials(node, follower, load, []).RunAsync(RateSearch.First, warmUp, false, token);
        bench.AddLowerIsBetter($"heap of the node after {warmUp} s at {begun.Rate}/s", "MiB", begun.HeapMiB);
        (Trial? warm, Trial? cold, double? slowdown) = (null, null, null);

        // Cold comes first, since a process keeps the memory that a higher rate has taken.
        if (Runs(bench, "cold"))
        {
            MemoryLimit[] limits = [Limit("node", node, first), Limit("follower", follower, copy)];
            string name = options.IsCacheOnly ? "cold cache" : "cold";
            Trials trials = new(node, follower, load, limits);
            cold = await MeasureAsync(bench, name, trials, null, token);
            slowdown = await MeasureFreeloadAsync(bench, trials, load, (cold?.Rate ?? RateSearch.First) / 2, token);
        }

        if (Runs(bench, "warm"))
        {
            Action[] releases =
            [
                .. MappedStore.Of(follower.Process.Id, copy).Concat(MappedStore.Of(node.Process.Id, first))
                    .Select(static store => store.Warm()),
            ];
            warm = await MeasureAsync(bench, "warm", new Trials(node, follower, load, []), peer, token);
            Array.ForEach(releases, static release => release());
        }

        if (warm is not null && cold is not null && options.Rate is null)
        {
            bench.AddHigherIsBetter("cold rate, and warm rate", "tx/s", cold.Rate, warm.Rate);
        }

        bench.Judge(
            (warm is not null || !Runs(bench, "warm"), "a rate that holds warm"),
            (cold is not null || !Runs(bench, "cold"), "a rate that holds cold"),
            (!(warm?.Rate < LeastOverAnvil * peer), $"warm, {LeastOverAnvil} times anvil's rate"),
            (!(warm?.DeviceBytes > MostDeviceBytes && options.Rate is null), "warm, at most 16 kB to the device each"),
            (!(cold?.Rate < LeastColdShare * warm?.Rate), $"cold, {LeastColdShare:P0} of the warm rate"),
            (!(slowdown > MostSlowdown), $"beside unpaid transactions, at most {MostSlowdown} times the p99"));

        NodeProcess Start(string data, Launch program) => new(data, l1.Address, $"{data}-blobs", program: program);

        MemoryLimit Limit(string name, NodeProcess process, string data)
        {
            MemoryLimit limit = new(process.Process.Id, data, ColdBytes, options.IsCacheOnly);
            if (FindObstacle(limit) is { } obstacle)
            {
                throw new GoalMissedException(
                    $"There is no cold figure: the {name} cannot be held to {limit.Bytes >> 20} MiB. {obstacle}.");
            }

            return limit;
        }
    }

    private static string? FindObstacle(MemoryLimit limit)
    {
        try
        {
            // Pages that are being written stay, so it may take some rounds.
            return limit.OwnBytes > limit.Bytes
                ? $"It takes {limit.OwnBytes >> 20} MiB without its files. Use --cache-only"
                : Enumerable.Range(0, 20).Any(_ => limit.Enforce() <= 1) ? null
                : "Linux keeps its pages. Let TMPDIR name a folder on a disk";
        }
        catch (Win32Exception refusal)
        {
            return $"Linux refuses {refusal.Message}";
        }
    }

    /// <returns>The factor by which as many transactions that never run raise the others' p99.</returns>
    private static async Task<double> MeasureFreeloadAsync(
        BenchRun bench, Trials trials, MarketLoad load, int rate, CancellationToken token)
    {
        // One epoch each, and neither has the work of the trial before it.
        int seconds = Math.Min(bench.Realistic.HoldSeconds, 40);
        await trials.DrainAsync(token);
        Task unpaid = load.SendUnpaidAsync(rate, seconds, token);
        Trial beside = await trials.RunAsync(rate, seconds, endsAtMiss: false, token);
        await unpaid;
        await trials.DrainAsync(token);
        Trial alone = await trials.RunAsync(rate, seconds, endsAtMiss: false, token);
        bench.AddLowerIsBetter($"cold, {rate}/s: p99 beside unpaid ones, alone", "ms", beside.P99, alone.P99);
        return beside.P99 / alone.P99;
    }

    private static async Task<Trial?> MeasureAsync(
        BenchRun bench, string name, Trials trials, double? peer, CancellationToken token)
    {
        (_, int hold, int? only, _) = bench.Realistic;
        Trial? last = null;
        if ((only is { } given ? await TryAsync(given, hold) : await RateSearch.FindAsync(hold, TryAsync))
            is not { Miss: null } best)
        {
            return null;
        }

        bench.AddHigherIsBetter($"{name}: rate that holds for {hold} s", "tx/s", best.Rate, only is null ? peer : null);
        bench.AddLowerIsBetter($"{name}: receipt, p50", "ms", best.P50);
        bench.AddLowerIsBetter($"{name}: receipt, p99", "ms", best.P99);
        bench.AddLowerIsBetter($"{name}: CPU of node and follower", "µs each", best.CpuMicroseconds);
        if (best.DeviceBytes is { } written)
        {
            bench.AddLowerIsBetter($"{name}: written to the device", "kB each", written / 1000);
        }

        bench.AddLowerIsBetter($"{name}: major page faults of the node", "each", best.Faults);
        bench.AddLowerIsBetter($"{name}: heap of the node", "MiB", best.HeapMiB);
        if (best.Memory is var (mean, peak))
        {
            bench.AddLowerIsBetter($"{name}: memory, mean", "% of the limit", 100 * mean);
            bench.AddLowerIsBetter($"{name}: memory, peak", "% of the limit", 100 * peak);
        }

        return best;

        async Task<Trial> TryAsync(int rate, int seconds)
        {
            if (last?.Miss is not null)
            {
                await trials.DrainAsync(token);
            }

            last = await trials.RunAsync(rate, seconds, endsAtMiss: only is null, token);
            Say($"{name}, {seconds} s at {last}");
            return last;
        }
    }
}
