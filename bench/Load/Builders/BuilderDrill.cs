using System.Collections.Concurrent;
using System.CommandLine;
using System.Diagnostics;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Ordering;
using Cloud.Harness;
using Cloud.Replica.Events;
using Cloud.Testing;
using Cloud.Testing.Load;
using static System.FormattableString;
using MainJob = Cloud.Testing.Load.LoadRun;
using MainJobOptions = Cloud.Testing.Load.LoadOptions;
using Command = System.CommandLine.Command;

namespace Cloud.Load.Builders;

/// <summary>The main job with <c>cloud builder</c> as a second process, which fails in six ways.</summary>
internal sealed class BuilderDrill(PreconfCloud cloud, BuilderProcess process, SpoilingProxy proxy)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Chunk = TimeSpan.FromSeconds(1);

    // A killed builder is unreachable, and a frozen one is silent.
    private static readonly BuilderFaultKind[] Faults =
    [
        BuilderFaultKind.Repeat, BuilderFaultKind.WrongRoot, BuilderFaultKind.InvalidTransaction,
        BuilderFaultKind.Gap, BuilderFaultKind.Silent, BuilderFaultKind.Unreachable,
    ];

    private readonly ConcurrentDictionary<BuilderFaultKind, int> _found = new();
    private readonly ConcurrentQueue<BuiltBy> _chunks = new();
    private readonly StreamGaps _gaps = new();
    private Task _load = Task.CompletedTask;
    private int _spoiledRoots;

    private ExternalBuilder Builder => cloud.Replica.Builder!;

    internal static Command Create()
    {
        Option<int?> times = DrillOptions.Number("--times", "How often each fault happens (default: 10)", 1, 20);
        Option<int?> interval = DrillOptions.Number("--interval", "The builder's, in ms (default: 200)", 50, 600);
        Option<int?> rate = DrillOptions.Number("--tps", "Transactions per second (default: 200)", 50, 1000);
        Option<int?> members = DrillOptions.Number("--validators", "Size of the committee (default: 48)", 1, 128);
        Command command = new("builder", "An external builder is killed, frozen and wrong")
        {
            times, interval, rate, members,
        };
        command.SetAction((given, cancellation) => DrillChain.RunAsync(
            TimeSpan.FromMinutes(20),
            token => RunAsync(
                given.GetValue(times) ?? 10,
                given.GetValue(interval) ?? 200,
                given.GetValue(rate) ?? 200,
                given.GetValue(members) ?? 48,
                token),
            cancellation));
        return command;
    }

    private static async Task RunAsync(int times, int interval, int rate, int members, CancellationToken token)
    {
        using BuilderProcess process = new();
        await using SpoilingProxy proxy = new(process.Address);
        PreconfCloudOptions options = new()
        {
            // Each fault takes two chunks: its own, and the dry run after it.
            Plan = PreconfCloudOptions.Quick with
            {
                CommitteeSize = members,
                Chunk = Chunk,
                MaxBacklog = TimeSpan.FromSeconds(144),
            },
            Accounts = MainJobOptions.FundedAccounts,
            Settings = new Dictionary<string, string?>
            {
                ["Silo:Builder:Url"] = await proxy.StartAsync(token),
                ["Silo:Builder:SecretFile"] = process.SecretFile,
                ["Silo:Builder:Interval"] = Invariant($"{interval}ms"),
            },
        };
        await using PreconfCloud cloud = await PreconfCloud.StartAsync(options, token);
        await new BuilderDrill(cloud, process, proxy).RunAsync(times, rate, token);
    }

    private async Task RunAsync(int times, int rate, CancellationToken token)
    {
        TransactionFields farAhead = new()
        {
            ChainId = cloud.ChainId,
            Nonce = 1 << 30,
            GasLimit = 21_000,
            MaxFeePerGas = 100_000_000_000,
            To = cloud.Accounts[0].Address,
        };
        proxy.InvalidTransaction = cloud.Accounts[0].Sign(farAhead).Raw.ToString();
        Builder.Refused += (fault, _) => _found.AddOrUpdate(fault.Kind, 1, static (_, count) => count + 1);
        Builder.Built += (_, _, by) => _chunks.Enqueue(by);
        process.Start(cloud);

        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        using MainJob job = new(cloud, new MainJobOptions { Rate = rate, SettleLimit = TimeSpan.FromSeconds(45) });
        int steps = 0;
        Task<LoadReport> load = Task.Run(() => job.RunAsync(_ => Interlocked.Increment(ref steps), stop.Token), token);
        _load = load;
        Task watching = WatchAsync(stop.Token);
        TimeSpan longest = TimeSpan.Zero;
        try
        {
            // Its first step deploys the contracts.
            await UntilAsync("the load has begun", () => steps > 1, token);
            foreach (BuilderFaultKind fault in Enumerable.Repeat(Faults, times).SelectMany(static all => all))
            {
                TimeSpan gap = await BreakLeaderAsync(fault, token);
                longest = gap > longest ? gap : longest;
                Console.WriteLine(Invariant($"{fault}: longest gap {gap.TotalMilliseconds:F0} ms"));
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(watching, load).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            process.Kill();
        }

        LoadReport report = await load;
        Console.WriteLine($"chunks: {string.Join(", ", _chunks.CountBy(static by => by))}");
        Console.WriteLine($"faults: {string.Join(", ", _found)}");
        Console.WriteLine(Invariant($"{report.Submitted} transactions, preconfirmed in {report.PreconfirmedMs}"));
        DrillChain.Check(report.IsGood, string.Join("; ", report.Failures().DefaultIfEmpty("no promise is broken")));
        DrillChain.Check(_found[BuilderFaultKind.WrongRoot] <= _spoiledRoots, "only the spoiled roots were wrong");
        DrillChain.Check(
            longest <= Builder.Interval * 2,
            Invariant($"the longest gap, {longest.TotalMilliseconds:F0} ms, is at most two intervals"));
    }

    /// <summary>Repeats a fault until it hits a chunk that the builder leads, and gives the longest gap.</summary>
    private async Task<TimeSpan> BreakLeaderAsync(BuilderFaultKind fault, CancellationToken token)
    {
        TimeSpan longest = TimeSpan.Zero;
        while (true)
        {
            await UntilAsync("the builder leads", () => Builder.Leads, token);
            (int chunks, int found) = (_chunks.Count, _found.GetValueOrDefault(fault));
            _gaps.BeginFault();
            await CauseAsync(fault, token);

            // A spoiled frame is not looked at if a busy machine has made the builder fail before it.
            await UntilAsync("the fault is found", () => IsFound() || !Builder.Leads, token);
            int open = _chunks.Count;
            await UntilAsync("the chunk is sealed", () => _chunks.Count > open, token);
            TimeSpan gap = _gaps.EndFault().Longest;
            longest = gap > longest ? gap : longest;
            if (fault == BuilderFaultKind.Unreachable)
            {
                process.Start(cloud);
            }
            else if (fault == BuilderFaultKind.Silent)
            {
                process.Signal(UnixSignal.Continue);
            }

            if (IsFound() && _chunks.Skip(chunks).Any(static by => by != BuiltBy.Local))
            {
                return longest;
            }

            bool IsFound() => _found.GetValueOrDefault(fault) > found;
        }
    }

    private async Task CauseAsync(BuilderFaultKind fault, CancellationToken token)
    {
        if (fault is not (BuilderFaultKind.Unreachable or BuilderFaultKind.Silent))
        {
            _spoiledRoots += fault == BuilderFaultKind.WrongRoot ? 1 : 0;
            proxy.SpoilNext(fault);
            return;
        }

        // Anywhere in the chunk, also just before its end.
        await Task.Delay(Chunk * (0.2 + (0.75 * Random.Shared.NextDouble())), token);
        if (fault == BuilderFaultKind.Silent)
        {
            process.Signal(UnixSignal.Stop);
        }
        else
        {
            process.Kill();
        }
    }

    private async Task UntilAsync(string claim, Func<bool> holds, CancellationToken token)
    {
        for (Stopwatch waited = Stopwatch.StartNew(); !holds(); await Task.Delay(Pause, token))
        {
            if (waited.Elapsed > TimeSpan.FromMinutes(2) || _load.IsCompleted)
            {
                throw new InvalidOperationException($"waited in vain until {claim}: {Builder.Fault}", _load.Exception);
            }
        }
    }

    /// <summary>Only a flashblock with transactions ends a gap: empty ones come whatever the builder does.</summary>
    private async Task WatchAsync(CancellationToken token)
    {
        Subscribing subscribing = cloud.Replica.Events.Subscribe(null, 4096, static news =>
            news is ReplicaEvent.FlashblockShown { Flashblock.Payload.Diff.Transactions.IsEmpty: false });
        using EventSubscription shown = ((Subscribing.Subscribed)subscribing).Subscription;
        await foreach (ReplicaEvent _ in shown.Reader.ReadAllAsync(token))
        {
            _gaps.Seen();
        }
    }
}
