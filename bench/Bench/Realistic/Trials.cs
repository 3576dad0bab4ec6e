using System.Diagnostics;
using System.Globalization;
using Cloud.Load;
using Cloud.Load.Age;
using Cloud.Traffic;

namespace Cloud.Bench.Realistic;

/// <summary>Tries rates on a node, and watches its follower, L1 and the limits on memory meanwhile.</summary>
internal sealed class Trials(NodeProcess node, NodeProcess follower, MarketLoad load, MemoryLimit[] limits)
{
    // In blocks of a second. A slot has 10, and an epoch, which is proven at once, 40.
    private const long FollowerLag = 3;
    private const long CheckpointLag = 30;
    private const long ProofLag = 120;

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>Tries a rate, once all have caught up with the one before.</summary>
    /// <param name="rate">Transactions a second.</param>
    /// <param name="seconds">How long.</param>
    /// <param name="endsAtMiss">Whether to give up as soon as the rate cannot hold.</param>
    /// <param name="token">Ends the run.</param>
    internal async Task<Trial> RunAsync(int rate, int seconds, bool endsAtMiss, CancellationToken token)
    {
        await node.UntilAsync("level with follower and L1", async () => await FindLagAsync(token) is null, token);
        Array.ForEach(limits, static limit => limit.Enforce());
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        string? miss = null;
        (long faults, TimeSpan cpu, long? written) = (ReadFaults(), ReadCpu(), ReadDevice());
        Task<LatencyHistogram> sending = load.SendAsync(rate, seconds, Miss, stop.Token);
        Task<(double Mean, double Peak)?> limiting = Task.Factory.StartNew(
            () => Limit(sending), token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            while (!sending.IsCompleted && !limiting.IsFaulted)
            {
                await Task.WhenAny(sending, Task.Delay(Poll, token));
                if (await FindLagAsync(token) is { } lag)
                {
                    Miss(lag);
                }

                if (limits.Any(static limit => limit.OwnBytes > limit.Bytes))
                {
                    Miss("a process needs more memory than its limit, without its files");
                }
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(sending, limiting);
        }

        token.ThrowIfCancellationRequested();
        (LatencyHistogram latencies, (double Mean, double Peak)? memory) = (await sending, await limiting);
        double count = Math.Max(1, latencies.Count);
        return new Trial(
            rate,
            miss ?? (memory?.Mean > 1 ? "the limit on memory was not kept" : null),
            latencies.PercentileMs(0.5),
            latencies.PercentileMs(0.99),
            (ReadFaults() - faults) / count,
            await node.ReadHeapAsync(token) / (1 << 20),
            memory)
        {
            CpuMicroseconds = (ReadCpu() - cpu).TotalMicroseconds / count,
            DeviceBytes = (ReadDevice() - written) / count,
        };

        void Miss(string why)
        {
            if (Interlocked.CompareExchange(ref miss, why, null) is null && endsAtMiss)
            {
                stop.Cancel();
            }
        }
    }

    /// <summary>Waits until all blocks so far are proven, so that their work does not fall into a trial.</summary>
    internal async Task DrainAsync(CancellationToken token)
    {
        long height = await ReadHeightAsync(node, token);
        await node.UntilAsync("proving", async () => (long?)await node.ReadTipAsync("proven", token) >= height, token);
    }

    // The nodes' folders are temporary ones.
    private static long? ReadDevice() => DiskCounters.Read(Path.GetTempPath()).Device;

    private static async Task<long> ReadHeightAsync(NodeProcess of, CancellationToken token) =>
        Convert.ToInt64((await of.AskAsync("eth_blockNumber", [], token)).GetString(), 16);

    private async Task<string?> FindLagAsync(CancellationToken token)
    {
        long height = await ReadHeightAsync(node, token);
        return height - await ReadHeightAsync(follower, token) > FollowerLag ? "the follower falls behind"
            : height - (long)(await node.ReadTipAsync("checkpointed", token) ?? 0) > CheckpointLag ? "L1 falls behind"
            : height - (long)(await node.ReadTipAsync("proven", token) ?? 0) > ProofLag ? "proofs fall behind"
            : null;
    }

    private (double Mean, double Peak)? Limit(Task sending)
    {
        (double sum, double seconds, double peak) = (0, 0, 0);
        while (limits.Length > 0 && (seconds == 0 || !sending.IsCompleted))
        {
            long begin = Stopwatch.GetTimestamp();
            double share = limits.Max(static limit => limit.Enforce());

            // Counting pages takes CPU from the nodes, and more with a larger state.
            Thread.Sleep((int)Math.Clamp(10 * Stopwatch.GetElapsedTime(begin).TotalMilliseconds, 50, 1000));
            double taken = Stopwatch.GetElapsedTime(begin).TotalSeconds;
            (sum, seconds, peak) = (sum + (share * taken), seconds + taken, Math.Max(peak, share));
        }

        return limits.Length > 0 ? (sum / seconds, peak) : null;
    }

    private TimeSpan ReadCpu() => node.Process.TotalProcessorTime + follower.Process.TotalProcessorTime;

    // majflt is the tenth field after the program's name, see proc_pid_stat(5).
    private long ReadFaults() => long.Parse(
        File.ReadAllText($"/proc/{node.Process.Id}/stat").Split(") ")[^1].Split(' ')[9], CultureInfo.InvariantCulture);
}
