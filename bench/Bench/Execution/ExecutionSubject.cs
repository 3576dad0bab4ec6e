using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Testing.L1;

namespace Cloud.Bench.Execution;

/// <summary>The EVM on the usual kinds of contracts, next to revm behind anvil, by processor time.</summary>
internal sealed class ExecutionSubject : ISubject
{
    public string Name => "execution";

    public string Summary => "transfers through pool, builder and verifier; the EVM in Mgas per second of CPU time, next to anvil's";

    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        await BuildingMeasurements.MeasureAsync(bench, cancellation);
        await using AnvilProcess? anvil = await AnvilCalls.StartAsync("cancun", cancellation);
        using BlockExecution execution = new();
        TimeSpan sample = TimeSpan.FromMilliseconds(bench.Size(300, 1));
        EvmComparison comparison = new(bench, execution, anvil, ForkRules.Cancun, sample);
        foreach (Workload workload in Workload.All)
        {
            await comparison.CompareAsync(workload.Name, workload.Code, workload.Input, cancellation);
        }

        if (UniswapWorkload.TryLoad() is { } uniswap)
        {
            IStateReader state = uniswap.Deploy(execution, EvmComparison.Block);
            await (anvil is null ? Task.CompletedTask : uniswap.DeployAsync(anvil, cancellation));
            await comparison.CompareAsync("uniswap v2 swaps", state, uniswap.Trader, uniswap.Input, cancellation);
        }
        else
        {
            Console.Error.WriteLine("Uniswap's artifacts are not installed: run npm ci in bench/uniswap.");
        }

        foreach ((string name, double nanoseconds) in OpcodeCosts.Measure(execution))
        {
            bench.AddLowerIsBetter(name, "ns", nanoseconds);
        }
    }
}
