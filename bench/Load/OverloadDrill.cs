using System.CommandLine;
using System.Globalization;
using Cloud.Ethereum.Transactions;
using Cloud.Testing;
using Cloud.Traffic;
using static Cloud.Load.DrillOptions;

namespace Cloud.Load;

/// <summary>Finds the best rate that this machine sustains, and then offers twice as much.</summary>
internal sealed class OverloadDrill(PreconfCloud cloud, CancellationToken cancellationToken)
{
    private const int SlotSeconds = 12;
    private const int BacklogSlots = 10;
    private const double Stair = 1.1;

    // Blob proofs may lag for half a slot unnoticed, which hides an excess of an eighth for this many slots.
    private const int StairSlots = 4;

    // On one core, the JIT compiler and the tables for blob proofs take much of the first minute.
    private const int WarmUpSlots = 5;

    // The base fee rises for as long as blocks are above their target.
    private const ulong FeeCap = 10_000_000_000_000;

    private static readonly TimeSpan Slot = TimeSpan.FromSeconds(SlotSeconds);

    internal static Command Create(Option<bool> log)
    {
        Option<int?> validators = Number("--validators", "Size of the committee (default: 48)", 1, 128);
        Option<int?> from = Number("--from", "Transfers a second where the search begins (default: 1000)", 1, 50_000);
        Option<int?> best = Number("--best", "The best sustained rate, which is then not searched", 1, 50_000);
        Option<int?> seconds = Number("--seconds", "Duration of the overload (default: 300)", 1, 3600);
        Command command = new("overload", "Twice the load that the machine can settle; use taskset for fewer cores")
        {
            validators, from, best, seconds, log,
        };
        command.SetAction((arguments, cancellation) =>
            DrillChain.RunAsync(TimeSpan.FromHours(2), token => RunAsync(arguments, token), cancellation));
        return command;

        async Task RunAsync(ParseResult arguments, CancellationToken token)
        {
            LoadOptions options = new(arguments.GetValue(validators) ?? 48, 0, 0, SlotSeconds, 2, 200)
            {
                Backlog = BacklogSlots,
                Logs = arguments.GetValue(log),
            };
            await using PreconfCloud cloud = await PreconfCloud.StartAsync(options.ToCloud(null), token);
            cloud.L1!.StopSaving();
            await new OverloadDrill(cloud, token).RunAsync(
                arguments.GetValue(from) ?? 1000,
                arguments.GetValue(best),
                TimeSpan.FromSeconds(arguments.GetValue(seconds) ?? 300));
        }
    }

    private async Task RunAsync(int from, int? known, TimeSpan duration)
    {
        await OfferAsync("warm-up", (known ?? from) / 2, Slot * WarmUpSlots);
        double best = known ?? await SearchAsync(from);
        await SettleAsync();
        Phase half = await OfferAsync("half", (int)(best / 2), Slot * 2);
        Phase twice = await OfferAsync("twice", (int)(best * 2), duration);
        await SettleAsync();

        (double calm, double loaded) = (half.Figures.PreconfirmedMs.P50, twice.Figures.PreconfirmedMs.P50);
        DrillChain.Check(twice.Figures is { Lost: 0, Broken: 0 }, "nothing is lost or broken, and all is on L1");
        DrillChain.Check(twice.GapMs <= 1000, Text($"the longest gap, {twice.GapMs:F0} ms, is at most 1 s"));
        DrillChain.Check(
            twice.Accepted >= 0.8 * best, Text($"{twice.Accepted:F0} tx/s are at least 80 % of the best, {best:F0}"));
        DrillChain.Check(loaded <= 5 * calm, Text($"the p50, {loaded} ms, is at most 5 times {calm} ms"));

        static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Raises the rate in stairs, until transactions are refused or a slot has to wait.</summary>
    /// <remarks>A stair hides a backlog that grows slowly, so the result is rather too high than too low.</remarks>
    private async Task<double> SearchAsync(int from)
    {
        int? best = null;
        for (int rate = from; ; rate = (int)Math.Ceiling(rate * Stair))
        {
            Phase stair = await OfferAsync("search", rate, Slot * StairSlots);
            if (stair.Accepted < 0.99 * rate || stair.GapMs > 1000)
            {
                DrillChain.Check(best is not null, "the machine sustains the rate of --from");
                return best!.Value;
            }

            best = rate;
        }
    }

    private async Task<Phase> OfferAsync(string name, int rate, TimeSpan duration)
    {
        LoadRun.Recorder recorder = new(null);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task recording = recorder.RunAsync(cloud, end.Token);
        LoadSender sender = Transfers.Of(cloud.Accounts, new ReplicaTarget(cloud.Replica), cloud.ChainId, recorder);
        recorder.Start();
        long begin = TimeProvider.System.GetTimestamp();
        using (name == "twice" ? new SlotLines(cloud, sender, Slot) : null)
        {
            await sender.RunAsync(rate, duration, Next, cancellationToken);
        }

        double seconds = TimeProvider.System.GetElapsedTime(begin).TotalSeconds;
        recorder.Stop();
        await UntilAsync(() => recorder.Open == 0, Slot * 3);
        await end.CancelAsync();
        await recording;

        Phase phase = new(recorder.ToFigures(), sender.Accepted / seconds);
        Percentiles latency = phase.Figures.PreconfirmedMs;
        double offered = (sender.Accepted + sender.Refused.Count) / seconds;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{name}: {offered:F0} tx/s offered, {phase.Accepted:F0} accepted; p50 {latency.P50} ms, p99 {latency.P99} "
            + $"ms; longest gap {phase.GapMs:F0} ms; {cloud.Replica.View.Locks.Length} locked slots not on L1"));
        return phase;

        static TransactionFields Next(LoadAccount from, long number) =>
            Transfers.Next(from, number) with { MaxFeePerGas = FeeCap };
    }

    private async Task SettleAsync()
    {
        ulong last = cloud.Replica.View.Tips.Proposed.Number;
        await UntilAsync(() => cloud.Replica.View.Tips.Checkpointed.Number >= last, Slot * BacklogSlots);
        DrillChain.Check(cloud.Replica.View.Tips.Checkpointed.Number >= last, "L1 has caught up");
    }

    private async Task UntilAsync(Func<bool> holds, TimeSpan limit)
    {
        long begin = TimeProvider.System.GetTimestamp();
        while (!holds() && TimeProvider.System.GetElapsedTime(begin) < limit)
        {
            await Task.Delay(50, cancellationToken);
        }
    }

    private sealed record Phase(LoadRun.Figures Figures, double Accepted)
    {
        internal double GapMs => Math.Max(Figures.MaxFlashblockGapMs, Figures.MaxSlotGapMs);
    }
}
