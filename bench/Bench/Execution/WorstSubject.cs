using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Testing.L1;

namespace Cloud.Bench.Execution;

/// <summary>The gas that takes the most CPU time, next to revm behind anvil.</summary>
internal sealed class WorstSubject : ISubject
{
    public string Name => "worst";

    public string Summary => "the slowest opcodes and precompiles in Mgas per second of CPU time, next to anvil's";

    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        bool IsWanted(GasLoop loop) => loop.Name.Contains(bench.Cell, StringComparison.OrdinalIgnoreCase);
        GasLoop[] loops = [.. SlowGas.All().Where(IsWanted)];
        GasLoop[] reads = [.. ColdReads.All().Where(IsWanted)];
        if (loops.Length + reads.Length == 0)
        {
            throw new GoalMissedException($"No row has '{bench.Cell}' in its name. Leave out --cell to see all.");
        }

        await using AnvilProcess? anvil = await AnvilCalls.StartAsync("osaka", cancellation);
        using BlockExecution execution = new();
        EvmComparison comparison = new(bench, execution, anvil, ForkRules.Osaka, bench.Budget / EvmComparison.Samples);
        foreach (GasLoop loop in loops)
        {
            await comparison.CompareAsync(loop.Name, loop.Code, loop.Input, cancellation);
        }

        foreach (GasLoop read in reads)
        {
            await ColdReads.MeasureAsync(bench, read, cancellation);
        }

        IReadOnlyList<Measurement> rows = bench.Measurements;
        bench.AddHigherIsBetter("the slowest of each", "Mgas/s", rows.Min(row => row.Ours), rows.Min(row => row.Peer));
    }
}
