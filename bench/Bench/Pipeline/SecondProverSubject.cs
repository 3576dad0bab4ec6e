using System.Diagnostics;
using System.Numerics;
using Cloud.Bench.Execution;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.L1.JsonRpc;
using Cloud.Silo.Rollups;
using Cloud.Traffic;

namespace Cloud.Bench.Pipeline;

/// <summary>A node with the default limits, whose proofs need a second prover that has one core.</summary>
internal sealed class SecondProverSubject : ISubject
{
    private const int Committee = 4;
    private const int Rate = 300;
    private const int Flooders = 16;

    // The floor moves a little with L1's prices. A load above the target doubles the base fee again and again.
    private const double ClearRise = 2;

    // One such call a second needs more than the prover's core.
    private const int FloodGas = 2_000_000;
    private const string SlowestRow = "BLAKE2F, 65,536 rounds";

    private static readonly TimeSpan Hold = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Flood = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);
    private static readonly RollupPlan Plan = new();

    // A block waits for the end of its epoch, and the proof has the next two.
    private static readonly TimeSpan ProofDue = Plan.Slot * Plan.EpochSlots * 3;

    public string Name => "second-prover";

    public string Summary => "300 transfers a second, and then the slowest gas, with the second prover on one core";

    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        LoadAccount[] accounts = FloodSubject.AccountsOf(Flooders + bench.Size(Rate, 16));
        await using LocalChain chain =
            await LocalChain.StartAsync(bench.Node, Committee, cancellation, "--second-prover");
        using HttpJsonRpc rpc = new(chain.RpcUrl, Flood, 1 << 20, TimeProvider.System);
        GasLoop loop = SlowGas.All().Single(static one => one.Name == SlowestRow);
        TransactionFields call = await FloodSubject.SetUpAsync(
            rpc, accounts, loop, bench.Size(FloodGas, FloodGas / 10), cancellation);
        using Process prover = await PinProverAsync(chain.Folder, cancellation);
        int rate = bench.Size(Rate, 10);
        long recipients = 0;

        Phase steady = await RunAsync("transfers", bench.Size(Hold, Poll), isFlooded: false);
        Phase flooded = await RunAsync("slowest gas", bench.Size(Flood, Poll), isFlooded: true);
        bench.Judge(
            (steady.Missing == 0 && flooded.Missing == 0, "a receipt for each transfer"),
            (steady.Rise < ClearRise, "a steady base fee for the transfers alone"),
            (flooded.Rise > ClearRise, "a higher base fee for the slowest gas"),
            (steady.Wait <= ProofDue && flooded.Wait <= ProofDue, $"each proof within {ProofDue.TotalSeconds} s"));

        async Task<Phase> RunAsync(string name, TimeSpan duration, bool isFlooded)
        {
            (double fee, TimeSpan cpu) = (await ReadAsync("latest", "baseFeePerGas"), prover.TotalProcessorTime);
            long start = Stopwatch.GetTimestamp();
            LoadSender users = SenderOf(accounts[Flooders..], waits: true);
            Task<double> feeAtEnd = SendAsync();
            TimeSpan wait = await WatchProofsAsync(feeAtEnd);
            Phase phase = new((rate * duration.TotalSeconds) - users.Shown.Count, await feeAtEnd / fee, wait);
            prover.Refresh();
            double busy = (prover.TotalProcessorTime - cpu) / Stopwatch.GetElapsedTime(start);
            bench.AddHigherIsBetter($"{name}: transfers shown", "tx/s", users.Shown.Count / duration.TotalSeconds);
            bench.AddLowerIsBetter($"{name}: their p99", "ms", users.Shown.PercentileMs(0.99));
            bench.AddLowerIsBetter($"{name}: base fee at the end", "times", phase.Rise);
            bench.AddLowerIsBetter($"{name}: longest wait for a proof", "s", wait.TotalSeconds);
            bench.AddLowerIsBetter($"{name}: the prover's core until then", "%", 100 * busy);
            return phase;

            async Task<double> SendAsync()
            {
                LoadSender flooders = SenderOf(accounts[..Flooders], waits: false);
                await Task.WhenAll(
                    users.RunAsync(rate, duration, (_, _) => NextTransfer(), cancellation),
                    isFlooded ? flooders.RunAsync(1, duration, (_, _) => call, cancellation) : Task.CompletedTask);
                return await ReadAsync("latest", "baseFeePerGas");
            }
        }

        // Follows the blocks that are built until the load ends, and gives the longest time to one's proof.
        async Task<TimeSpan> WatchProofsAsync(Task load)
        {
            Queue<(double Number, long SeenAt)> unproven = [];
            TimeSpan longest = TimeSpan.Zero;
            for (bool isLoaded = true; isLoaded || unproven.Count > 0; await Task.Delay(Poll, cancellation))
            {
                if (isLoaded)
                {
                    isLoaded = !load.IsCompleted;
                    unproven.Enqueue((await ReadAsync("latest", "number"), Stopwatch.GetTimestamp()));
                }

                TimeSpan wait = Stopwatch.GetElapsedTime(unproven.Peek().SeenAt);
                longest = wait > longest ? wait : longest;
                if (wait > 4 * ProofDue)
                {
                    throw new GoalMissedException($"Block {unproven.Peek().Number} is not proven after {wait}.");
                }

                double proven = await ReadAsync("proven", "number");
                while (unproven.TryPeek(out (double Number, long SeenAt) oldest) && oldest.Number <= proven)
                {
                    _ = unproven.Dequeue();
                }
            }

            return longest;
        }

        // A new account takes the prover longest.
        TransactionFields NextTransfer() => FloodSubject.Transfer with
        {
            To = new(Keccak256.Hash(BitConverter.GetBytes(Interlocked.Increment(ref recipients))).ToArray().AsSpan(12)),
            Value = 1,
        };

        LoadSender SenderOf(LoadAccount[] from, bool waits) =>
            new(new RpcTarget(rpc, waits), Plan.ChainId, from, null, TimeProvider.System);

        Task<double> ReadAsync(string block, string field) => FloodSubject.ReadAsync(rpc, block, field, cancellation);
    }

    /// <summary>Finds the prover that the node has started, and binds all its threads to one core.</summary>
    private static async Task<Process> PinProverAsync(string folder, CancellationToken cancellation)
    {
        Process prover = Process.GetProcesses().Single(one => ArgumentsOf(one) is ["node", .. var rest]
            && rest.Contains(Path.Combine(folder, "second-prover")));
        int core = OperatingSystem.IsLinux() ? BitOperations.Log2((ulong)prover.ProcessorAffinity) : 0;
        using Process taskset = Process.Start(
            new ProcessStartInfo("taskset", ["-a", "-c", "-p", $"{core}", $"{prover.Id}"])
            {
                RedirectStandardOutput = true,
            })!;
        await taskset.WaitForExitAsync(cancellation);
        return taskset.ExitCode == 0 ? prover : throw new InvalidOperationException("taskset has failed.");
    }

    private static string[] ArgumentsOf(Process process)
    {
        try
        {
            return File.ReadAllText($"/proc/{process.Id}/cmdline").Split('\0');
        }
        catch (IOException)
        {
            // It has ended meanwhile.
            return [];
        }
    }

    /// <param name="Missing">Transfers without a receipt.</param>
    /// <param name="Rise">The base fee at the end, in times that at the start.</param>
    /// <param name="Wait">The longest time from a block to its proof.</param>
    private sealed record Phase(double Missing, double Rise, TimeSpan Wait);
}
