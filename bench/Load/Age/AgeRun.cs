using System.Diagnostics;
using System.Text.Json;
using Cloud.Testing.L1;
using static System.FormattableString;

namespace Cloud.Load.Age;

/// <summary>Compares an old chain with a new one, and takes the old one through a withdrawal and a snapshot.</summary>
/// <param name="size">The old chain.</param>
/// <param name="kept">The folder that keeps both made chains for later runs.</param>
/// <param name="scratch">An empty folder for their copies.</param>
/// <param name="duration">How long the measured load lasts.</param>
/// <param name="isShort">Whether to leave out warm-up, repetitions and the goals for speed.</param>
internal sealed class AgeRun(ChainSize size, string kept, string scratch, TimeSpan duration, bool isShort)
{
    private const double MaxRatio = 2;
    private const double MinTps = 0.9 * ChainDrill.Tps;
    private const double MaxSnapshotSeconds = 300;

    private static readonly JsonSerializerOptions Format = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    /// <exception cref="InvalidOperationException">A goal is missed.</exception>
    internal async Task RunAsync(FileInfo? json, CancellationToken token)
    {
        MadeChain oldChain = await MakeAsync("old", size, token);
        MadeChain newChain = await MakeAsync("new", size.New, token);

        // Making leaves gigabytes behind, and their collection would pause the senders.
        GC.Collect();
        int logBlocks = size.New.Blocks;
        AgeFigures young = await DrillAsync("new", newChain, drill => drill.MeasureAsync(logBlocks, duration, token));
        (AgeFigures old, bool isPaid, (double Create, double Ready) snapshot) = await DrillAsync(
            "old",
            oldChain,
            async drill => (
                Print(young, await drill.MeasureAsync(logBlocks, duration, token)),
                await drill.WithdrawAsync(token),
                await drill.StartFromSnapshotAsync(token)));
        Console.WriteLine($"the withdrawal of block {ChainTraffic.WithdrawalBlock} is {(isPaid ? "" : "not ")}paid");
        Console.WriteLine(Invariant($"a snapshot is written in {snapshot.Create:F0} s, and a new node ")
            + Invariant($"preconfirms {snapshot.Ready:F0} s after its start"));
        Dictionary<string, double> ratios = old.Named.Zip(young.Named)
            .ToDictionary(static pair => pair.First.Name, static pair => pair.First.Value / pair.Second.Value);
        string[] missed =
        [
            .. ratios.Where(ratio => !isShort && !(ratio.Value <= MaxRatio)).Select(static ratio => ratio.Key),
            .. isShort || Math.Min(young.Tps, old.Tps) >= MinTps ? (string[])[] : ["tps"],
            .. isPaid ? (string[])[] : ["withdrawal"],
            .. snapshot.Ready < MaxSnapshotSeconds ? (string[])[] : ["snapshot"],
        ];
        if (json is not null)
        {
            var report = new
            {
                size,
                logBlocks,
                @new = young,
                old,
                ratios = ratios.ToDictionary(static ratio => ratio.Key, static ratio => Math.Round(ratio.Value, 3)),
                snapshotCreateSeconds = Math.Round(snapshot.Create, 1),
                snapshotReadySeconds = Math.Round(snapshot.Ready, 1),
                withdrawalPaid = isPaid,
                missed,
            };
            await File.WriteAllTextAsync(json.FullName, JsonSerializer.Serialize(report, Format), token);
        }

        DrillChain.Check(missed.Length == 0, missed is [] ? "all goals are met" : $"missed {string.Join(' ', missed)}");

        async Task<T> DrillAsync<T>(string name, MadeChain chain, Func<ChainDrill, Task<T>> run)
        {
            Console.WriteLine($"measuring the {name} chain");
            string folder = Path.Combine(scratch, name);
            MadeChain.Copy(chain.Data, Path.Combine(folder, "data"));
            L1History history = chain.ReadHistory();
            await using AnvilProcess anvil = await AgedL1.StartAsync(chain, history, token);
            await using L1Proxy l1 = await L1Proxy.StartAsync(history, anvil.Address, token);
            return await run(new ChainDrill(chain, folder, anvil, l1, isShort));
        }
    }

    private static AgeFigures Print(AgeFigures young, AgeFigures old)
    {
        Console.WriteLine($"{"",-16}{"new",10}{"old",10}{"ratio",8}");
        foreach (((string name, string unit, double before), (_, _, double after)) in young.Named.Zip(old.Named))
        {
            Console.WriteLine(Invariant($"{name,-12}{unit,-4}{before,10:F2}{after,10:F2}{after / before,8:F2}"));
        }

        return old;
    }

    private async Task<MadeChain> MakeAsync(string name, ChainSize wanted, CancellationToken token)
    {
        string folder = Path.Combine(kept, name);
        MadeChain chain = new(folder);
        if (chain.Size == wanted)
        {
            Console.WriteLine($"the {name} chain is in {folder}: {wanted}");
            AddressIndexMaker.Fill(chain, token);
            return chain;
        }

        if (Directory.Exists(folder))
        {
            string content = chain.Size is { } other ? $"a chain of {other}" : "no complete chain";
            throw new InvalidOperationException($"{folder} holds {content}; delete it, or name another --folder");
        }

        Console.WriteLine($"making the {name} chain: {wanted}");
        long begin = Stopwatch.GetTimestamp();
        await ChainMaker.MakeAsync(chain, wanted, token);
        AddressIndexMaker.Fill(chain, token);
        Console.WriteLine(
            Invariant($"  made in {Stopwatch.GetElapsedTime(begin).TotalSeconds:F0} s, {chain.Length >> 20} MiB"));
        return chain;
    }
}
