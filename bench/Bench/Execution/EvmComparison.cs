using System.Diagnostics;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Testing.L1;

namespace Cloud.Bench.Execution;

/// <summary>Runs a call on our EVM and on anvil, checks that both return the same, and reports both speeds.</summary>
/// <param name="bench">Where the figures go.</param>
/// <param name="execution">Our EVM.</param>
/// <param name="anvil">The peer, under the same rules; null for none.</param>
/// <param name="rules">The fork.</param>
/// <param name="sample">The CPU time of one sample. The best of five counts.</param>
internal sealed class EvmComparison(
    BenchRun bench, BlockExecution execution, AnvilProcess? anvil, ForkRules rules, TimeSpan sample)
{
    internal const int Samples = 5;

    private static readonly Address Caller = Address.Parse("0x00000000000000000000000000000000000ca11e");
    private static readonly Address Contract = Address.Parse("0x0000000000000000000000000000000000c0de00");
    private static readonly Address Nobody = Address.Parse("0x000000000000000000000000000000000000dead");

    private TimeSpan? _emptyCall;

    internal static BlockContext Block { get; } = new()
    {
        ChainId = 31337,
        Number = 1,
        Timestamp = 1_700_000_000,
        Coinbase = Nobody,
        GasLimit = AnvilCalls.CallGas,
        BaseFee = 0,
    };

    /// <summary>Compares a contract that needs no other.</summary>
    internal async Task CompareAsync(string name, byte[] code, byte[] input, CancellationToken token)
    {
        await (anvil?.SetCodeAsync(Contract, code, token) ?? Task.CompletedTask);
        await CompareAsync(name, new OneContractState(Contract, code), Contract, input, token);
    }

    /// <summary>Compares a call on a state that anvil has too.</summary>
    internal async Task CompareAsync(string name, IStateReader state, Address to, byte[] input, CancellationToken token)
    {
        TransactionFields call = new() { To = to, GasLimit = AnvilCalls.CallGas, Data = input };
        TransactionResult Run()
        {
            token.ThrowIfCancellationRequested();
            execution.Open(state, rules, Block);
            return execution.Simulate(call, Caller);
        }

        TransactionResult result = Run();
        if (result is not TransactionResult.Included { Execution: ExecutionResult.Succeeded end, GasUsed: var gas })
        {
            throw new InvalidOperationException($"{name} failed: {result}");
        }

        byte[] output = end.Output.ToArray();
        TimeSpan ours = await MeasureAsync(() => Task.FromResult(Run()), static () => Environment.CpuUsage.TotalTime);
        TimeSpan? peer = null;
        if (anvil is not null)
        {
            Task<byte[]> CallAsync() => anvil.CallContractAsync(Caller, to, input, token);
            byte[] expected = await CallAsync();
            if (!expected.AsSpan().SequenceEqual(output))
            {
                throw new InvalidOperationException(
                    $"{name}: ours returns {Hex.Encode(output)}, anvil {Hex.Encode(expected)}.");
            }

            _emptyCall ??= await MeasureAsync(
                () => anvil.CallContractAsync(Caller, Nobody, [], token), () => anvil.ProcessorTime);
            peer = await MeasureAsync(CallAsync, () => anvil.ProcessorTime) - _emptyCall;
        }

        bench.AddHigherIsBetter(name, "Mgas/s", gas / ours.TotalMicroseconds, gas / peer?.TotalMicroseconds);
    }

    // The kernel counts another process's time in ticks of 10 ms, so a sample needs many of them.
    private async Task<TimeSpan> MeasureAsync(Func<Task> operation, Func<TimeSpan> clock)
    {
        // For the just-in-time compiler.
        long start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start) < 3 * sample)
        {
            await operation();
        }

        TimeSpan best = TimeSpan.MaxValue;
        for (int i = 0; i < Samples; i++)
        {
            TimeSpan begin = clock();
            int count = 0;
            TimeSpan taken;
            do
            {
                await operation();
                count++;
                taken = clock() - begin;
            }
            while (taken < sample);
            best = taken / count < best ? taken / count : best;
        }

        return best;
    }
}
